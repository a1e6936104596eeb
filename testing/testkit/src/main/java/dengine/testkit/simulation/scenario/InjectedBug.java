package dengine.testkit.simulation.scenario;

import dengine.testkit.storage.SimulatedDisk;
import java.util.random.RandomGenerator;

/// An injected bug, modeled on real Raft bugs, that the simulator must detect. Each bug alters a
/// node's messages, disk writes, clock or clients from outside. The engine has no switches for
/// them, so none can be enabled in a release. See [dengine.testkit.simulation.machine.BugInjector].
public enum InjectedBug {
  NONE,
  /// What the others are put in with, and no mistake: must not be found.
  ONLY_THE_WRAPPING,

  // The log and the disk.

  /// D4: syncs of the log do nothing.
  LOG_NEVER_SYNCS,
  /// D4: what is synced is what was written before the last write.
  LOG_SYNCS_ONE_WRITE_LATE,
  /// D5, L12: the leader counts its own copy without having synced it.
  LEADER_NEVER_SYNCS,
  /// D1, E1: a vote is in memory only.
  VOTE_NOT_WRITTEN,
  /// D8: a new term is in memory only, unless entries come with it.
  TERM_NOT_WRITTEN,
  /// D6: a write that cuts off a conflicting tail is not synced.
  TRUNCATION_NOT_SYNCED,
  /// S1: recovery takes the last synced entries for a torn tail.
  RECOVERY_CUTS_TOO_MUCH,
  /// S6: a sync that failed is tried again, and the success believed.
  FAILED_SYNC_IS_TRIED_AGAIN,
  /// S4: a new segment's name is not synced.
  DIRECTORY_NEVER_SYNCS,
  /// The disk reports syncs that it does not do.
  DISK_LIES,
  /// A node that restarts gets the disk it had some restarts ago.
  DISK_FROM_THE_PAST,
  /// A node that restarts may get an empty disk that says it was the old one.
  DISK_WIPED,
  /// Entries that are read back for a follower are those of another time.
  READS_BACK_WRONG_BYTES,

  // Elections.

  /// E2: votes twice in one term.
  VOTES_TWICE,
  /// E3: votes for any log.
  VOTES_FOR_A_SHORTER_LOG,
  /// E7: a pre-vote counts as a vote.
  PRE_VOTES_COUNT_AS_VOTES,
  /// R6: voters elect another leader although they promised not to.
  VOTERS_BREAK_THEIR_PROMISE,
  /// Restored members that restart during the bootstrap wait for a leader that cannot be elected.
  RESTORED_MEMBERS_NEVER_RESUME,

  // Replication and commit.

  /// A leader stops replicating to all peers once one of them has been silent for a while.
  SILENT_PEER_BLOCKS_REPLICATION,
  /// Figure 2: entries from a leader of an earlier term are accepted as the current leader's.
  IGNORES_THE_TERM_OF_A_LEADER,
  /// L1: entries are taken wherever they fit by index, whatever was there before them.
  PREVIOUS_TERM_NOT_COMPARED,
  /// L3: a leader treats a heartbeat response as an acknowledgement of data.
  HEARTBEAT_ANSWERS_COUNT_AS_DATA,
  /// L2: a follower takes the leader's commit index for its own whole log.
  COMMITS_ITS_UNPROVEN_TAIL,
  /// L4: the leader's own copy is a quorum.
  COMMITS_WITHOUT_A_QUORUM,
  /// §5.4.2, Figure 8: counting copies commits entries of earlier terms.
  COMMITS_EARLIER_TERMS_BY_COUNTING,

  // Reads and clocks.

  /// R2: a response to an earlier round confirms any later one.
  OLD_ANSWERS_CONFIRM_NEW_READS,
  /// R4: the leader lease starts when the response arrives.
  LEASE_FROM_THE_ANSWER,
  /// R4: clocks run faster or slower than the lease allows for.
  CLOCKS_DRIFT_BEYOND_THE_BOUND,
  /// R4: a machine that was suspended resumes with the leader lease it had.
  LEASE_TRUSTS_A_STOPPED_CLOCK,
  /// R1: a read is served without confirming leadership.
  READS_ARE_LOCAL,

