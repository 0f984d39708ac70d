package integrationregistry;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles each event once. Its ID is inserted before the effect, in the same transaction, so a second worker with the
 * same event waits for the first one.
 */
public final class ProcessedEvents {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessedEvents.class);

  public enum Result { DONE, DUPLICATE }

  /** The work for an event. It must use this connection, and neither commit nor roll back. */
  @FunctionalInterface
  public interface Effect {
    void run(Connection connection) throws SQLException;
  }

  private final DataSource database;
  private final EventTable table;

  public ProcessedEvents(DataSource database) {
    this(database, EventTable.DEFAULT_NAME);
  }

  public ProcessedEvents(DataSource database, String table) {
    this.database = database;
    this.table = new EventTable(table);
  }

  /** Returns the statement that creates the table. */
  public String schema() {
    return table.schema();
  }

  /** Runs the effect unless the group has processed the event. Acknowledge the message after either result. */
  public Result processOnce(String eventId, String group, Effect effect) throws SQLException {
    return processOnce(eventId, null, group, effect);
  }

  /** The same with the event's CloudEvents source, or null: the same ID from another source is another event. */
  public Result processOnce(String eventId, String source, String group, Effect effect) throws SQLException {
    if (eventId == null || eventId.isEmpty() || group == null || group.isEmpty()) {
      throw new IllegalArgumentException("an event needs an ID, and a consumer needs a group");
    }
    var claim = new EventTable.Claim(eventId, source, group);
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection)) {
      if (!table.store(connection, claim)) {
        return Result.DUPLICATE;
      }
      effect.run(connection);
      table.requireStored(connection, claim);
      transaction.commit();
      return Result.DONE;
    }
  }

  /**
   * Deletes the group's IDs that are older than the window, and returns the number of rows. Use the longest window of
   * all topics that the group reads.
   */
  public int forget(Duration window, String group) throws SQLException {
    if (group == null || group.isEmpty()) {
      throw new IllegalArgumentException("the name of the group is empty");
    }
    return deleteOlder(window, group);
  }

  /** Does the same for every group, and logs a warning if the table holds several. */
  public int forget(Duration window) throws SQLException {
    return deleteOlder(window, null);
  }

  private int deleteOlder(Duration window, String group) throws SQLException {
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection)) {
      if (group == null && table.hasSeveralGroups(connection)) {
        LOG.warn("{} holds several consumer groups, and forget deletes the IDs of all: name the group", table.name());
      }
      int deletedCount = table.deleteOlder(connection, window, group);
      transaction.commit();
      return deletedCount;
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
