package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a loop for Kafka refuses to start. */
@Timeout(60)
class KafkaStartTest {
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  private final Subscription orders = new Subscription("orders");
  private final Integration shop = new OfflineRegistry().integration("shop");
  private final LiveConsumer consumer = shop.consumer("billing", orders);
  private final JdbcDataSource database = new JdbcDataSource();
  private final Receiver<?> receiver = new Receiver<>(consumer, JdbcTransaction.on(database), (_, _) -> {});
  private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
  private final MockConsumer<byte[], byte[]> client = new MockConsumer<>("earliest") {
    @Override
    public Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions, Duration timeout) {
      return offsets;
    }
  };

  @BeforeEach
  void fillTopic() {
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    client.updatePartitions("orders", List.of(new PartitionInfo("orders", 0, null, null, null)));
    client.updateBeginningOffsets(Map.of(PARTITION, 3L));
    client.updateEndOffsets(Map.of(PARTITION, 4L));
    offsets.put(PARTITION, null);
  }

  @Test
  void onlyATableOfOtherGroupsIsRefused() throws SQLException {
    check();
    execute(consumer.schema());
    check();
    storeId("mailer");
    String refusal = assertThrows(ConsumerLoop.Refusal.class, this::check).getMessage();
    assertTrue(refusal.startsWith("the group billing has no offsets, and the table processed_events only has"), refusal);
    storeId("billing");
    check();
  }

  @Test
  void anOffsetOrAnEmptyTopicIsNoReasonToRefuse() throws SQLException {
    execute(consumer.schema());
    storeId("mailer");
    offsets.put(PARTITION, new OffsetAndMetadata(0));
    check();
    offsets.clear();
    client.updateEndOffsets(Map.of(PARTITION, 3L));
    check();
  }

  @Test
  void aDatabaseThatCannotAnswerIsReportedUntilItDoes() throws SQLException {
    var answers = new ArrayDeque<>(List.of(false, true));
    var waiting = new Receiver<>(consumer, () -> {
      if (!answers.remove()) {
        throw new SQLException("the connection was refused", "08001");
      }
      return new JdbcTransaction(database);
    }, (_, _) -> {});
    assertThrows(SQLException.class, () -> GroupCheck.run(client, List.of("orders"), waiting));
    assertEquals("database", readObstacle());
    GroupCheck.run(client, List.of("orders"), waiting);
    assertEquals("", readObstacle());
  }

  @Test
  void runThrowsIfTheProducerRefusesItsSettings() {
    var error = new ConfigException("idempotence needs retries");
    var reader = new KafkaReader(false, List.of(orders), () -> client, _ -> {
      throw error;
    });
    assertEquals(error, assertThrows(IllegalStateException.class, new ConsumerLoop(receiver, List.of(reader))::run).getCause());
  }

  private void check() throws SQLException {
    GroupCheck.run(client, List.of("orders", "missing"), receiver);
  }

  private void storeId(String group) throws SQLException {
    execute("INSERT INTO processed_events VALUES ('1', '" + group + "', now())");
  }

  private void execute(String sql) throws SQLException {
    try (var connection = database.getConnection()) {
      connection.createStatement().execute(sql);
    }
  }

  private String readObstacle() {
    var report = Field.JSON.createObjectNode();
    shop.messageCounts.addTo(report);
    return report.at("/messages/0/stuck_on").asText();
  }
}
