import dengine.api.service.Command;
import dengine.chaos.browser.Browser;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.Retries;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.tables.retries.RetryTables;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/// Searches a service's rows, timers and failed events.
record RowsCheck(
    Visit visit, Browser browser, EmbeddedService<RowsCheck.Crm, RowsCheck.Welcome> crm) {

  record Customer(String email, String city, int visits, String notes) {}

  record Register(long id, Customer customer) implements Command<Void> {}

  record Plan(String prefix, int count, Duration delay) implements Command<Void> {}

  record Call() {}

  record Welcome(String email) {}

  record AddLogin(String name) implements Command<Void> {}

  record Crm(Table<Long, Customer> customers, Table<String, AddLogin> logins) {}

  private static final long FIRST_ID = 4_000_000_000L;

  private static final Service<Crm, Welcome> CRM =
      Service.transactional("crm", Crm.class, Welcome.class)
          .index(TableIndex.unique("customers", "email"))
          .index(TableIndex.on("customers", "city", "visits"))
          .action(
              Register.class,
              (crm, it, context) -> {
                crm.customers.put(it.id, it.customer);
                context.publish(new Welcome(it.customer.email));
              })
          .action(AddLogin.class, (crm, it, _) -> crm.logins.put(it.name, it))
          .action(
              Plan.class,
              (_, it, context) -> {
                for (int i = 0; i < it.count; i++) {
                  context.schedule(it.prefix + i, it.delay, new Call());
                }
              })
          .timer(
              Call.class,
              (_, _, _) -> {
                throw new IllegalStateException("a bug");
              });

  static void run(Visit visit) throws Exception {
    var config = visit.config("node").set("monitoring.service_tools", "true").build();
    try (var engine =
        EmbeddedEngine.builder(config).service(CRM).service(Retries.SERVICE).start()) {
      engine.waitReady(Browser.TIMEOUT);
      var check = new RowsCheck(visit, visit.browser(), engine.service(CRM));
      for (int i = 0; i < 40; i++) {
        check.register(
            FIRST_ID + 2 * i, "zoë" + i + "@example.com", i < 30 ? "Zürich" : "Oslo", i % 2);
      }
      visit
          .browser()
          .open("http://" + engine.httpAddress().orElseThrow() + "/#/service?service=crm");
      visit.seesCell("customers.email:unique", "State", "ready");
      visit.seesCell("customers.city+visits", "State", "ready");
      visit.browser().click("td a", "customers");
      check.aMissingRowIsReported();
      check.aMistypedKeyLeavesThePage();
      check.rowsAreFoundByAnIndex();
      CountDownLatch release = check.letAllCallsHang();
      check.similarKeysLookDifferent();
      check.aFailedTimerIsFoundAmongMany();
      check.timersAreFoundByTheirId();
      check.retriesAndDeadLettersAreListed(engine.service(Retries.SERVICE));
      check.hangingCallsAreAWarning(release);
    }
  }

  private void register(long id, String email, String city, int visits) {
    var customer = new Customer(email, city, visits, "prefers to be called at noon; ".repeat(5));
    crm.submit(new Register(id, customer), Browser.TIMEOUT);
  }

  /// Fills the fields of the form, and submits it.
  private void find(String... values) throws Exception {
    browser.sees("form input", "");
    browser.evaluate("document.querySelectorAll('form input').forEach(input => input.value = '')");
    browser.evaluate("document.querySelector('form input').focus()");
    for (String value : values) {
      browser.type(value);
      browser.press("Tab");
    }
    browser.click("button", "Find");
  }

  private void choose(String option) throws Exception {
    browser.await(
        """
        (select => {
          [...select.options].find(option => option.text === '%s').selected = true;
          return select.dispatchEvent(new Event('change'));
        })(document.querySelector('select'))\
        """
            .formatted(option));
  }

  private void aMissingRowIsReported() throws Exception {
    find("4000000003");
    browser.sees("main", "No row has the key 4000000003. These are the rows after it.");
    browser.sees("tr:first-child td", "4000000004");
    visit.requireUnwrapped("td:first-child code");
    visit.capture("rows-missing");

    find("4000000006");
    browser.sees("tr:first-child td", "4000000006");
    browser.lacks("main", "No row has");
  }

  private void aMistypedKeyLeavesThePage() throws Exception {
    find("40000000o6");
    browser.sees(".error", "key");
    browser.sees("tr:first-child td", "4000000006");
    Visit.expect("\"40000000o6\"", browser.evaluate("document.querySelector('input').value"));
    visit.capture("rows-mistyped");

    visit.go("/rows?service=crm&table=customers&key=six");
    browser.lacks("td", "");
    browser.sees(".error", "key");
    browser.sees("button", "Find");
  }

  private void rowsAreFoundByAnIndex() throws Exception {
    choose("By email (unique)");
    find("zoë7@example.com");
    browser.sees("tr:only-child td", "4000000014");
    find("nobody@example.com");
    browser.sees("main", "No rows match");

    choose("By city+visits");
    find("", "1");
    browser.sees(".error", "may stay empty");
    find("Oslo", "1");
    browser.sees(".bar", "5 rows");
    visit.capture("rows-index");
    find("Zürich");
    browser.sees(".bar", "25 rows");
    browser.click("a", "Next");
    browser.sees("a", "Previous");
    browser.await("document.querySelectorAll('tbody tr').length === 5");
    browser.lacks("td", "Oslo");
  }

  /// The other steps fill the time until the warning.
  private CountDownLatch letAllCallsHang() {
    CountDownLatch release = new CountDownLatch(1);
    crm.consumeUnordered("sms", 2, (_, _) -> release.await());
    register(2, "ada@example.com", "Oslo", 0);
    register(3, "bob@example.com", "Oslo", 0);
    return release;
  }

  private void hangingCallsAreAWarning(CountDownLatch release) throws Exception {
    browser.sees("#banner", "sms has calls that have been running for over 10 s: 2");
    browser.click("#banner a", "Show the service");
    visit.seesCell("sms", "State", "^(stuck|failing).*running for over 10 s");
    release.countDown();
    visit.seesCell("sms", "State", "^ok");
  }

  private void similarKeysLookDifferent() throws Exception {
    for (String name : List.of("ada", "ada\u200b", "\u202eada", "ada\udb40\udc41")) {
      crm.submit(new AddLogin(name), Browser.TIMEOUT);
    }
    visit.go("/rows?service=crm&table=logins");
    visit.seesFirstColumn(
        Stream.of("ada", "ada\\u200b", "\\u202eada", "ada\\udb40\\udc41")
            .map("\"%s\""::formatted)
            .toList());
    browser.sees("td.text", "{\"name\":\"\\u202eada\"}");
    visit.screenshot("rows-similar");

    find("\"ada\\u200b\"");
    browser.sees("tr:first-child td.name", "ada\\u200b");
    browser.lacks("main", "No row has");
  }

  private void aFailedTimerIsFoundAmongMany() throws Exception {
    for (int i = 0; i < 42; i++) {
      crm.submit(new Plan("later-" + i + "-", 500, Duration.ofDays(1)), Browser.TIMEOUT);
    }
    crm.submit(new Plan("overdue-call-", 1, Duration.ZERO), Browser.TIMEOUT);

    browser.click(".crumbs a", "crm");
    browser.sees("dd", "21,001");
    browser.click("dd a.bad", "1");

    browser.sees("h1", "Failed timers");
    browser.sees("td", "overdue-call-0");
    browser.lacks("a", "Next");
    browser.sees("main code", "dengine service retry-timer crm ID");
    visit.capture("failed-timers");
  }

  private void timersAreFoundByTheirId() throws Exception {
    visit.go("/timers?service=crm");
    browser.sees("td", "later-0-0");
    browser.press("/");
    browser.type("later-37-499");
    browser.press("Enter");
    browser.sees("tr:first-child td", "later-37-499");
    browser.lacks("main", "No timer has");
    browser.click("a", "Next");
    browser.lacks("td", "later-37-499");
    browser.sees("td", "later-37-");

    visit.go("/timers?service=crm&id=later-37-500");
    browser.sees("main", "No timer has the id later-37-500");
  }

  private void retriesAndDeadLettersAreListed(EmbeddedService<?, ?> retries) throws Exception {
    crm.consumeUnordered(
        "mail",
        1,
        (event, _) -> {
          if (event.value().email.startsWith("<")) {
            throw new IllegalArgumentException("not an address");
          }
        });
    register(1, "<img src=x>", "Oslo", 0);
    browser.click(".crumbs a", "crm");
    visit.seesCell("mail", "Retries", "^1$");
    visit.seesCell("mail", "State", "^failing");

    // A real one takes three days.
    var last = new RetryTables.Attempt(84, "java.io.IOException", null);
    for (int i = 0; i < 30; i++) { // more than a page, and sorted before the retry
      var key = new RetryTables.Key("crm", "mail", new UUID(0, i).toString());
      retries.submit(
          new RetryTables.Add(key, 1, "{\"email\":\"gone@example.com\"}", last), Browser.TIMEOUT);
    }
    visit.seesCell("mail", "Dead letters", "^30$");
    browser.emulate(1100, 1600, "light");
    visit.screenshot("service-retries");

    browser.click("[data-label=Retries] a", "1");
    browser.sees("tr:only-child td", "IllegalArgumentException");
    browser.sees("td code", "<img src=x>");
    visit.capture("failed-events");
    browser.click(".crumbs a", "crm");
    browser.click("[data-label='Dead letters'] a", "30");
    browser.sees("td", "gone@example.com");
    browser.lacks("td", "IllegalArgumentException");
    browser.sees(".badge", "dead letter");
  }
}
