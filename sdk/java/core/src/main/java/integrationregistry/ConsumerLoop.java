package integrationregistry;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a consumer's topics until it is stopped, and connects again after any failure. It runs only once. */
public final class ConsumerLoop implements Runnable {
  static final Duration ERROR_DELAY = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(ConsumerLoop.class);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  /** By then, the service has made its other consumers of the group, whose windows may be longer. */
  private static final Duration FIRST_FORGET_DELAY = Duration.ofMinutes(10);
  private static final Duration FORGET_INTERVAL = Duration.ofHours(1);

  /** The work for a message. It must stay in the consumer's transaction, and not commit it. */
  @FunctionalInterface
  public interface Handler<T> {
    void handle(T transaction, ReceivedMessage message) throws Exception;
  }

  interface Listener {
    /** Connects, and settles messages until the loop stops or the connection ends. */
    void listen(ConsumerLoop loop) throws Exception;
  }

  /** A listener can't start, and trying again wouldn't help. */
  static final class Refusal extends IllegalStateException {
    Refusal(String message, Throwable cause) {
      super(message, cause);
    }
  }

  final Receiver<?> receiver;
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stopRequest = new CountDownLatch(1);
  private Consumer<RuntimeException> onRefusal;

  ConsumerLoop(Receiver<?> receiver, List<Listener> listeners) {
    this.receiver = receiver;
    threads.add(newThread(this::maintainTable));
    for (Listener listener : listeners) {
      threads.add(newThread(() -> keepListening(listener)));
    }
  }

  /** Starts the loop's threads, and returns at once. They keep the JVM alive. A refusal to start is only logged. */
  public void start() {
    start(_ -> {});
  }

  /** The same, but if the loop refuses to start, as for a renamed group, its thread also passes the reason on. */
  public synchronized void start(Consumer<RuntimeException> onRefusal) {
    if (threads.getFirst().getState() != Thread.State.NEW) {
      throw new IllegalStateException("a loop runs only once: ask the consumer for a new one");
    }
    this.onRefusal = Objects.requireNonNull(onRefusal);
    threads.forEach(Thread::start);
  }

  /** Starts the loop, and returns when it has ended. An interrupt stops it. It throws if it refuses to start. */
  @Override
  public void run() {
    var refusal = new AtomicReference<RuntimeException>();
    start(refusal::set);
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException _) {
      stop();
      Thread.currentThread().interrupt();
    }
    if (refusal.get() != null) {
      throw refusal.get();
    }
  }

  /** Lets running handlers finish and settles their messages. Waits for that, but for at most 30 seconds. */
  public void stop() {
    stopRequest.countDown();
    if (threads.contains(Thread.currentThread())) {
      return;
    }
    // Without a limit, a handler that calls System.exit and a shutdown hook would wait for each other.
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    try {
      for (Thread thread : threads) {
        TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    if (threads.stream().anyMatch(Thread::isAlive)) {
      LOG.warn("The consumer is still busy, and will stop afterwards");
    }
  }

  boolean isRunning() {
    return stopRequest.getCount() > 0;
  }

  MessageAnswer receive(ReceivedMessage message) throws Exception {
    try {
      return receiver.receive(message);
    } finally {
      Thread.interrupted(); // a flag that the handler has left would break the broker's client
    }
  }

  /** A stop ends the wait. */
  void sleep(Duration delay) {
    try {
      stopRequest.await(delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      LOG.warn("A thread of the consumer was interrupted. Only stop() ends it");
    }
  }

  private void keepListening(Listener listener) {
    while (isRunning()) {
      try {
        listener.listen(this);
      } catch (Refusal e) {
        LOG.error("The consumer refuses to start", e);
        stopRequest.countDown();
        onRefusal.accept(e);
      } catch (Throwable e) { // anything uncaught would leave a service that looks healthy and reads nothing
        LOG.error("The consumer can't read its messages, and will connect again", e);
      }
      sleep(ERROR_DELAY);
    }
  }

  private void maintainTable() {
    while (isRunning() && !receiver.tryToCreateTable()) {
      sleep(ERROR_DELAY);
    }
    if (isRunning()) {
      receiver.tryToStateWindows();
    }
    sleep(FIRST_FORGET_DELAY);
    while (isRunning()) {
      try {
        receiver.forget();
      } catch (SQLException | RuntimeException e) {
        LOG.warn("Old IDs can't be deleted: {}", e.toString());
      }
      sleep(FORGET_INTERVAL);
    }
  }

  private static Thread newThread(Runnable task) {
    Thread thread = Threads.newDaemonThread(task);
    thread.setName("integration-registry-consumer");
    thread.setDaemon(false);
    return thread;
  }
}
