package conduit;

import conduit.service.Conduit;
import conduit.service.Mail;
import dengine.machine.Service;
import java.security.Security;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/// One instance of Conduit, which is both a web server and a node of the cluster.
@SpringBootApplication
public class ConduitApplication {

  public static void main(String[] args) {
    // A restarted pod has a new address, which the JVM would otherwise miss for 30 seconds.
    Security.setProperty("networkaddress.cache.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    SpringApplication.run(ConduitApplication.class, args);
  }

  /// The starter runs this service on an embedded node, and provides a client for it as a bean.
  @Bean
  Service<Conduit, Mail> conduitService() {
    return Conduit.SERVICE;
  }
}