  // Snapshots and compaction.

  /// C2: a snapshot has the cluster's initial configuration.
  SNAPSHOT_HAS_THE_FOUNDERS_ONLY,
  /// C3: the state is that of an older snapshot than was asked for.
  INSTALLS_AN_OLDER_SNAPSHOT,
  /// C5: snapshots are not synced.
  SNAPSHOT_NOT_SYNCED,
  /// C5: a manifest can become durable before the names of its parts.
  MANIFEST_BEFORE_ITS_PARTS,
  /// A part is deleted with an older snapshot, although a newer one shares it.
  SHARED_PART_IS_DELETED,
  /// After a restore, a snapshot reuses a part of the old state that has the same name.
  STALE_PART_IS_REUSED,
  /// C6: while one snapshot is being installed, the next one is taken for the same.
  INSTALLS_THE_FIRST_SNAPSHOT_AGAIN,
  /// C7: the log is compacted beyond the snapshot.
  COMPACTS_BEYOND_THE_SNAPSHOT,
  /// C8: a snapshot that did not arrive is not offered again.
  SNAPSHOT_IS_OFFERED_ONCE,

  // Members.

  /// M1: a configuration counts as committed when it is appended.
  CONFIGURATION_COMMITS_AT_ONCE,
  /// M2: a joint configuration is committed by the new half.
  JOINT_COMMITS_BY_THE_NEW_HALF,
  /// M3: a joint configuration is left only by who entered it.
  JOINT_IS_LEFT_BY_ITS_LEADER_ONLY,
  /// M5: a candidate is elected by the new half of a joint configuration.
  ELECTED_BY_THE_NEW_HALF,
  /// M7: a leader that is removed is silent as soon as that is in its log.
  LEADER_GOES_BEFORE_ITS_REMOVAL_IS_COMMITTED,
  /// M8: a learner counts as having all of the log.
  LEARNERS_COUNT_AS_CAUGHT_UP,
  /// M11: a node that restarts does not look for the latest configuration in its log.
  RESTART_FORGETS_THE_LATEST_CONFIGURATION,
  /// A member that is asked knows every disk.
  EVERY_DISK_IS_RECOGNISED,
  /// A new disk takes part without being recognised.
  NEW_DISK_ASKS_NOBODY,

  // Time.

  /// A replica removes keys by its own clock.
  EXPIRES_BY_ITS_OWN_CLOCK,
  /// All replicas agree, and remove keys before their time.
  EXPIRES_TWICE_AS_FAST,
  /// Expired keys are removed only when a client writes.
  NOBODY_LETS_TIME_PASS,
  /// A leader keeps removing keys after it was deposed, until it learns of that.
  EXPIRES_AFTER_IT_WAS_DEPOSED,
  /// An elected leader uses its wall clock, which may be wrong by an hour.
  TIME_RESTARTS_AT_THE_WALL_CLOCK,
  /// How many keys go with an entry is each node's own affair.
  EXPIRY_BUDGETS_DIFFER,

  // Watches.

  /// Some change is not told.
  WATCH_MISSES_A_CHANGE,
  /// Some change is told twice.
  WATCH_TELLS_TWICE,
  /// Some change does not know what was there before.
  WATCH_FORGETS_PREVIOUS_VALUES,
  /// A deletion by time to live is not marked as such.
  WATCH_KNOWS_NO_EXPIRY,
  /// Progress tells of a revision that was not told yet.
  WATCH_PROGRESS_IS_AHEAD,
  /// A watch continues across an installed snapshot, as if nothing had changed.
  WATCH_OVERLOOKS_A_SNAPSHOT,
  /// A watch that resumes on another node skips a revision.
  WATCH_RESUMES_ONE_TOO_LATE,

  // History.

