package integrationregistry;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import javax.sql.DataSource;

/**
 * Handles each event once. Its ID is inserted before the effect, in the same transaction, so a second worker with the
 * same event waits for the first one.
 */
public final class ProcessedEvents {
  private static final String UNIQUE_VIOLATION = "23505";

  public enum Result { DONE, DUPLICATE }

  /** The work for an event. It must use this connection, and neither commit nor roll back. */
  @FunctionalInterface
  public interface Effect {
    void run(Connection connection) throws SQLException;
  }

  private final DataSource database;
  private final String table;

  public ProcessedEvents(DataSource database) {
    this(database, "processed_events");
  }

  public ProcessedEvents(DataSource database, String table) {
    if (!table.matches("[A-Za-z_]\\w*(\\.[A-Za-z_]\\w*)?")) {
      throw new IllegalArgumentException("\"" + table + "\" is not the name of a table");
    }
    this.database = database;
    this.table = table;
  }

  /** Returns the statement that creates the table. */
  public String schema() {
    return """
        CREATE TABLE IF NOT EXISTS %s (
          event_id varchar(500) NOT NULL,
          consumer_group varchar(200) NOT NULL,
          processed_at timestamp NOT NULL,
          PRIMARY KEY (event_id, consumer_group)
        )""".formatted(table);
  }

  /** Runs the effect unless the group has processed the event. Acknowledge the message after either result. */
  public Result processOnce(String eventId, String group, Effect effect) throws SQLException {
    if (eventId == null || eventId.isEmpty() || group == null || group.isEmpty()) {
      throw new IllegalArgumentException("an event needs an ID, and a consumer needs a group");
    }
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection)) {
      if (!insert(connection, eventId, group)) {
        return Result.DUPLICATE;
      }
      effect.run(connection);
      requireStored(connection, eventId, group);
      transaction.commit();
      return Result.DONE;
    }
  }

  /** Deletes IDs that are older than the window, and returns their number. */
  public int forget(Duration window) throws SQLException {
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection);
        var delete = connection.prepareStatement("DELETE FROM " + table + " WHERE processed_at < ?")) {
      delete.setObject(1, LocalDateTime.now(ZoneOffset.UTC).minus(window));
      int deleted = delete.executeUpdate();
      transaction.commit();
      return deleted;
    }
  }

  private boolean insert(Connection connection, String eventId, String group) throws SQLException {
    String sql = "INSERT INTO " + table + " (event_id, consumer_group, processed_at) VALUES (?, ?, ?)";
    try (var insert = connection.prepareStatement(sql)) {
      insert.setString(1, eventId);
      insert.setString(2, group);
      insert.setObject(3, LocalDateTime.now(ZoneOffset.UTC));
      insert.executeUpdate();
      return true;
    } catch (SQLException e) {
      if (UNIQUE_VIOLATION.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }

  /** Also fails if the effect caught an error, after which PostgreSQL would silently commit nothing. */
  private void requireStored(Connection connection, String eventId, String group) throws SQLException {
    String sql = "SELECT 1 FROM " + table + " WHERE event_id = ? AND consumer_group = ?";
    try (var select = connection.prepareStatement(sql)) {
      select.setString(1, eventId);
      select.setString(2, group);
      if (!select.executeQuery().next()) {
        throw new SQLException("the effect rolled back the transaction that holds the event's ID");
      }
    }
  }

  /** Rolls back whatever wasn't committed. */
  private static final class Transaction implements AutoCloseable {
    private final Connection connection;
    private final boolean wasAutoCommit;

    Transaction(Connection connection) throws SQLException {
      this.connection = connection;
      wasAutoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
    }

    void commit() throws SQLException {
      connection.commit();
    }

    @Override
    public void close() throws SQLException {
      connection.rollback();
      connection.setAutoCommit(wasAutoCommit);
    }
  }
}
