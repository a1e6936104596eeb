import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.chaos.browser.Browser;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Uses the console's pages for a service that is in trouble.
record ServiceCheck(Visit visit, Browser browser) {

  private static final String MARKUP = "<img src=x onerror=\"document.title = 'replaced'\">";

  record Order(String item, int count) implements Command<Long> {}

  record Remind(String id) implements Command<Void> {}

  record CountOrders() implements Query<Long> {}

  record Reminder(String id) {}

  record Ordered(long order, String item) {}

  record Shop(Table<Long, Order> orders) {
    long order(Order order, Context<Ordered> context) {
      long id = orders.size() + 1;
      orders.put(id, order);
      context.publish(new Ordered(id, order.item));
      return id;
    }
  }

  static final Service<Shop, Ordered> SHOP =
      Service.transactional("shop", Shop.class, Ordered.class)
          .index(TableIndex.on("orders", "item"))
          .command(Order.class, Shop::order)
          .query(CountOrders.class, (shop, _) -> shop.orders.size())
          .action(
              Remind.class,
              (_, it, context) -> context.schedule(it.id, Duration.ZERO, new Reminder(it.id)))
          .timer(
              Reminder.class,
              (_, _, _) -> {
                throw new IllegalStateException("a bug");
              });

  static void run(Visit visit) throws Exception {
    new ServiceCheck(visit, visit.browser()).run();
  }

  private void run() throws Exception {
    ServerConfig config = config("service").build();
    try (var engine = EmbeddedEngine.builder(config).service(SHOP).start();
        var load = Executors.newSingleThreadScheduledExecutor()) {
      engine.waitReady(Browser.TIMEOUT);
      var shop = engine.service(SHOP);
      shop.consume("invoices", _ -> {});
      shop.consume("mail", ServiceCheck::failToMail);
      shop.submit(new Order(MARKUP, 1), Browser.TIMEOUT);
      shop.submit(new Remind(MARKUP), Browser.TIMEOUT);
      IntStream.range(0, 150)
          .mapToObj(i -> shop.submitAsync(new Order("tea", i)))
          .toList()
          .forEach(CompletableFuture::join);
      var orders =
          load.scheduleAtFixedRate(
              () -> {
                shop.submit(new Order("coffee", 2), Browser.TIMEOUT);
                shop.query(new CountOrders());
              },
              0,
              50,
              TimeUnit.MILLISECONDS);

      browser.open("http://" + engine.httpAddress().orElseThrow() + "/");
      overviewShowsTheTrouble();
      orders.cancel(false);
      shop.submit(new Order(MARKUP, 1), Browser.TIMEOUT);
      browser.sees("td code", "<img src=x");
      requireText();
      aLongEventIsFolded(shop);
      rowsAndTimersArePaged();
      aPauseIsShownWithTheWarningsFromBefore(
          engine.admin().listMembers().members().getFirst().address());
    }
    aFailedIndexNamesItsRows(config);
    aFollowerShowsOnlyWhatItKnows();
  }

  private ServerConfigBuilder config(String name) {
    return visit
        .config(name)
        .set("monitoring.service_tools", "true")
        .set("monitoring.data_tools", "true");
  }

  static void failToMail(Object event) {
    throw new IllegalStateException("the mail server is down");
  }

  private void aPauseIsShownWithTheWarningsFromBefore(String address) throws Exception {
    visit.command(address, "service", "pause", "shop");

    browser.click("header a", "Overview");
    browser.sees("#banner", "Service paused: the timers and consumers of shop");
    browser.sees("#banner", "failed timers that wait for the end of the pause: 1");
    browser.sees("#banner", "before the pause");
    visit.capture("paused");
    visit.go("/service?service=shop");
    visit.seesCell("mail", "State", "^paused.*had failed");
    visit.requireUnwrapped(".badge");

    visit.command(address, "service", "resume", "shop");
    browser.lacks("#banner", "pause");
    visit.seesCell("mail", "State", "^stuck");
  }