  /// A node that restores a snapshot has no history from before it.
  HISTORY_IS_LOST_AT_RESTORE,
  /// The history of a snapshot has no deletes.
  HISTORY_MISSES_A_CHANGE,
  /// The history of a snapshot has wrong previous values.
  HISTORY_HAS_WRONG_VALUES,
  /// An automatic compaction removes nothing.
  AUTOMATIC_COMPACTION_IS_IGNORED,
  /// An automatic compaction removes one revision too many.
  COMPACTION_IS_TOO_EAGER,
  /// Followers drop changes without a compaction entry.
  FOLLOWERS_TRIM_THEIR_HISTORY,

  // What nodes tell of themselves.

  /// A node says that it leads as soon as it is elected.
  LEADERSHIP_IS_ANNOUNCED_EARLY,
  /// Who follows a node is told what was, after what is.
  STATE_IS_TOLD_AFTER_A_NEWER_ONE,

  // Users.

  /// A permission is checked when a command is proposed, not when it is applied.
  RIGHTS_ARE_CHECKED_BEFORE_THE_LOG,
  /// A node decides by the rules that it remembers.
  RIGHTS_ARE_CACHED,
  /// A watch continues after its user has lost the permission.
  WATCH_OUTLIVES_THE_RIGHT,

  // Leases.

  /// A new leader keeps the deadlines of the previous one, under which nobody could renew.
  LEASES_END_WITH_THEIR_LEADER,
  /// A snapshot has no leases, and its keys belong to none.
  LEASES_ARE_MISSING_FROM_SNAPSHOTS,
  /// Some keys stay when their lease ends.
  LEASES_LEAVE_SOME_KEYS,
  /// Only the leader takes notice of renewals.
  LEASES_ARE_RENEWED_BY_THE_LEADER_ALONE,
  /// Renewals are acknowledged, and change nothing.
  LEASE_RENEWALS_ARE_FORGOTTEN,
  /// A leader keeps a renewal in memory, and responds without confirming its leadership.
  RENEWAL_IS_NOT_CONFIRMED,
  /// A leader keeps a renewal in memory although the lease expires before it is appended.
  RENEWAL_IS_DEFERRED_TOO_LONG,
  /// A lock is given although somebody holds it.
  LOCK_IS_GIVEN_TWICE,

  // Deduplicated writes.

  /// A retried write is applied again.
  NUMBERS_ARE_IGNORED,
  /// A snapshot does not know which writes were applied.
  ANSWERS_ARE_MISSING_FROM_SNAPSHOTS,

  // Transactions.

  /// The operations of a transaction are applied one by one.
  TRANSACTIONS_ARE_TORN,
  /// Watches are told only the first write of a transaction.
  WATCH_TELLS_HALF_A_TRANSACTION,
  /// Conditions are looked at when a transaction is proposed, and not where it is applied.
  CONDITIONS_ARE_CHECKED_BEFORE_THE_LOG,
  /// A write with an unknown outcome is retried, and the retry's response is treated as the
  /// response to the first attempt.
  WRITES_ARE_REPEATED,

  // Restarts.

  /// A restarted node serves local reads before it has caught up.
  READS_IGNORE_A_RESTART,
  /// A node reports that it is ready as soon as it knows a leader.
  READY_WHILE_BEHIND,

  // Commands.

  /// `KEEP` is sent as the key's remaining time to live, which takes the key out of its lease.
  KEEP_LEAVES_ITS_LEASE,
  /// A history compaction is acknowledged and removes nothing.
  COMPACTION_IS_IGNORED,
  /// A role is read first, and then replaced in a separate step.
  ROLE_CHANGE_FROM_A_STALE_READ,

  // Limits.

  /// A node accepts commands that its transport cannot deliver.
  ENTRY_TOO_LARGE_TO_REPLICATE,
  /// The quota does not count a `Touch`, because it carries no value.
  QUOTA_IGNORES_TOUCH,
  /// The leader enforces only its own quota.
  QUOTA_IGNORES_FOLLOWERS,

  // Restore.

