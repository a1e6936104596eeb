package dengine.client.admin;

import dengine.api.ClusterMember;
import dengine.api.ClusterMember.Standing;
import dengine.api.ClusterMembership;
import dengine.api.Snapshot;
import dengine.proto.v1.Membership;
import dengine.proto.v1.SnapshotInfo;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/// Converts the messages of the admin service to types of the API.
final class AdminMessages {

  private AdminMessages() {}

  static ClusterMembership membership(Membership message) {
    List<ClusterMember> members =
        message.getMembersList().stream().map(AdminMessages::member).collect(Collectors.toList());
    return new ClusterMembership(
        message.getIndex(), message.getCommitted(), message.getLeaderId(), members);
  }

  private static ClusterMember member(dengine.proto.v1.ClusterMember message) {
    return new ClusterMember(
        message.getId(),
        message.getAddress(),
        standing(message.getStanding()),
        message.getReadOnly(),
        message.getIncarnation(),
        message.getReplaces(),
        message.hasLag() ? OptionalLong.of(message.getLag()) : OptionalLong.empty(),
        message.hasSilentMs() ? OptionalLong.of(message.getSilentMs()) : OptionalLong.empty());
  }

  /// A standing that this version of the client does not know counts as no vote.
  private static Standing standing(dengine.proto.v1.ClusterMember.Standing message) {
    return switch (message) {
      case STANDING_VOTER -> Standing.VOTER;
      case STANDING_ENTERING -> Standing.ENTERING;
      case STANDING_LEAVING -> Standing.LEAVING;
      case STANDING_DEMOTED -> Standing.DEMOTED;
      case STANDING_LEARNER, STANDING_UNSPECIFIED, UNRECOGNIZED -> Standing.LEARNER;
    };
  }

  static Snapshot snapshot(SnapshotInfo message) {
    return new Snapshot(
        message.getNodeId(),
        message.getIndex(),
        message.getTerm(),
        message.getBytes(),
        message.getCreatedMs());
  }
}