  private void aLongEventIsFolded(EmbeddedService<Shop, Ordered> shop) throws Exception {
    shop.submit(new Order("long ".repeat(100) + "ending", 1), Browser.TIMEOUT);
    browser.sees("summary", "long");
    browser.lacks("td", "ending");
    browser.click("summary", "long");
    // It stays open while the rest of the page refreshes.
    for (int i = 0; i < 2; i++) {
      long newest = shop.submit(new Order("cocoa", 1), Browser.TIMEOUT);
      browser.sees("dd", String.format(Locale.US, "%,d", newest));
    }
    browser.sees("details[open]", "ending");
    browser.evaluate("document.querySelector('details').scrollIntoView({block: 'center'})");
    visit.screenshot("service-event");
    browser.click("summary", "long");
    browser.sees("td code", "cocoa");
  }

  private void aFollowerShowsOnlyWhatItKnows() throws Exception {
    try (var leader = EmbeddedEngine.builder(config("leader").build()).service(SHOP).start()) {
      leader.waitReady(Browser.TIMEOUT);
      var joining =
          config("follower")
              .set("cluster.node_id", "2")
              .set("cluster.join", leader.admin().listMembers().members().getFirst().address());
      try (var follower = EmbeddedEngine.builder(joining.build()).service(SHOP).start()) {
        follower.waitReady(Browser.TIMEOUT);
        browser.open("http://" + follower.httpAddress().orElseThrow() + "/");
        browser.click("header a", "Services");
        browser.click("td a", "shop");
        browser.sees("dd", "healthy");

        leader.service(SHOP).consume("mail", ServiceCheck::failToMail);
        leader.service(SHOP).submit(new Order("tea", 1), Browser.TIMEOUT);
        visit.seesCell("mail", "State", "^stuck");

        leader.close();
        browser.sees("dd", "no status from a leader");
        visit.seesCell("mail", "State", "^unknown");
        browser.lacks("main", "healthy");
        visit.screenshot("service-unknown");
        browser.click("header a", "Overview");
      }
    }
    browser.sees("#banner", "Disconnected");
    browser.sees("tr:last-child [data-label=State]", "unknown");
  }

  private void aFailedIndexNamesItsRows(ServerConfig config) throws Exception {
    var next = SHOP.index(TableIndex.unique("orders", "count"));
    try (var engine = EmbeddedEngine.builder(config).service(next).start()) {
      browser.open("http://" + engine.httpAddress().orElseThrow() + "/");
      browser.click("header a", "Services");
      browser.click("td a", "shop");
      browser.sees("td", "in use");
      browser.sees("td .badge", "failed");
      browser.emulate(1280, 1100, "light");
      visit.screenshot("service-indexes");
      browser.emulate(1280, 800, "light");
      browser.click("td a.bad", "");
      browser.sees("td", "have the same value");
    }
  }

  private void overviewShowsTheTrouble() throws Exception {
    browser.sees("#banner", "service shop");
    browser.click("header a", "Services");
    browser.sees("td", "needs attention");
    browser.click("#banner a", "Show the service");
    browser.sees("h1", "shop");
    browser.sees("#banner", "the consumer mail");
    browser.sees("#banner", "being retried: 1");
    visit.seesCell("Order(", "Calls/s", "[1-9]");
    visit.seesCell("CountOrders(", "Calls/s", "[1-9]");
    visit.seesCell("mail", "State", "^stuck.*has failed");
    visit.seesCell("invoices", "State", "^ok");
    browser.sees("td code", "coffee");
    browser.emulate(1280, 1400, "light");
    visit.screenshot("service");
    browser.emulate(390, 844, "dark");
    visit.screenshot("service-phone");
    browser.emulate(1280, 800, "light");
  }

  private void rowsAndTimersArePaged() throws Exception {
    browser.click("td a", "orders");
    browser.sees("main", "25 rows");
    browser.sees("td code", "<img src=x");
    requireText();
    visit.screenshot("service-rows");
    browser.click("a", "Next");
    browser.sees("td code", "\"count\":48");
    browser.click("nav.crumbs a", "shop");
    browser.click("a.bad", "1");
    browser.sees("h1", "Failed timers");
    browser.sees("td code", MARKUP);
    requireText();
    visit.screenshot("service-timers");
  }

  private void requireText() throws Exception {
    browser.await(
        "document.title !== 'replaced' && !document.querySelector(':is(main, #banner) img')");
  }
}
