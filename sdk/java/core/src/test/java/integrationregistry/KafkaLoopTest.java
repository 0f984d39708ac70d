package integrationregistry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Orders of events that a real broker can't be made to keep. The registry's tests run the loop with a real one. */
class KafkaLoopTest {
  private static final String SETTINGS = """
      {"topics": {"orders": {"dead_letter": "orders.dlq", "retry": {"max_retries": 1, "delays_ms": [600000]}}}}""";
  private static final TopicPartition FIRST = new TopicPartition("orders", 0);
  private static final TopicPartition SECOND = new TopicPartition("orders", 1);

  private final Integration shop = new OfflineRegistry().change("shop", SETTINGS).integration("shop");
  private final List<String> tries = new CopyOnWriteArrayList<>();
  private final Map<TopicPartition, Long> commits = new ConcurrentHashMap<>();
  private final AtomicInteger losses = new AtomicInteger();
  private final CountDownLatch slowHandler = new CountDownLatch(1);
  private final MockProducer<byte[], byte[]> producer =
      new MockProducer<>(false, null, new ByteArraySerializer(), new ByteArraySerializer());
  private final MockProducer<byte[], byte[]> gzipProducer =
      new MockProducer<>(true, null, new ByteArraySerializer(), new ByteArraySerializer());
  private final MockConsumer<byte[], byte[]> client = new MockConsumer<>("earliest") {
    @Override
    public synchronized void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback done) {
      offsets.forEach((partition, offset) -> commits.put(partition, offset.offset()));
    }
  };
  private KafkaReader reader;
  private ConsumerLoop loop;

  @BeforeEach
  void start() {
    var database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    var orders = new Subscription("orders").idFrom("message_id");
    var consumer = shop.consumer("billing", orders);
    var receiver = new Receiver<>(consumer, JdbcTransaction.on(database), (_, message) -> {
      String name = message.json().asText();
      tries.add(name);
      if (name.equals("slow")) {
        slowHandler.await();
      }
      if (name.equals("bad")) {
        throw new IllegalStateException("closed");
      }
    });
    receiver.tryToCreateTable();
    reader = new KafkaReader(false, List.of(orders), () -> client, usesGzip -> usesGzip ? gzipProducer : producer);
    loop = new ConsumerLoop(receiver, List.of(reader));
    client.updateBeginningOffsets(Map.of(FIRST, 0L, SECOND, 0L));
    client.schedulePollTask(() -> client.rebalance(List.of(FIRST, SECOND)));
    loop.start();
  }

  @AfterEach
  void stop() {
    slowHandler.countDown();
    loop.stop();
  }

  @Test
  void aWaitingMessageHoldsOnlyItsPartition() throws InterruptedException {
    deliver(buildEvent(FIRST, 0, "good"), buildEvent(FIRST, 1, "bad"), buildEvent(FIRST, 2, "held"));
    deliver(buildEvent(SECOND, 0, "other"));
    await(Map.of(FIRST, 1L, SECOND, 1L), () -> commits);
    await(Set.of(FIRST), client::paused);
    await(Set.of("good", "bad", "other"), () -> Set.copyOf(tries));
  }

  @Test
  void aMessageThatComesAgainAfterARebalanceKeepsItsDueTime() throws InterruptedException {
    deliver(buildEvent(FIRST, 0, "bad"));
    await(Set.of(FIRST), client::paused);
    loseFirstPartition();
    deliver(buildEvent(FIRST, 0, "bad"));
    await(Set.of(FIRST), client::paused);
    loop.stop();
    assertEquals(List.of("bad"), tries);
  }

  @Test
  void thePositionOfALostPartitionIsNotCommitted() throws InterruptedException {
    deliver(buildEvent(FIRST, 0, "bad"));
    await(Set.of(FIRST), client::paused);
    client.schedulePollTask(() -> reader.onPartitionsLost(List.of(FIRST)));
    deliver(buildEvent(SECOND, 0, "other"));
    await(1L, () -> commits.get(SECOND));
    assertEquals(0L, commits.get(FIRST));
  }

  @Test
  void aDeadLetterKeepsTheOriginalAndIsConfirmedBeforeItsOffsetIsCommitted() throws InterruptedException {
    var tombstone = buildRecord(FIRST, 0, null);
    tombstone.headers().add("hop", new byte[] {'a'}).add("hop", null).add("x-registry-offset", new byte[] {'9'});
    deliver(tombstone);
    await(1, () -> producer.history().size());
    await(Set.of(FIRST), client::paused);
    await(0L, () -> commits.get(FIRST));
    producer.completeNext();
    await(1L, () -> commits.get(FIRST));

    var deadLetter = producer.history().getFirst();
    assertEquals(List.of("orders.dlq", "key"), List.of(deadLetter.topic(), new String(deadLetter.key(), UTF_8)));
    assertNull(deadLetter.value());
    assertNull(deadLetter.timestamp());
    assertEquals(List.of("a", "null"), decode(deadLetter.headers().headers("hop")));
    assertEquals(List.of("0"), decode(deadLetter.headers().headers("x-registry-offset")));
    assertEquals(List.of("0-0-1700"), decode(deadLetter.headers().headers("message_id")));
  }

  @Test
  void aConfirmedDeadLetterIsRememberedUntilItIsCommitted() throws InterruptedException {
    deliver(buildRecord(FIRST, 0, null));
    await(1, () -> producer.history().size());
    producer.completeNext();
    await(1L, () -> commits.get(FIRST)); // this client never confirms a commit in the background
    loseFirstPartition();
    deliver(buildRecord(FIRST, 0, null), buildEvent(FIRST, 1, "next"));
    await(2L, () -> commits.get(FIRST));
    assertEquals(1, producer.history().size());
  }

  @Test
  void onlyADeadLetterThatIsTooLargeIsCompressed() throws InterruptedException {
    deliver(buildRecord(FIRST, 0, null));
    await(1, () -> producer.history().size());
    assertEquals(List.of(), gzipProducer.history());
    producer.errorNext(new RecordTooLargeException());
    await(1L, () -> commits.get(FIRST));
    assertEquals(1, gzipProducer.history().size());
  }

  @Test
  void aDeadLetterIsStuckUntilItsConfirmationWhileOtherPartitionsFlow() throws InterruptedException {
    deliver(buildRecord(FIRST, 0, null));
    await("dead_letter", this::readObstacle);
    deliver(buildEvent(SECOND, 0, "other"));
    await(1L, () -> commits.get(SECOND));
    assertEquals("dead_letter", readObstacle());
    producer.completeNext();
    await("", this::readObstacle);
  }

  @Test
  void aStopLetsTheHandlerFinishAndCommitsOnlyItsMessage() throws InterruptedException {
    deliver(buildEvent(FIRST, 0, "slow"), buildEvent(FIRST, 1, "next"));
    await(List.of("slow"), () -> tries);
    new Thread(loop::stop).start();
    await(false, loop::isRunning);
    slowHandler.countDown();
    await(true, client::closed);
    assertEquals(Map.of(FIRST, 1L, SECOND, 0L), commits);
    assertEquals(List.of("slow"), tries);
  }

  private String readObstacle() {
    var report = Field.JSON.createObjectNode();
    shop.messageCounts.addTo(report);
    return report.at("/messages/0/stuck_on").asText();
  }

  private void loseFirstPartition() throws InterruptedException {
    client.schedulePollTask(() -> {
      reader.onPartitionsLost(List.of(FIRST));
      client.seek(FIRST, 0);
      client.resume(List.of(FIRST));
      losses.incrementAndGet();
    });
    await(1, losses::get);
  }

  @SafeVarargs
  private void deliver(ConsumerRecord<byte[], byte[]>... records) {
    client.schedulePollTask(() -> {
      for (var record : records) {
        client.addRecord(record);
      }
    });
  }

  private static ConsumerRecord<byte[], byte[]> buildEvent(TopicPartition partition, long offset, String name) {
    return buildRecord(partition, offset, ('"' + name + '"').getBytes(UTF_8));
  }

  private static ConsumerRecord<byte[], byte[]> buildRecord(TopicPartition partition, long offset, byte[] body) {
    return new ConsumerRecord<>("orders", partition.partition(), offset, 1700, TimestampType.CREATE_TIME, 0, 0,
        "key".getBytes(UTF_8), body, new RecordHeaders(), Optional.empty());
  }

  private static List<String> decode(Iterable<Header> headers) {
    var texts = new ArrayList<String>();
    headers.forEach(header -> texts.add(header.value() == null ? "null" : new String(header.value(), UTF_8)));
    return texts;
  }

  private static void await(Object expected, Supplier<Object> read) throws InterruptedException {
    long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (!expected.equals(read.get()) && System.nanoTime() < deadline) {
      Thread.sleep(5);
    }
    assertEquals(expected, read.get());
  }
}
