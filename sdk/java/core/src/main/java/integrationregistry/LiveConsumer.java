package integrationregistry;

import integrationregistry.internal.Libraries;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a group's handlers with the deduplication and the tries of their topics. Only its loops sleep,
 * acknowledge, publish and forget by themselves. Threads can share it.
 */
public final class LiveConsumer {
  private static final Logger LOG = LoggerFactory.getLogger(LiveConsumer.class);
  private static final Pattern GROUP = Pattern.compile("\\P{C}{1,200}");
  private static final Pattern TOPIC = Pattern.compile("\\P{C}{1,300}");
  private static final Pattern EVENT_ID = Pattern.compile("[^\\x00\\p{Cs}]{1,500}");
  private static final String UNUSABLE_ID = "an event needs an ID of 1 to 500 characters, without NUL";

  public enum Action { DONE, DUPLICATE, RETRY, DEAD_LETTER }

  /**
   * One delivery of an event.
   *
   * @param eventId without a usable one, the message is a dead letter, or an error if no tries are signed
   * @param tryNumber a number from 1, or the value of the header {@code x-registry-try}. Null means 1
   * @param source the event's CloudEvents source, or null: the same ID from another source is another event
   */
  public record Delivery(String topic, String eventId, Object tryNumber, String source) {
    public Delivery(String topic, String eventId, Object tryNumber) {
      this(topic, eventId, tryNumber, null);
    }
  }

  /**
   * What to do with the message.
   *
   * @param delay the wait before a retry, or else null
   * @param deadLetter the record's queue for a dead letter, or else null
   * @param headers lay them over the message's own when you publish it again
   * @param error why the try failed, what a hook threw after the commit, or null
   */
  public record Outcome(
      Action action, Duration delay, String deadLetter, Map<String, String> headers, Throwable error) {}

  /** The work for an event. It must stay in the consumer's transaction, and not commit it. */
  @FunctionalInterface
  public interface Handler<T, E extends Exception> {
    void handle(T transaction) throws E, SQLException;
  }

  private final Integration integration;
  private final String group;
  private final List<Subscription> subscriptions;
  private final List<String> topics;
  private final EventTable table;

  LiveConsumer(Integration integration, String group, List<Subscription> subscriptions, EventTable table) {
    topics = subscriptions.stream().map(subscription -> subscription.topic).toList();
    if (!matches(GROUP, group)) {
      throw new IllegalArgumentException("a group needs a name of 1 to 200 printable characters");
    }
    if (topics.isEmpty() || !topics.stream().allMatch(topic -> matches(TOPIC, topic))) {
      throw new IllegalArgumentException("a consumer needs topics, each of 1 to 300 printable characters");
    }
    this.integration = integration;
    this.group = group;
    this.subscriptions = subscriptions;
    this.table = table;
    topics.forEach(topic -> integration.consumerGroups.add(table, group, integration, topic));
  }

  /** Returns a loop that reads each subscription's queue from RabbitMQ, in a thread of its own. */
  public ConsumerLoop rabbitLoop(String url, DataSource database, ConsumerLoop.Handler<Connection> handler) {
    Libraries.requireClass("com.rabbitmq.client.Connection", "com.rabbitmq:amqp-client");
    return rabbitLoop(RabbitConnector.ofUrl(url), database, handler);
  }

  /** The same with your own settings for the connection. */
  public ConsumerLoop rabbitLoop(
      RabbitConnector broker, DataSource database, ConsumerLoop.Handler<Connection> handler) {
    return rabbitLoop(broker, JdbcTransaction.on(database), handler);
  }

  /** The same with a framework's transactions. */
  public <T> ConsumerLoop rabbitLoop(
      RabbitConnector broker, ConsumerTransactions<T> transactions, ConsumerLoop.Handler<T> handler) {
    var readers = new ArrayList<ConsumerLoop.Listener>();
    for (Subscription subscription : subscriptions) {
      readers.add(new RabbitQueueReader(broker, subscription));
    }
    return new ConsumerLoop(new Receiver<>(this, table, transactions, handler), readers);
  }

