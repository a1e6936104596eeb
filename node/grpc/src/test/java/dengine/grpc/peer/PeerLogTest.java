package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Which events of a peer are warnings, and which are ordinary.
final class PeerLogTest {

  private static final long PATIENCE = PeerLog.PATIENCE_NANOS;
  private static final String CONNECT_ERROR = "UNAVAILABLE io exception (Connection refused)";
  private static final String STOPPING = "UNAVAILABLE " + PeerLog.ConnectionLog.stopping(2);
  private static final String AWAY = " no connection peer=2 address=h:1 reason=\"";

  private final RecordingLogger logger = new RecordingLogger();
  private final PeerLog log = new PeerLog(logger);
  private long now = 5;
  private final PeerLog.ConnectionLog connection = new PeerLog.ConnectionLog(2, log, () -> now);
  private final PeerLog.MissingAddresses addresses = new PeerLog.MissingAddresses(log, () -> now);

  @Test
  void aPeerThatIsStartedLaterCausesNoWarning() {
    connection.lost("h:1", CONNECT_ERROR);
    now += PATIENCE - 1;
    connection.lost("h:1", CONNECT_ERROR);
    connection.connected("h:1");

    assertThat(logger.lines)
        .containsExactly("INFO" + AWAY + CONNECT_ERROR + "\"", "INFO connected peer=2 address=h:1");
  }

  @Test
  void aPeerThatIsNeverThereIsAWarning() {
    connection.lost("h:1", CONNECT_ERROR);
    now += PATIENCE;
    connection.lost("h:1", CONNECT_ERROR);

    assertThat(logger.lines).last().isEqualTo("WARNING" + AWAY + CONNECT_ERROR + "\"");
  }

  @Test
  void aConnectionThatBreaksIsAWarningAtOnce() {
    connection.connected("h:1");

    connection.lost("h:1", "UNAVAILABLE Network closed");

    assertThat(logger.lines).containsExactly("WARNING" + AWAY + "UNAVAILABLE Network closed\"");
  }

  @Test
  void aPeerThatStopsIsAWarningOnlyWhenItStaysAway() {
    connection.connected("h:1");
    connection.lost("h:1", STOPPING);
    connection.lost("h:1", CONNECT_ERROR);
    assertThat(logger.lines).containsExactly("INFO" + AWAY + STOPPING + "\"");

    now += PATIENCE;
    connection.lost("h:1", CONNECT_ERROR);

    assertThat(logger.lines).last().isEqualTo("WARNING" + AWAY + CONNECT_ERROR + "\"");
  }

  @Test
  void everyAbsenceIsTimedOnItsOwn() {
    connection.lost("h:1", CONNECT_ERROR);
    connection.connected("h:1");
    now += PATIENCE;
    connection.lost("h:1", STOPPING);

    assertThat(logger.lines).noneMatch(line -> line.startsWith("WARNING"));
  }

  @Test
  void aNodeThatJoinsLogsNoWarning() {
    addresses.dropped(2);
    now += PATIENCE - 1;
    addresses.dropped(2);
    addresses.resolved(2);
    now += 1;
    addresses.dropped(2);

    assertThat(logger.lines).isEmpty();
  }

  @Test
  void anAddressThatStaysUnknownIsAWarning() {
    addresses.dropped(2);
    now += PATIENCE / 2;
    addresses.dropped(2);
    now += PATIENCE / 2;
    addresses.dropped(2);

    assertThat(logger.lines)
        .singleElement()
        .asString()
        .startsWith("WARNING messages are dropped peer=2 reason=\"no address is known for it;");
  }

  @Test
  void twoLossesFarApartAreTwoSeries() {
    addresses.dropped(2);
    now += PATIENCE;
    addresses.dropped(2);

    assertThat(logger.lines).isEmpty();
  }

  @Test
  void madeUpNodeIdsAreForgottenAgain() {
    for (int peer = 1; peer <= 1000; peer++) {
      addresses.dropped(peer);
    }
    now += PATIENCE;
    for (int i = 0; i < 3; i++) {
      addresses.dropped(2000);
      now += PATIENCE / 2;
    }

    assertThat(logger.lines).singleElement().asString().contains("peer=2000 ");
  }

  @Test
  void madeUpNodeIdsTakeABoundedAmountOfMemory() {
    for (int round = 0; round < 3; round++) {
      for (int peer = 1; peer <= 1001; peer++) {
        addresses.dropped(peer);
      }
      now += PATIENCE / 2;
    }

    assertThat(logger.lines).hasSize(1000).noneMatch(line -> line.contains("peer=1001 "));
  }
}
