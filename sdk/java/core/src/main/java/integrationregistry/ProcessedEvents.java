package integrationregistry;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HexFormat;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles each event once. Its ID is inserted before the effect, in the same transaction, so a second worker with the
 * same event waits for the first one.
 *
 * <p>An event with a source gets a second row, whose consumer_group names the group and the source. An ID without any
 * such row was stored without a source, and counts for every source. All SDKs use these rows in the same way.
 */
public final class ProcessedEvents {
  private static final String UNIQUE_VIOLATION = "23505";
  private static final String ANY_SOURCE_ROW = "source:" + "_".repeat(32) + ":" + "_".repeat(32);
  private static final Logger LOG = LoggerFactory.getLogger(ProcessedEvents.class);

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
    return processOnce(eventId, null, group, effect);
  }

  /** The same with the event's CloudEvents source, or null: the same ID from another source is another event. */
  public Result processOnce(String eventId, String source, String group, Effect effect) throws SQLException {
    if (eventId == null || eventId.isEmpty() || group == null || group.isEmpty()) {
      throw new IllegalArgumentException("an event needs an ID, and a consumer needs a group");
    }
    boolean hasSource = source != null && !source.isEmpty();
    String ownGroup = hasSource ? buildSourcePrefix(group) + hash(source) : group;
    LocalDateTime now = LocalDateTime.now(ZoneOffset.UTC);
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection)) {
      if (!insert(connection, eventId, ownGroup, now)) {
        return Result.DUPLICATE;
      }
      if (hasSource && !claimId(connection, eventId, group, now)) {
        return Result.DUPLICATE;
      }
      effect.run(connection);
      requireStored(connection, eventId, ownGroup);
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
    return deleteOlder(window, " AND (consumer_group = ? OR consumer_group LIKE ?)", group,
        buildSourcePrefix(group) + "%");
  }

  /** Does the same for every group, and logs a warning if the table holds several. */
  public int forget(Duration window) throws SQLException {
    return deleteOlder(window, "");
  }

  private int deleteOlder(Duration window, String groupCondition, String... groups) throws SQLException {
    String sql = "DELETE FROM " + table + " WHERE processed_at < ?" + groupCondition;
    try (Connection connection = database.getConnection();
        var transaction = new Transaction(connection);
        var delete = connection.prepareStatement(sql)) {
      if (groups.length == 0) {
        warnOfSeveralGroups(connection);
      }
      delete.setObject(1, LocalDateTime.now(ZoneOffset.UTC).minus(window));
      for (int index = 0; index < groups.length; index++) {
        delete.setString(index + 2, groups[index]);
      }
      int deletedCount = delete.executeUpdate();
      transaction.commit();
      return deletedCount;
    }
  }

  private void warnOfSeveralGroups(Connection connection) throws SQLException {
    String sql = "SELECT DISTINCT consumer_group FROM " + table + " WHERE consumer_group NOT LIKE ?";
    try (var select = connection.prepareStatement(sql)) {
      select.setString(1, ANY_SOURCE_ROW);
      var groups = select.executeQuery();
      if (groups.next() && groups.next()) {
        LOG.warn("{} holds several consumer groups, and forget deletes the IDs of all: name the group", table);
      }
    }
  }

  /** Stores the ID itself, after the source's row. Returns false if it had been stored without a source. */
  private boolean claimId(Connection connection, String eventId, String group, LocalDateTime now) throws SQLException {
    Savepoint beforeInsert = connection.setSavepoint();
    if (insert(connection, eventId, group, now)) {
      return true;
    }
    connection.rollback(beforeInsert);
    String sql = "SELECT count(*) FROM " + table + " WHERE event_id = ? AND consumer_group LIKE ?";
    try (var select = connection.prepareStatement(sql)) {
      select.setString(1, eventId);
      select.setString(2, buildSourcePrefix(group) + "%");
      var sources = select.executeQuery();
      return sources.next() && sources.getInt(1) > 1;
    }
  }

  private static String buildSourcePrefix(String group) {
    return "source:" + hash(group) + ":";
  }

  private static String hash(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest, 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private boolean insert(Connection connection, String eventId, String group, LocalDateTime now) throws SQLException {
    String sql = "INSERT INTO " + table + " (event_id, consumer_group, processed_at) VALUES (?, ?, ?)";
    try (var insert = connection.prepareStatement(sql)) {
      insert.setString(1, eventId);
      insert.setString(2, group);
      insert.setObject(3, now);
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