  /** Returns a loop that reads the topics from Kafka, in one thread. The settings also apply to dead letters. */
  public ConsumerLoop kafkaLoop(
      Map<String, ?> settings, DataSource database, ConsumerLoop.Handler<Connection> handler) {
    requireKafka();
    return kafkaLoop(settings, KafkaSettings.share(settings), JdbcTransaction.on(database), handler);
  }

  /** The same with a framework's transactions, and separate settings for the producer of dead letters. */
  public <T> ConsumerLoop kafkaLoop(
      Map<String, ?> consumerSettings,
      Map<String, ?> producerSettings,
      ConsumerTransactions<T> transactions,
      ConsumerLoop.Handler<T> handler) {
    requireKafka();
    ConsumerLoop.Listener reader = KafkaReader.of(group, subscriptions, consumerSettings, producerSettings);
    return new ConsumerLoop(new Receiver<>(this, table, transactions, handler), List.of(reader));
  }

  /** Returns the statement that creates the table. */
  public String schema() {
    return table.schema();
  }

  /**
   * Runs the handler as {@code handle} does, and says what to do with the message. It also reports a redrive.
   *
   * <p>Only an interrupt or a mistake in the program is thrown, such as a missing table or an open transaction. Keep
   * the message then, and also if publishing fails, and ask again later.
   */
  public <T, E extends Exception> MessageAnswer receive(
      ConsumerTransactions<T> transactions, ReceivedMessage message, Handler<T, E> handler) throws E, SQLException {
    Objects.requireNonNull(handler, "handler");
    requireTopic(message.topic);
    var decision = new MessageDecision(integration, group, message);
    if (message.publication != null) {
      return decision.repeatPublication();
    }
    Optional<MessageAnswer> rescue = decision.rescue();
    if (rescue.isPresent()) {
      return rescue.get();
    }
    MessageTry<T> currentTry;
    MessageTry.Ending ending;
    try {
      currentTry = new MessageTry<>(transactions, table, buildClaim(message));
      ending = currentTry.run(handler);
    } catch (UnprocessableException e) {
      return decision.judgeFailure(e, false);
    } catch (SQLException | RuntimeException e) {
      return decision.judgeOwnError(e);
    }
    return switch (ending.state()) {
      case COMMITTED -> decision.acknowledge(MessageAnswer.Reason.DONE, ending.error());
      case DUPLICATE -> decision.acknowledge(MessageAnswer.Reason.DUPLICATE, null);
      case FAILED -> decision.judgeFailure(ending.error(), currentTry.hasLostDatabase(ending.error()));
      case UNDECIDED -> decision.judgeOwnError(ending.error());
    };
  }

  /** The same without a framework. Only the work on the handler's connection is part of the transaction. */
  public <E extends Exception> MessageAnswer receive(
      DataSource database, ReceivedMessage message, Handler<Connection, E> handler) throws E, SQLException {
    return receive(JdbcTransaction.on(database), message, handler);
  }

  /**
   * Claims the event's ID and runs the handler in one new transaction. Any exception rolls back both, also a checked
   * one. If no tries are signed, that exception is thrown as it is.
   */
  public <T, E extends Exception> Outcome handle(
      ConsumerTransactions<T> transactions, Delivery delivery, Handler<T, E> handler) throws E, SQLException {
    Objects.requireNonNull(handler, "handler");
    requireTopic(delivery.topic());
    if (!matches(EVENT_ID, delivery.eventId())) {
      var error = new IllegalArgumentException(UNUSABLE_ID);
      return decideAfterFailure(delivery, error, true);
    }
    var claim = new EventTable.Claim(delivery.eventId(), delivery.source(), group);
    MessageTry.Ending ending = new MessageTry<>(transactions, table, claim).run(handler);
    return switch (ending.state()) {
      case COMMITTED -> finish(delivery, ending.error());
      case DUPLICATE -> count(delivery, new Outcome(Action.DUPLICATE, null, null, Map.of(), null));
      case FAILED -> decideAfterFailure(delivery, ending.error(), false);
      case UNDECIDED -> throw rethrow(ending.error());
    };
  }

