package conduit;

import conduit.service.Conduit;
import conduit.service.Notification;
import dengine.machine.Service;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/// One instance of Conduit, which is both a web server and a node of the cluster.
@SpringBootApplication
public class ConduitApplication {

  public static void main(String[] args) {
    SpringApplication.run(ConduitApplication.class, args);
  }

  /// The starter runs this service on an embedded node, and provides a client for it as a bean.
  @Bean
  Service<Conduit, Notification> conduitService() {
    return Conduit.SERVICE;
  }
}
