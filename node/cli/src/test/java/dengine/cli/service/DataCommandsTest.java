package dengine.cli.service;

import static dengine.cli.service.ShopNodes.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.context.Connector;
import dengine.cli.context.GrpcConnector;
import dengine.cli.service.Accounts.Register;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ServiceToolsGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands that change a service's data, against real nodes.
@Timeout(240)
final class DataCommandsTest {
  record Later(Table<String, String> notes) {}

  private final Service<Accounts, Void> indexed = Accounts.withIndex();

  @TempDir Path directory;
  private ShopNodes nodes;

  private void start(int count, String... settings) {
    nodes =
        new ShopNodes(
            directory,
            count,
            indexed,
            Stream.concat(Stream.of("monitoring.data_tools", "true"), Stream.of(settings))
                .toArray(String[]::new));
    eventually(() -> expect(0, "indexes shop", "ready"));
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  /// Runs `dengine service`. Here and in files, single quotes stand for double quotes.
  private void expect(int code, String command, String... printed) {
    int actual = nodes.run(("service " + command.replace('\'', '"')).split(" ", -1));
    String all = nodes.shell.out + nodes.shell.err;
    assertThat(actual).as(all).isEqualTo(code);
    for (String part : printed) {
      assertThat(all.replace('"', '\'')).contains(part);
    }
  }

  private void imports(int code, String lines, String options, String... printed) {
    nodes.shell.input = lines.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    expect(code, ("import shop - -o json " + options).strip(), printed);
  }

  private static String line(int id, String email) {
    return "{'table':'accounts','key':%s,'value':{'email':'%s'}}\n".formatted(id, email);
  }

  private static String lines(int count, IntFunction<Object> email) {
    return IntStream.range(0, count)
        .mapToObj(id -> line(id, "u" + email.apply(id)))
        .collect(Collectors.joining());
  }

  private String stored() {
    return nodes.output("service", "export", "shop", "--include-removed").replace('"', '\'');
  }

  private void register(long id, String email) {
    nodes.engines.get(1).service(indexed).submit(new Register(id, email), ShopNodes.LONG);
  }

  /// Runs an action once, just before the next dry run or the next write is sent.
  private void before(boolean dryRun, Runnable action) {
    AtomicBoolean done = new AtomicBoolean();
    intercept(
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<>(
                next.newCall(method, options)) {
              @Override
              public void sendMessage(Q message) {
                if (message instanceof ChangeRowsRequest it
                    && it.getDryRun() == dryRun
                    && it.getChangesCount() > 0
                    && !done.getAndSet(true)) {
                  action.run();
                }
                super.sendMessage(message);
              }
            };
          }
        });
  }

  private void intercept(ClientInterceptor interceptor) {
    nodes.shell.connector = intercepted(Connector.class, new GrpcConnector(), interceptor);
  }

  private static <T> T intercepted(Class<T> type, T real, ClientInterceptor interceptor) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                switch (method.invoke(real, arguments)) {
                  case null -> null;
                  case Connector it -> intercepted(Connector.class, it, interceptor);
                  case Connector.ServiceTools it ->
                      intercepted(Connector.ServiceTools.class, it, interceptor);
                  case ServiceToolsGrpc.ServiceToolsBlockingStub it ->
                      it.withInterceptors(interceptor);
                  case Object other -> other;
                }));
  }

  @Test
  void aPutOrDeleteHonorsItsConditionAndPrintsTheOldValue() {
    start(1);

    expect(0, "put shop accounts 1 {'email':'a'} --absent", "added");
    expect(0, "put shop accounts 1 {'email':'a'}", "unchanged");
    expect(1, "put shop accounts 1 {'email':'b'} --absent");
    expect(1, "put shop accounts 1 {'email':'b'} --expect {'email':'c'}");
    expect(3, "put shop accounts 1 {'emial':'b'}", "emial");
    expect(3, "put shop accounts 1 null");
    expect(3, "put shop accounts 1 {}", "--allow-missing-fields");
    expect(0, "put shop accounts 1 {} --allow-missing-fields --dry-run");
    expect(3, "put shop accounts 2 {'email':'a'}", "email");
    expect(3, "put shop accounts 2 {'email':'a'} --dry-run", "email");
    expect(0, "delete shop accounts 1 --dry-run", "nothing was changed");
    expect(
        0,
        "put shop accounts 1 {'email':'b'} --expect {'email':'a'} -o json",
        "{'result':'replaced','old_value':{'email':'a'}}");
    expect(1, "delete shop accounts 1 --expect {'email':'a'}");
    expect(0, "delete shop accounts 1 -o value", "{'email':'b'}");
    expect(1, "delete shop accounts 1", "absent");

    assertThat(stored()).isEmpty();
  }

  @Test
  void anImportOverwritesARowOnlyWhenAskedTo() {
    start(1);
    register(1, "newer");
    String file = lines(3, id -> id);

    imports(3, file, "", "line 2", "--replace");
    imports(0, file, "--replace --dry-run", "'added':2,'replaced':1");
    assertThat(stored()).isEqualTo(line(1, "newer"));
    imports(0, file + file, "--skip-existing", "'added':2,'replaced':0,'unchanged':0,'skipped':1");
    assertThat(stored()).contains("newer");
    imports(0, file, "--replace", "'added':0,'replaced':1,'unchanged':2");
    imports(0, file, "", "'unchanged':3");

    assertThat(stored()).isEqualTo(file);
  }

  @Test
  @Tag("medium")
  void aBadLineInALaterChunkChangesNothing() throws IOException {
    start(1, "limits.max_data_size", "2MiB");
    register(-1, "held");
    String good = lines(1001, id -> id);
    String last = line(5000, "x");

    imports(74, good + last.substring(0, 30), "", "line 1002");
    imports(
        3,
        good + last.replace("'x'", "[]") + last.replace("accounts", "acounts"),
        "",
        "line 1002",
        "email",
        "line 1003: the service has no such table");
    imports(3, good + last.replace("{'email':'x'}", "null"), "--replace", "line 1002");
    imports(3, good + line(0, "x"), "", "line 1002: line 1 has the same key");
    imports(3, good + line(5000, "u0"), "", "line 1002: line 1 has the same value");
    imports(3, good + line(5000, "held"), "", "line 1002: the stored row -1");
    imports(3, good + line(5000, "held") + line(-1, "x"), "--skip-existing", "stored row -1");
    imports(3, lines(4000, id -> id + "x".repeat(400)), "", "quota");
    imports(74, good, "--table acounts", "no rows of the table acounts");
    Path file = Files.writeString(directory.resolve("rows"), good.replace('\'', '"'));
    before(true, () -> assertThat(file.toFile().setLastModified(1000)).isTrue());
    assertThat(nodes.run("service", "import", "shop", file.toString())).isEqualTo(74);

    assertThat(stored()).isEqualTo(line(-1, "held"));
  }

  @Test
  @Tag("medium")
  void rowsSwapAndPassOnUniqueValuesAcrossChunks() {
    start(1);

    for (String file :
        List.of(
            lines(1200, id -> 1199 - id),
            lines(1200, id -> id),
            lines(1200, id -> id + 1),
            lines(1200, id -> id))) {
      imports(0, file, "--replace");
      assertThat(stored()).isEqualTo(file);
    }
    String rotated = lines(1200, id -> (id + 1) % 1200);
    imports(3, rotated, "--replace", "line 1:", "cycle", "service put");
    expect(0, "put shop accounts 0 {'email':'unused'}");
    imports(0, rotated, "--replace");

    assertThat(stored()).isEqualTo(rotated);
    expect(0, "verify shop");
  }

  @Test
  @Tag("medium")
  void aRowThatAppearsAfterTheCheckIsKept() {
    start(1);

    before(false, () -> register(1, "first"));
    imports(1, lines(3, id -> id), "", "line 2", "0 of 3 rows");
    before(false, () -> register(2, "second"));
    imports(0, lines(3, id -> id), "--skip-existing", "'added':1", "'skipped':2");

    assertThat(stored()).isEqualTo(line(0, "u0") + line(1, "first") + line(2, "second"));
  }

  @Test
  @Tag("medium")
  void anInterruptedImportSaysHowFarItGotAndCanBeRepeated() {
    start(1);
    String file = lines(6000, id -> id);

    before(false, Thread.currentThread()::interrupt);
    imports(1, file, "", "interrupted", "Repeat");
    String message = nodes.shell.err;
    long written = stored().lines().count();
    imports(0, file, "", "'unchanged':" + written);

    assertThat(message).contains("; " + written + " of 6000 rows");
    assertThat(stored()).isEqualTo(file);
  }

  @Test
  @Tag("medium")
  void anUnknownOutcomeIsReportedByAPutAndRetriedByAnImport() {
    start(1);
    register(1, "old");
    Runnable timeout =
        () -> {
          throw Status.DEADLINE_EXCEEDED.asRuntimeException();
        };

    before(false, timeout);
    expect(4, "put shop accounts 1 {'email':'new'}", "outcome unknown", "{'email':'old'}");
    before(false, timeout);
    imports(0, line(2, "b"), "");

    assertThat(stored()).isEqualTo(line(1, "old") + line(2, "b"));
  }

  @Test
  @Tag("medium")
  void anImportHalvesLargeChunksAndOutlastsItsLeader() {
    start(3, "limits.max_request_size", "64KiB");
    eventually(() -> nodes.output("transfer", "1"));
    String file = lines(2000, id -> id + "x".repeat(100));

    before(false, () -> nodes.engines.remove(1).close());
    imports(0, file, "", "'added':2000");

    assertThat(stored()).isEqualTo(file);
  }

  @Test
  @Tag("medium")
  void aDropNeedsAnUnusedTargetAndAConfirmation() {
    start(1);
    register(1, "a");
    expect(3, "drop shop accounts --accept-data-loss");
    nodes.deploy(1, Service.transactional("shop", Later.class).removed(Later.class, "accounts"));

    eventually(() -> expect(1, "drop shop accounts -o json", "'rows':1", "--accept-data-loss"));
    expect(0, "drop shop accounts --accept-data-loss --dry-run");
    assertThat(stored()).isEqualTo(line(1, "a"));
    expect(0, "drop shop accounts --accept-data-loss", "has started");
    eventually(() -> assertThat(nodes.output("service", "list")).doesNotContain("accounts"));

    nodes.deploy(1, Service.transactional("other", Later.class).removedService("shop"));
    eventually(() -> expect(0, "put shop notes k 'v'", "only against the stored schema"));
    imports(3, "{'table':'notes','key':null,'value':'v'}", "", "line 1");
    expect(2, "drop shop --accept-data-loss", "--whole-service");
    assertThat(nodes.run("service", "drop", "shop", "", "--accept-data-loss")).isEqualTo(3);
    assertThat(stored()).contains("'k'");
    eventually(() -> expect(0, "drop shop --whole-service --accept-data-loss", "notes"));
    eventually(() -> assertThat(nodes.output("service", "list")).doesNotContain("shop"));
  }

  record Price(long amount) {}

  record Taxed(long amount, int tax) {}

  record Prices(Table<String, Price> prices) {}

  record TaxedPrices(Table<String, Taxed> prices) {}

  private void startWithAPrice() {
    nodes =
        new ShopNodes(
            directory,
            1,
            Service.transactional("shop", Prices.class),
            "monitoring.data_tools",
            "true");
    eventually(() -> expect(0, "put shop prices 7 {'amount':5}"));
  }

  @Test
  @Tag("medium")
  void anImportGuessesNeitherConversionsNorKeys() {
    startWithAPrice();
    String euros = stored();
    imports(3, euros.replace("'7'", "7"), "", "line 1", "expected a string");
    nodes.deploy(
        1,
        Service.transactional("shop", TaxedPrices.class)
            .converted("prices", Price.class, old -> new Taxed(old.amount() * 100, 0)));
    eventually(() -> expect(0, "put shop prices 7 {'amount':1,'tax':0}"));

    assertThat(stored()).contains("'conversions':1");
    imports(0, stored(), "--conversions 0", "'unchanged':1");
    imports(3, euros, "--replace --allow-missing-fields", "line 1", "--conversions 0");
    imports(0, euros, "--replace --conversions 0", "'replaced':1");
  }

  @Test
  @Tag("medium")
  void aReplacementMustNotForgetAnAddedField() {
    startWithAPrice();
    String old = stored();
    nodes.deploy(1, Service.transactional("shop", TaxedPrices.class));
    eventually(() -> expect(0, "put shop prices 7 {'amount':5,'tax':0}"));
    expect(0, "put shop prices 7 {'amount':6}");
    expect(0, "put shop prices 7 {'amount':6,'tax':19}");

    expect(3, "put shop prices 7 {'amount':5}", "tax", "--allow-missing-fields");
    imports(3, old, "--replace", "line 1", "tax");
    imports(0, old, "--skip-existing", "'skipped':1");
    imports(0, old, "--replace --allow-missing-fields", "'replaced':1");
  }

  record Shirt(String size, String color) {
    Shirt {
      color = color == null ? null : color.strip();
    }
  }

  record SizedShirt(int size, String color) {}

  record Shirts(Table<Long, Shirt> shirts) {}

  record SizedShirts(Table<Long, SizedShirt> shirts) {}

  @Test
  @Tag("medium")
  void aRowThatFailsItsConversionCanBeCorrectedWithoutAnIndexedField() {
    TableIndex byColor = TableIndex.on("shirts", "color");
    var first = Service.transactional("shop", Shirts.class).index(byColor);
    nodes = new ShopNodes(directory, 1, first, "monitoring.data_tools", "true");
    eventually(() -> expect(0, "put shop shirts 1 {'size':'large','color':null}"));
    nodes.deploy(
        1,
        Service.transactional("shop", SizedShirts.class)
            .index(byColor)
            .converted(
                "shirts",
                Shirt.class,
                old -> new SizedShirt(Integer.parseInt(old.size()), old.color())));

    String padded = "put shop shirts 1 {'size':'42','color':'\\tred'}";
    eventually(() -> expect(3, padded, "give the value as the application reads it"));
    expect(0, "put shop shirts 1 {'size':'42'} --allow-missing-fields", "replaced");
  }

  @Test
  void theAuditLogTellsARefusedChangeFromAnAppliedOne() {
    Path audit = directory.resolve("audit");
    start(1, "security.audit_file", audit.toString());

    expect(0, "put shop accounts 1 {'email':'secret'}");
    expect(3, "put shop accounts 2 {'email':'secret'}");

    eventually(
        () ->
            assertThat(audit)
                .content()
                .contains("key: 1\" result=ok", "key: 2\" result=NOT_UNIQUE")
                .doesNotContain("secret"));
  }

  record Entry(long id, BigDecimal sum, Instant at, Map<String, Integer> counts) {}

  record Ledger(Table<Long, Entry> entries) {}

  @Test
  void anImportRefusesWhatAToolHasRoundedButNotAnEditOfTheSameValues() {
    nodes =
        new ShopNodes(
            directory,
            1,
            Service.transactional("shop", Ledger.class),
            "monitoring.data_tools",
            "true");
    String line =
        "{'table':'entries','key':1,'value':{'id':1234567890123456789,'sum':12345678901234567.10,"
            + "'at':'2027-01-01T00:00:00.123456789Z','counts':{'a':1}}}";
    eventually(() -> imports(0, line, ""));

    imports(3, line.replace("789,", "800,"), "--replace", "id > ", "--allow-lossy");
    imports(3, line.replace("7.10", "8.0"), "--replace", "sum > ");
    imports(3, line.replace("789Z", "Z"), "--replace", "at > ");
    imports(3, line.replace("'a':1", "'a':1,'b':null"), "--replace", "counts > b");
    assertThat(stored().strip()).isEqualTo(line);

    imports(0, line.replace("789Z", "Z"), "--replace --allow-lossy", "'replaced':1");
    String edited = line.replace("789,", "790,").replace("7.10", "7.25").replace("'a'", "'b'");
    imports(0, edited, "--replace", "'replaced':1");
  }
}