  /** The same without a framework. Only the work on the handler's connection is part of the transaction. */
  public <E extends Exception> Outcome handle(DataSource database, Delivery delivery, Handler<Connection, E> handler)
      throws E, SQLException {
    return handle(JdbcTransaction.on(database), delivery, handler);
  }

  /**
   * Deletes the IDs that are older than the longest window of the group's topics, and returns the number of rows. It
   * deletes nothing while a window is unknown.
   */
  public int forget(ConsumerTransactions<?> transactions) throws SQLException {
    Optional<Duration> window = integration.consumerGroups.findLongestWindow(table, group);
    if (window.isEmpty()) {
      return 0;
    }
    try (var transaction = transactions.begin()) {
      int deletedCount = Failover.watch(transaction, connection -> table.deleteOlder(connection, window.get(), group));
      transaction.commit(() -> {});
      return deletedCount;
    }
  }

  /** The same without a framework. */
  public int forget(DataSource database) throws SQLException {
    return forget(JdbcTransaction.on(database));
  }

  private static void requireKafka() {
    Libraries.requireClass("org.apache.kafka.clients.consumer.Consumer", "org.apache.kafka:kafka-clients");
  }

  private void requireTopic(String topic) {
    if (!topics.contains(topic)) {
      throw new IllegalArgumentException("\"" + topic + "\" is not a topic of this consumer");
    }
  }

  private EventTable.Claim buildClaim(ReceivedMessage message) {
    ReceivedMessage.Identity identity = message.readIdentity();
    if (!matches(EVENT_ID, identity.eventId())) {
      throw new UnprocessableException(UNUSABLE_ID);
    }
    return new EventTable.Claim(identity.eventId(), identity.source(), group);
  }

  private Outcome finish(Delivery delivery, Throwable hookError) {
    Outcome outcome = count(delivery, new Outcome(Action.DONE, null, null, Map.of(), hookError));
    if (hookError != null) {
      rethrowUnlessSigned(delivery, hookError);
      LOG.warn("{}: a message is processed, but a hook failed after the commit", delivery.topic(), hookError);
    }
    return outcome;
  }

  private Outcome decideAfterFailure(Delivery delivery, Throwable error, boolean isFinal) {
    Settings.Topic topic = rethrowUnlessSigned(delivery, error);
    Settings.TopicRetry retry = topic.retry();
    int tryNumber = OutcomeHeaders.parseTryNumber(delivery.tryNumber());
    if (isFinal || tryNumber > retry.maxRetries()) {
      var headers = OutcomeHeaders.buildForDeadLetter(topic.name(), group, tryNumber, error);
      return count(delivery, new Outcome(Action.DEAD_LETTER, null, topic.deadLetter(), headers, error));
    }
    Duration delay = Duration.ofMillis(Backoff.pickDelayMs(retry.delaysMs(), retry.jitter(), tryNumber - 1));
    return count(delivery, new Outcome(Action.RETRY, delay, null, OutcomeHeaders.buildForRetry(tryNumber), error));
  }

  /** Returns the topic if it has signed tries. */
  private Settings.Topic rethrowUnlessSigned(Delivery delivery, Throwable error) {
    Settings.Topic topic = integration.findTopic(delivery.topic()).orElse(null);
    if (topic == null || topic.retry() == null) {
      throw rethrow(error);
    }
    return topic;
  }

  private Outcome count(Delivery delivery, Outcome outcome) {
    integration.messageCounts.count(delivery.topic(), group, outcome.action());
    return outcome;
  }

  private static boolean matches(Pattern pattern, String text) {
    return text != null && pattern.matcher(text).matches();
  }

  /** A checked error comes from the handler or the database, and {@code handle} declares both. */
  @SuppressWarnings("unchecked")
  static <E extends Throwable> RuntimeException rethrow(Throwable error) throws E {
    throw (E) error;
  }
}
