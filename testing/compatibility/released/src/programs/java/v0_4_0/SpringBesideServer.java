package v0_4_0;

import dengine.api.Client;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import support.ChildJvm;
import support.Expect;

/// A Spring Boot application opens the data of its single node, on a machine that also runs a
/// server.
public class SpringBesideServer {

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String[] properties = {
      "--dengine.deadline=90s", "--dengine.embedded.directory=" + Path.of(arguments[0], "data")
    };
    try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, properties)) {
      context.getBean(Client.class).put("greeting", "hello");
    }
    ChildJvm.run(Shop.class, arguments[0], Map.of(), properties);
  }

  @EnableAutoConfiguration
  public static class Shop {

    public static void main(String[] arguments) {
      try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, arguments)) {
        Expect.equal(context.getBean(Client.class).get("greeting").orElseThrow().text(), "hello");
      }
    }
  }
}
