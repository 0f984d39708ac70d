package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import integrationregistry.LiveConsumer.Action;
import integrationregistry.LiveConsumer.Delivery;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs on H2, as a service's own tests do. The registry's tests judge the consumer on PostgreSQL. */
class LiveConsumerTest {
  private static final String SETTINGS = """
      {"topics": {"orders": {"deduplication_window": "%s", "retry": {"max_retries": 2, "delays_ms": [10, 20]}}}}""";
  private static final Delivery DELIVERY = new Delivery("orders", "1", 1);

  private final OfflineRegistry registry = new OfflineRegistry().change("shop", SETTINGS.formatted("PT1H"));
  private final LiveConsumer consumer = registry.integration("shop").consumer("billing", List.of("orders"));
  private final JdbcDataSource database = new JdbcDataSource();
  private Connection observer;

  @BeforeEach
  void createTable() throws SQLException {
    database.setURL("jdbc:h2:mem:consumer");
    observer = database.getConnection();
    observer.createStatement().execute(consumer.schema());
  }

  @AfterEach
  void dropDatabase() throws SQLException {
    observer.close();
  }

  @Test
  void aRollbackIsAFailedTry() throws SQLException {
    var secondTry = new Delivery("orders", "1", new byte[] {'2'});
    assertEquals(Duration.ofMillis(20), consumer.handle(database, secondTry, Connection::rollback).delay());
    assertEquals(Action.DONE, consumer.handle(database, DELIVERY, connection -> {}).action());
    var events = new ProcessedEvents(database);
    assertEquals(ProcessedEvents.Result.DUPLICATE, events.processOnce("1", "billing", connection -> {}));
  }

  @Test
  void anInterruptCostsNoTryButAStackOverflowDoes() throws SQLException {
    assertThrows(InterruptedException.class, () -> consumer.handle(database, DELIVERY, connection -> {
      throw new InterruptedException();
    }));
    var outcome = consumer.handle(database, DELIVERY, connection -> {
      throw new StackOverflowError();
    });
    assertEquals(Action.RETRY, outcome.action());
  }

  @Test
  void forgetUsesTheLongestWindowInAllIntegrations() throws SQLException {
    registry.integration("bank").consumer("billing", List.of("orders"));
    consumer.handle(database, DELIVERY, connection -> {});
    observer.createStatement().execute("UPDATE processed_events SET processed_at = processed_at - INTERVAL '3' HOUR");
    assertEquals(0, consumer.forget(database));
    registry.change("bank", SETTINGS.formatted("PT4H"));
    assertEquals(0, consumer.forget(database));
    registry.change("bank", SETTINGS.formatted("PT2H"));
    assertEquals(1, consumer.forget(database));
  }

  @Test
  void aConsumerNeedsAGroupAndTopics() {
    Integration shop = registry.integration("shop");
    assertThrows(IllegalArgumentException.class, () -> shop.consumer("", List.of("orders")));
    assertThrows(IllegalArgumentException.class, () -> shop.consumer("billing", List.of()));
    assertThrows(IllegalArgumentException.class, () -> shop.consumer("billing", List.of("")));
  }
}
