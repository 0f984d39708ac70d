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

/**
 * Runs a group's handlers with the deduplication and the tries of their topics. Only its loops sleep,
 * acknowledge, publish and forget by themselves. Threads can share it.
 */
public final class LiveConsumer {
  private static final Pattern GROUP = Pattern.compile("\\P{C}{1,200}");
  private static final Pattern TOPIC = Pattern.compile("\\P{C}{1,300}");
  private static final Pattern EVENT_ID = Pattern.compile("[^\\x00\\p{Cs}]{1,500}");

  /** The work for an event. It must stay in the consumer's transaction, and not commit it. */
  @FunctionalInterface
  public interface Handler<T, E extends Exception> {
    void handle(T transaction) throws E, SQLException;
  }

  final Integration integration;
  final String group;
  final EventTable table;
  private final List<Subscription> subscriptions;
  private final List<String> topics;
  private final boolean isNewGroup;

  LiveConsumer(
      Integration integration, String group, List<Subscription> subscriptions, String tableName, boolean isNewGroup) {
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
    this.isNewGroup = isNewGroup;
    table = new EventTable(tableName);
    topics.forEach(topic -> integration.consumerGroups.add(table, group, integration, topic));
  }

  /** Returns a copy whose loop for Kafka also starts without offsets, when the table only has other groups' IDs. */
  public LiveConsumer asNewGroup() {
    return new LiveConsumer(integration, group, subscriptions, table.name(), true);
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
    return new ConsumerLoop(new Receiver<>(this, transactions, handler), readers);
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
    ConsumerLoop.Listener reader = KafkaReader.of(group, isNewGroup, subscriptions, consumerSettings, producerSettings);
    return new ConsumerLoop(new Receiver<>(this, transactions, handler), List.of(reader));
  }

  /** Returns the statement that creates the table. */
  public String schema() {
    return table.schema();
  }

  /**
   * Claims the event's ID and runs the handler in one new transaction, and says what to do with the message. Any
   * exception rolls back both, also a checked one. It also reports a redrive.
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
    Optional<MessageAnswer> answerWithoutTry = decision.skip().or(decision::rescue);
    if (answerWithoutTry.isPresent()) {
      return answerWithoutTry.get();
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
      case FAILED -> currentTry.shouldTryLater(ending.error())
          ? decision.tryLater(ending.error())
          : decision.judgeFailure(ending.error(), currentTry.hasLostDatabase(ending.error()));
      case UNDECIDED -> decision.judgeOwnError(ending.error());
    };
  }

  /** The same without a framework. Only the work on the handler's connection is part of the transaction. */
  public <E extends Exception> MessageAnswer receive(
      DataSource database, ReceivedMessage message, Handler<Connection, E> handler) throws E, SQLException {
    return receive(JdbcTransaction.on(database), message, handler);
  }

  /**
   * Deletes the IDs that are older than the longest window of the group's topics, and returns the number of rows. The
   * topics of the group's other processes count too. It deletes nothing while a window is unknown.
   */
  public int forget(ConsumerTransactions<?> transactions) throws SQLException {
    stateWindows(transactions);
    try (var transaction = transactions.begin()) {
      int deletedCount = Failover.watch(transaction, connection -> table.deleteUnneeded(connection, group));
      transaction.commit(() -> {});
      return deletedCount;
    }
  }

  /** The same without a framework. */
  public int forget(DataSource database) throws SQLException {
    return forget(JdbcTransaction.on(database));
  }

  void stateWindows(ConsumerTransactions<?> transactions) throws SQLException {
    Map<String, Duration> windows = integration.consumerGroups.listWindows(table, group);
    try (var transaction = transactions.begin()) {
      Failover.watch(transaction, connection -> table.stateWindows(connection, windows, group));
      transaction.commit(() -> {});
    }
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
    message.identity = MessageIds.read(message);
    if (!matches(EVENT_ID, message.identity.eventId())) {
      throw new UnprocessableException("an event needs an ID of 1 to 500 characters, without NUL");
    }
    String source = chooseText(message.source, chooseText(message.identity.source(), message.topic));
    return new EventTable.Claim(message.identity.eventId(), source, group);
  }

  private static String chooseText(String preferred, String fallback) {
    return preferred == null || preferred.isEmpty() ? fallback : preferred;
  }

  private static boolean matches(Pattern pattern, String text) {
    return text != null && pattern.matcher(text).matches();
  }
}
