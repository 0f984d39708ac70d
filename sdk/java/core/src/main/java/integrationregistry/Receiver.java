package integrationregistry;

import integrationregistry.MessageCounts.Obstacle;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The database's side of a loop: runs the handler, after it has made sure once that the table exists. */
final class Receiver<T> {
  private static final Logger LOG = LoggerFactory.getLogger(Receiver.class);

  final LiveConsumer consumer;
  private final EventTable table;
  private final ConsumerTransactions<T> transactions;
  private final ConsumerLoop.Handler<T> handler;
  private volatile boolean hasSeenTable;
  /** When the database first failed to say which groups it has, or null. */
  private Long waitingSince;

  Receiver(LiveConsumer consumer, ConsumerTransactions<T> transactions, ConsumerLoop.Handler<T> handler) {
    this.consumer = consumer;
    table = consumer.table;
    this.transactions = Objects.requireNonNull(transactions, "transactions");
    this.handler = Objects.requireNonNull(handler, "handler");
  }

  MessageAnswer receive(ReceivedMessage message) throws Exception {
    // As a part of the transaction's start, a failure to create the table is judged like any other of the database.
    ConsumerTransactions<T> withTable = () -> {
      createTableOnce();
      return transactions.begin();
    };
    return consumer.receive(withTable, message, transaction -> handler.handle(transaction, message));
  }

  /** If the database can't answer, that is reported as a wait of the topic's messages. */
  boolean hasOnlyOtherGroups(String topic) throws SQLException {
    MessageCounts counts = consumer.integration.messageCounts;
    try (var transaction = transactions.begin()) {
      Connection connection = transaction.connection();
      boolean hasOnlyOthers = table.exists(connection) && table.hasOnlyOtherGroups(connection, consumer.group);
      counts.endWait(topic, consumer.group, waitingSince);
      return hasOnlyOthers;
    } catch (SQLException | RuntimeException e) {
      waitingSince = Objects.requireNonNullElseGet(waitingSince, System::currentTimeMillis);
      Obstacle obstacle = MessageTry.isOutage(e) ? Obstacle.DATABASE : Obstacle.ERROR;
      counts.postpone(topic, consumer.group, obstacle, waitingSince, true);
      throw e;
    }
  }

  void confirmPublication(ReceivedMessage message) {
    new MessageDecision(consumer.integration, consumer.group, message).confirmPublication();
  }

  void forget() throws SQLException {
    consumer.forget(transactions);
  }

  void tryToStateWindows() {
    try {
      consumer.stateWindows(transactions);
    } catch (SQLException | RuntimeException e) {
      LOG.warn("The deduplication windows can't be stored yet: {}", e.toString());
    }
  }

  boolean tryToCreateTable() {
    try {
      createTableOnce();
    } catch (SQLException | RuntimeException e) {
      LOG.warn("The table {} can't be found or created yet: {}", table.name(), e.toString());
    }
    return hasSeenTable;
  }

  /** A table that vanishes later isn't created again, because every old event would then count as new. */
  private void createTableOnce() throws SQLException {
    if (!hasSeenTable && !hasTable()) {
      createTable();
    }
    hasSeenTable = true;
  }

  private void createTable() throws SQLException {
    try (var transaction = transactions.begin()) {
      Failover.watch(transaction, table::create);
      transaction.commit(() -> {});
    } catch (SQLException e) {
      // In spite of IF NOT EXISTS, PostgreSQL refuses the second of two that create a table at once.
      if (!hasTable()) {
        throw e;
      }
    }
  }

  private boolean hasTable() throws SQLException {
    try (var transaction = transactions.begin()) {
      return table.exists(transaction.connection());
    }
  }
}
