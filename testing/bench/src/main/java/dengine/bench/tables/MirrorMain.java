package dengine.bench.tables;

import dengine.api.service.ChangePage;
import dengine.api.service.ChangedRow;
import dengine.client.ReplicaClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/// A remote mirror of a [TableBank], as a [LoadProcess]. It keeps each balance, and ends the
/// process if a consistent copy has lost an account or any money, or if it has to start over.
///
/// Arguments: the addresses, and the number of accounts.
public final class MirrorMain {
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(7);

  private static final long FIRST_KEY = lastNumberIn(Accounts.name(0) + "\"");

  private final ReplicaClient<Void> bank;

  /// Owned by the thread that follows, like the next two. No balance ever reaches 0.
  private final long[] balances;

  private long accounts;
  private long money;

  private final CompletableFuture<Void> copied = new CompletableFuture<>();

  /// When the command that opens each further account was sent, by the account's number.
  private final Map<Integer, Long> probes = new ConcurrentHashMap<>();

  private final Histogram delays = new ConcurrentHistogram(3);
  private final Histogram responses = new ConcurrentHistogram(3);
  private int nextProbe;

  private MirrorMain(String[] arguments) {
    bank = ReplicaClient.builder(arguments[0]).deadline(Duration.ofMinutes(1)).connect();
    balances = new long[Integer.parseInt(arguments[1])];
    nextProbe = balances.length;
  }

  /// Runs until its input ends.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    BenchNodes.serve(() -> new MirrorMain(arguments)::execute);
  }

  private String execute(String[] order) throws InterruptedException {
    return switch (order[0]) {
      case "copy" -> copy();
      case "probe" -> probe(Duration.ofMillis(Long.parseLong(order[1])));
      case "delays" -> {
        String millis =
            "%s %s %s".formatted(millis(delays, 50), millis(delays, 99), millis(responses, 99));
        delays.reset();
        responses.reset();
        yield millis;
      }
      default -> throw new IllegalArgumentException("unknown order " + order[0]);
    };
  }

  private static double millis(Histogram nanos, int percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e6;
  }

  /// Returns once the copy is complete, and keeps following.
  private String copy() {
    Thread.ofPlatform()
        .uncaughtExceptionHandler(
            (_, failure) -> {
              System.getLogger("bench").log(System.Logger.Level.ERROR, "the mirror fails", failure);
              Runtime.getRuntime().halt(1);
            })
        .start(this::follow);
    copied.join();
    return "copied";
  }

  private void follow() {
    for (String position = ""; ; ) {
      ChangePage page = bank.changes(position);
      if (!position.isEmpty() && page.startOver().isPresent()) {
        throw new IllegalStateException("it must start over: " + page.startOver().get());
      }
      page.rows().forEach(this::apply);
      position = page.position();
      if (page.isConsistent()) {
        if (accounts != balances.length || money != accounts * Accounts.OPENING_BALANCE) {
          throw new IllegalStateException(accounts + " accounts have " + money);
        }
        copied.complete(null);
      }
    }
  }

  private void apply(ChangedRow row) {
    int number = (int) (lastNumberIn(row.key()) - FIRST_KEY);
    if (number < balances.length) {
      long balance = lastNumberIn(row.value().orElseThrow());
      accounts += balances[number] == 0 ? 1 : 0;
      money += balance - balances[number];
      balances[number] = balance;
    } else if (probes.containsKey(number)) {
      delays.recordValue(System.nanoTime() - probes.get(number));
      probes.remove(number);
    }
  }

  /// Parses the digits before the last character of a key or an account.
  private static long lastNumberIn(String json) {
    int start = json.length() - 1;
    while (Character.isDigit(json.charAt(start - 1))) {
      start--;
    }
    return Long.parseLong(json, start, json.length() - 1, 10);
  }

  /// Opens accounts at a fixed rate, and waits until the mirror has them all.
  private String probe(Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() < end || !probes.isEmpty()) {
      if (System.nanoTime() < end) {
        long sent = System.nanoTime();
        probes.put(nextProbe, sent);
        var _ =
            bank.submitAsync(new Accounts.Open(nextProbe++, 1))
                .thenRun(() -> responses.recordValue(System.nanoTime() - sent));
      } else if (System.nanoTime() - end > TimeUnit.MINUTES.toNanos(1)) {
        throw new IllegalStateException(probes.size() + " changes have not arrived");
      }
      Thread.sleep(PROBE_INTERVAL);
    }
    return "probed";
  }
}
