package integrationregistry;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Sends dead letters in a thread of its own, because even the producer's {@code send} can block. */
final class KafkaPublisher implements AutoCloseable {
  private final Supplier<Producer<byte[], byte[]>> producers;
  private final Executor sender = Threads.inOrder();
  private Producer<byte[], byte[]> producer;
  private boolean isClosed;

  KafkaPublisher(Supplier<Producer<byte[], byte[]>> producers) {
    this.producers = producers;
  }

  Future<?> send(ProducerRecord<byte[], byte[]> deadLetter) {
    var publication = new FutureTask<>(() -> {
      try {
        return openProducer().send(deadLetter).get();
      } catch (Exception e) {
        closeProducer(); // after some errors, an idempotent producer never works again
        throw e;
      }
    });
    sender.execute(publication);
    return publication;
  }

  /** What is still unconfirmed fails. */
  @Override
  public synchronized void close() {
    isClosed = true;
    closeProducer();
  }

  private synchronized Producer<byte[], byte[]> openProducer() {
    if (isClosed) {
      throw new IllegalStateException("the connection to the broker has ended");
    }
    if (producer == null) {
      producer = producers.get();
    }
    return producer;
  }

  private synchronized void closeProducer() {
    if (producer != null) {
      producer.close(Duration.ZERO);
      producer = null;
    }
  }
}
