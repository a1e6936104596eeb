package v0_8_0;

import dengine.embedded.EmbeddedService;
import dengine.machine.Service;
import dengine.spring.EventConsumer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import support.Expect;
import v0_7_0.Guests;
import v0_7_0.Guests.Arrived;

/// A Spring Boot application with an ordered and an unordered consumer.
@EnableAutoConfiguration
public class SpringConsumers {

  static class Reception {
    final EmbeddedService<Guests, Arrived> hotel;
    final List<Long> registered = new CopyOnWriteArrayList<>();
    final Set<String> attempted = ConcurrentHashMap.newKeySet();
    final Set<Long> welcomed = ConcurrentHashMap.newKeySet();

    Reception(EmbeddedService<Guests, Arrived> hotel) {
      this.hotel = hotel;
    }

    @EventConsumer("register")
    void register(Arrived arrived) {
      registered.add(arrived.id());
    }

    @EventConsumer(value = "welcome", ordered = false, concurrency = 2)
    void welcome(Arrived arrived, String eventId) {
      if (attempted.add(eventId)) {
        throw new IllegalStateException("the first attempt fails");
      }
      welcomed.add(arrived.id());
    }
  }

  @Bean
  Service<Guests, Arrived> hotel() {
    return Guests.SERVICE;
  }

  @Bean
  Reception reception(EmbeddedService<Guests, Arrived> hotel) {
    return new Reception(hotel);
  }

  public static void main(String[] arguments) {
    try (var context =
        SpringApplication.run(
            SpringConsumers.class,
            "--dengine.embedded.directory=" + arguments[0],
            "--dengine.deadline=90s")) {
      Reception reception = context.getBean(Reception.class);
      reception.hotel.submit(Guests.arrival(1, "ada@example.org"));
      reception.hotel.submit(Guests.arrival(2, "bob@example.org"));

      Expect.eventually("both are registered", () -> reception.registered.equals(List.of(1L, 2L)));
      Expect.eventually("both are welcomed", () -> reception.welcomed.equals(Set.of(1L, 2L)));
    }
  }
}
