package integrationregistry;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A consumer's transaction on a connection of its own, without a framework. */
final class JdbcTransaction implements ConsumerTransactions.Transaction<Connection> {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcTransaction.class);
  private static final String ACTIVE_TRANSACTION = "25001";

  private final DataSource database;
  private final Connection connection;
  private final boolean wasAutoCommit;
  private boolean isCommitted;

  JdbcTransaction(DataSource database) throws SQLException {
    this.database = database;
    connection = database.getConnection();
    try {
      wasAutoCommit = connection.getAutoCommit();
      // JDBC can't say whether a transaction is open, but it forbids this call in one.
      connection.setReadOnly(connection.isReadOnly());
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      connection.close();
      if (ACTIVE_TRANSACTION.equals(e.getSQLState())) {
        throw new IllegalStateException("a transaction is already open, so the consumer can't commit its own", e);
      }
      throw e;
    }
  }

  static ConsumerTransactions<Connection> on(DataSource database) {
    return () -> new JdbcTransaction(database);
  }

  @Override
  public Connection connection() {
    return connection;
  }

  @Override
  public DataSource dataSource() {
    return database;
  }

  @Override
  public Connection handlerArgument() {
    return connection;
  }

  @Override
  public void commit(Runnable lastCheck) throws SQLException {
    lastCheck.run();
    connection.commit();
    isCommitted = true;
  }

  @Override
  public boolean isCommitted() {
    return isCommitted;
  }

  @Override
  public void close() {
    try (connection) {
      if (!isCommitted) {
        connection.rollback();
      }
      connection.setAutoCommit(wasAutoCommit);
    } catch (SQLException e) {
      LOG.warn("The connection of a message can't be reset: {}", e.toString());
    }
  }
}
