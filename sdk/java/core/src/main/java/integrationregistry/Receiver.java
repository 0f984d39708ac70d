package integrationregistry;

import java.sql.SQLException;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The database's side of a loop: runs the handler, after it has made sure once that the table exists. */
final class Receiver<T> {
  private static final Logger LOG = LoggerFactory.getLogger(Receiver.class);

  private final LiveConsumer consumer;
  private final EventTable table;
  private final ConsumerTransactions<T> transactions;
  private final ConsumerLoop.Handler<T> handler;
  private volatile boolean hasSeenTable;

  Receiver(
      LiveConsumer consumer, EventTable table, ConsumerTransactions<T> transactions, ConsumerLoop.Handler<T> handler) {
    this.consumer = consumer;
    this.table = table;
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

  void forget() throws SQLException {
    consumer.forget(transactions);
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
