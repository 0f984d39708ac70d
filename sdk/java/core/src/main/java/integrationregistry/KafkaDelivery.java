package integrationregistry;

import integrationregistry.MessageAnswer.Action;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A record of Kafka, from its first try until it is finished. It never waits for long, so that polling goes on. */
final class KafkaDelivery {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaDelivery.class);
  private static final String OWN_PREFIX = "x-registry-";
  private static final String ID_HEADER = "message_id";
  /** Most confirmations come within this time. */
  private static final Duration SHORT_WAIT = Duration.ofMillis(50);

  final ConsumerRecord<byte[], byte[]> record;
  private final ReceivedMessage message;
  private String madeUpId;
  private long dueAt = System.nanoTime();
  private Future<?> publication;

  KafkaDelivery(ConsumerRecord<byte[], byte[]> record, Subscription subscription) {
    this.record = record;
    var headers = new HashMap<String, byte[]>();
    for (Header header : record.headers()) {
      headers.put(header.key(), header.value());
    }
    message = subscription.buildMessage(record.value(), headers);
    message.key = record.key();
    byte[] ownId = headers.get(ID_HEADER);
    if (ownId != null && ownId.length > 0) {
      message.messageId(message.header(ID_HEADER));
    } else if (subscription.idPlace.equals("message_id")) {
      madeUpId = record.partition() + "-" + record.offset() + "-" + record.timestamp(); // the same in all SDKs
      message.messageId(madeUpId);
    }
  }

  Duration remainingDelay() {
    return Duration.ofNanos(Math.max(0, dueAt - System.nanoTime()));
  }

  /** Does what is due, and returns whether the record is finished. */
  boolean advance(ConsumerLoop loop, KafkaPublisher publisher) {
    if (isConfirmed(Duration.ZERO)) {
      return true;
    }
    if (!remainingDelay().isZero()) {
      return false;
    }
    MessageAnswer answer;
    try {
      answer = loop.receive(message);
    } catch (Exception e) {
      LOG.error("{}: a message is kept after an error", record.topic(), e);
      postpone(ConsumerLoop.ERROR_DELAY);
      return false;
    }
    if (answer.action() != Action.PUBLISH) {
      postpone(answer.delay());
      return answer.action() == Action.ACKNOWLEDGE;
    }
    postpone(ConsumerLoop.ERROR_DELAY);
    if (publication != null) { // receive has now reported it as stuck, but a second copy would be a duplicate
      return false;
    }
    publication = publisher.send(buildDeadLetter(answer));
    return isConfirmed(SHORT_WAIT);
  }

  /** Whether the broker has the dead letter. After a failure, it is sent again when it is due. */
  boolean isConfirmed(Duration timeout) {
    if (publication == null) {
      return false;
    }
    try {
      publication.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException e) {
      LOG.error("{}: a message is kept, because its dead letter can't be published", record.topic(), e.getCause());
      publication = null;
      return false;
    } catch (TimeoutException | InterruptedException e) {
      return false;
    }
  }

  private void postpone(Duration delay) {
    dueAt = System.nanoTime() + delay.toNanos();
  }

  private ProducerRecord<byte[], byte[]> buildDeadLetter(MessageAnswer answer) {
    Map<String, Object> newHeaders = new HashMap<>(answer.headers());
    newHeaders.keySet().removeIf(name -> !name.startsWith(OWN_PREFIX));
    newHeaders.put("x-registry-partition", record.partition());
    newHeaders.put("x-registry-offset", record.offset());
    if (madeUpId != null) { // a redrive has another offset
      newHeaders.put(ID_HEADER, madeUpId);
    }
    // The answer has a repeated name only once, so the other headers come from the record.
    var deadLetter = new ProducerRecord<>(answer.destination(), record.key(), record.value());
    Headers headers = deadLetter.headers();
    for (Header header : record.headers()) {
      if (!newHeaders.containsKey(header.key())) {
        headers.add(header);
      }
    }
    newHeaders.forEach((name, content) -> headers.add(name, encode(content)));
    return deadLetter;
  }

  private static byte[] encode(Object content) {
    if (content == null || content instanceof byte[]) {
      return (byte[]) content;
    }
    return content.toString().getBytes(StandardCharsets.UTF_8);
  }
}
