import dengine.chaos.browser.Browser;
import dengine.embedded.EmbeddedEngine;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// Opens the services of a node with the tutorial's TLS settings, and follows the page's advice.
/// The browser does not know the CA, so a proxy makes the TLS connection.
record TlsCheck(Visit visit, CertificateAuthority authority) {

  private static final Duration VALIDITY = Duration.ofDays(1);

  static void run(Visit visit) throws Exception {
    var check = new TlsCheck(visit, CertificateAuthority.create("console", VALIDITY));
    check.writeCertificates();

    check.servicesShow(
        check.config().set("security.tls.client_certificates", "true"),
        "remove the setting security.tls.client_certificates",
        "set monitoring.console_keys = true");
    check.servicesShow(check.config().set("monitoring.console_keys", "true"), "shop");
  }

  private Path file(String name) {
    return visit.directory().resolve(name);
  }

  private void writeCertificates() throws Exception {
    authority.own().write(file("ca.crt"), file("ca.key"));
    authority
        .node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, VALIDITY)
        .write(file("node.crt"), file("node.key"));
  }

  private ServerConfigBuilder config() {
    return ServerConfig.builder()
        .set("cluster.db_root_dir", file("data").toString())
        .set("cluster.listen_address", "127.0.0.1:0")
        .set("monitoring.http_address", "127.0.0.1:0")
        .set("monitoring.service_tools", "true")
        .set("security.tls.mode", "require")
        .set("security.tls.authority", file("ca.crt").toString())
        .set("security.tls.certificate", file("node.crt").toString())
        .set("security.tls.key", file("node.key").toString());
  }

  private void servicesShow(ServerConfigBuilder config, String... texts) throws Exception {
    try (var engine = EmbeddedEngine.builder(config.build()).service(ServiceCheck.SHOP).start();
        var proxy = new ConsoleProxy("https://" + engine.httpAddress().orElseThrow(), client())) {
      engine.waitReady(Browser.TIMEOUT);
      visit.browser().open(proxy.url());
      visit.browser().sees("h1", "Overview");
      visit.browser().click("header a", "Services");
      for (String text : texts) {
        visit.browser().sees("main", text);
      }
    }
  }

  private HttpClient.Builder client() throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", authority.own().certificate());
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(context);
  }
}