  /// A restored cluster continues right after the revision of its backup.
  RESTORE_REUSES_REVISIONS,
  /// Members do not compare the backups that they were restored from.
  DIFFERENT_BACKUPS_ARE_ACCEPTED;

  /// Whether there is something to find.
  public boolean isMistake() {
    return this != NONE && this != ONLY_THE_WRAPPING;
  }

  /// Whether it is about what a user may do.
  public boolean isAboutPermissions() {
    return this == RIGHTS_ARE_CHECKED_BEFORE_THE_LOG
        || this == RIGHTS_ARE_CACHED
        || this == WATCH_OUTLIVES_THE_RIGHT;
  }

  /// Whether it is about deduplicated writes.
  public boolean isAboutDeduplication() {
    return this == NUMBERS_ARE_IGNORED || this == ANSWERS_ARE_MISSING_FROM_SNAPSHOTS;
  }

  /// Whether it is about leases.
  public boolean isAboutLeases() {
    return this == LEASES_END_WITH_THEIR_LEADER
        || this == LEASES_ARE_MISSING_FROM_SNAPSHOTS
        || this == LOCK_IS_GIVEN_TWICE
        || this == LEASES_LEAVE_SOME_KEYS
        || this == LEASES_ARE_RENEWED_BY_THE_LEADER_ALONE
        || this == RENEWAL_IS_NOT_CONFIRMED
        || this == RENEWAL_IS_DEFERRED_TOO_LONG
        || this == LEASE_RENEWALS_ARE_FORGOTTEN;
  }

  /// Whether it is about the durable history.
  public boolean isAboutHistory() {
    return this == HISTORY_IS_LOST_AT_RESTORE
        || this == HISTORY_MISSES_A_CHANGE
        || this == HISTORY_HAS_WRONG_VALUES
        || this == AUTOMATIC_COMPACTION_IS_IGNORED
        || this == COMPACTION_IS_TOO_EAGER
        || this == FOLLOWERS_TRIM_THEIR_HISTORY;
  }

  /// Whether it needs snapshots that consist of parts.
  public boolean isAboutParts() {
    return this == MANIFEST_BEFORE_ITS_PARTS
        || this == SHARED_PART_IS_DELETED
        || this == STALE_PART_IS_REUSED;
  }

  /// Whether it is about how snapshots of either kind are stored and installed.
  boolean isAboutSnapshots() {
    return this == SNAPSHOT_HAS_THE_FOUNDERS_ONLY
        || this == INSTALLS_AN_OLDER_SNAPSHOT
        || this == SNAPSHOT_NOT_SYNCED
        || this == INSTALLS_THE_FIRST_SNAPSHOT_AGAIN
        || this == COMPACTS_BEYOND_THE_SNAPSHOT
        || this == SNAPSHOT_IS_OFFERED_ONCE;
  }

  /// Whether it is about transactions.
  public boolean isAboutTransactions() {
    return this == TRANSACTIONS_ARE_TORN
        || this == WATCH_TELLS_HALF_A_TRANSACTION
        || this == CONDITIONS_ARE_CHECKED_BEFORE_THE_LOG;
  }

  /// In how many times more runs than others it must be found. One needs an election in the middle
  /// of a change of more than half of the voters. The other needs a leader that hears nothing of
  /// the next one until its reader has read: otherwise it reads again.
  public int rarity() {
    return switch (this) {
      case ELECTED_BY_THE_NEW_HALF, OLD_ANSWERS_CONFIRM_NEW_READS -> 5;
      default -> 1;
    };
  }

  /// A disk is about to be used.
  public void prepare(SimulatedDisk disk) {
    if (this == DISK_LIES) {
      disk.lieAboutSyncs();
    } else if (this == DIRECTORY_NEVER_SYNCS) {
      disk.forgetNames();
    }
  }

  /// How fast a clock runs.
  public double clockRate(double rate, RandomGenerator random) {
    return this == CLOCKS_DRIFT_BEYOND_THE_BOUND && random.nextBoolean() ? rate * 4 : rate;
  }
}
