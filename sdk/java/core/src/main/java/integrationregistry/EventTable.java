package integrationregistry;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The table of processed events, and all statements on it.
 *
 * <p>Each event gets a second row, whose consumer_group names the group and the source. An ID without any such row
 * was stored without a source, and counts for every source.
 *
 * <p>A group's processes may read different topics, with different windows. So each topic has a reserved row, whose
 * time is that of the oldest ID that it needs. Its consumer_group names the group, the second when the row lapses, and
 * the topic. All SDKs use these rows in the same way.
 */
record EventTable(String name) {
  private static final int MAX_HASHES = 128;
  private static final Map<String, String> HASHES = new ConcurrentHashMap<>();
  static final String DEFAULT_NAME = "processed_events";
  private static final String WINDOW_ID = "deduplication-window";
  /** A process states its windows at least daily. Its rows outlast it for as long as its last IDs are needed. */
  private static final Duration WINDOW_GRACE = Duration.ofDays(2);
  private static final Duration UNKNOWN_WINDOW_LAPSE = Duration.ofDays(30);
  private static final String UNIQUE_VIOLATION = "23505";
  /** PostgreSQL's, and H2's three. */
  private static final Set<String> MISSING_TABLE_STATES = Set.of("42P01", "42S02", "42S03", "42S04");

  /** One worker's claim to an event. Its time tells it from another worker's. */
  record Claim(String eventId, String source, String group, LocalDateTime claimedAt) {
    Claim(String eventId, String source, String group) {
      this(eventId, source, group, LocalDateTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MICROS));
    }

    String ownGroup() {
      return buildSourcePrefix(group) + hash(source);
    }
  }

  EventTable {
    if (!name.matches("[A-Za-z_]\\w*(\\.[A-Za-z_]\\w*)?")) {
      throw new IllegalArgumentException("\"" + name + "\" is not the name of a table");
    }
  }

  String schema() {
    return """
        CREATE TABLE IF NOT EXISTS %s (
          event_id varchar(500) NOT NULL,
          consumer_group varchar(200) NOT NULL,
          processed_at timestamp NOT NULL,
          PRIMARY KEY (event_id, consumer_group)
        )""".formatted(name);
  }

  /** Afterwards, the transaction must be rolled back. */
  boolean exists(Connection connection) throws SQLException {
    try (var select = connection.createStatement()) {
      select.execute("SELECT 1 FROM " + name + " WHERE 1 = 0");
      return true;
    } catch (SQLException e) {
      if (MISSING_TABLE_STATES.contains(String.valueOf(e.getSQLState()))) {
        return false;
      }
      throw e;
    }
  }

  int create(Connection connection) throws SQLException {
    try (var create = connection.createStatement()) {
      return create.executeUpdate(schema());
    }
  }

  /** Returns whether the event is new. If it isn't, the transaction must be rolled back. */
  boolean store(Connection connection, Claim claim) throws SQLException {
    if (!insert(connection, claim.eventId(), claim.ownGroup(), claim.claimedAt())) {
      return false;
    }
    return claimId(connection, claim.eventId(), claim.group(), claim.claimedAt());
  }

  /** Does the same in one round trip. Returns the ID of the transaction if the event is new. */
  OptionalLong storeInPostgres(Connection connection, Claim claim) throws SQLException {
    String sql = buildInsert() + ", (?, ?, ?) ON CONFLICT DO NOTHING RETURNING consumer_group, txid_current()";
    try (var insert = connection.prepareStatement(sql)) {
      String ownGroup = claim.ownGroup();
      bind(insert, 1, claim.eventId(), ownGroup, claim.claimedAt());
      bind(insert, 4, claim.eventId(), claim.group(), claim.claimedAt());
      var transactionIds = new HashMap<String, Long>();
      var newRows = insert.executeQuery();
      while (newRows.next()) {
        transactionIds.put(newRows.getString(1), newRows.getLong(2));
      }
      boolean isNew = transactionIds.containsKey(ownGroup)
          && (transactionIds.containsKey(claim.group()) || hasOtherSource(connection, claim.eventId(), claim.group()));
      return isNew ? OptionalLong.of(transactionIds.get(ownGroup)) : OptionalLong.empty();
    }
  }

  /** Also fails if the effect caught an error, after which PostgreSQL would silently commit nothing. */
  void requireStored(Connection connection, Claim claim) throws SQLException {
    if (!hasRow(connection, "", claim.eventId(), claim.ownGroup())) {
      throw new SQLException("the effect rolled back the transaction that holds the event's ID");
    }
  }

  /** Returns whether this very claim is stored, and not another worker's. */
  boolean holds(Connection connection, Claim claim) throws SQLException {
    return hasRow(connection, " AND processed_at = ?", claim.eventId(), claim.ownGroup(), claim.claimedAt());
  }

  /** Replaces the rows of these topics, and deletes lapsed ones. A topic whose window is zero needs all IDs. */
  int stateWindows(Connection connection, Map<String, Duration> windows, String group) throws SQLException {
    var now = LocalDateTime.now(ZoneOffset.UTC);
    String prefix = buildWindowPrefix(group);
    String deletion = "DELETE FROM " + name + " WHERE event_id = ? AND consumer_group LIKE ?";
    update(connection, deletion + " AND consumer_group < ?", WINDOW_ID, prefix + "%", prefix + formatSecond(now));
    for (String topic : windows.keySet()) {
      Duration window = windows.get(topic);
      var neededSince = LocalDate.EPOCH.atStartOfDay();
      var lapsesAt = now.plus(UNKNOWN_WINDOW_LAPSE);
      if (!window.isZero()) {
        neededSince = now.minus(window);
        lapsesAt = now.plus(window).plus(WINDOW_GRACE);
      }
      update(connection, deletion, WINDOW_ID, prefix + "%:" + hash(topic));
      Savepoint beforeInsert = connection.setSavepoint();
      // Another process may have stated the same in this second.
      if (!insert(connection, WINDOW_ID, prefix + formatSecond(lapsesAt) + ":" + hash(topic), neededSince)) {
        connection.rollback(beforeInsert);
      }
    }
    return windows.size();
  }

  /** Deletes the group's IDs that none of its topics needs. */
  int deleteUnneeded(Connection connection, String group) throws SQLException {
    String sql = """
        DELETE FROM %s
        WHERE processed_at < (SELECT min(processed_at) FROM %<s WHERE event_id = ? AND consumer_group LIKE ?)
          AND (consumer_group = ? OR consumer_group LIKE ?)""".formatted(name);
    return update(connection, sql, WINDOW_ID, buildWindowPrefix(group) + "%", group, buildSourcePrefix(group) + "%");
  }

  boolean hasOnlyOtherGroups(Connection connection, String group) throws SQLException {
    String sql = """
        SELECT EXISTS (SELECT 1 FROM %s WHERE event_id <> ?)
          AND NOT EXISTS (SELECT 1 FROM %<s WHERE consumer_group = ?)""".formatted(name);
    try (var select = connection.prepareStatement(sql)) {
      bind(select, 1, WINDOW_ID, group);
      var answer = select.executeQuery();
      return answer.next() && answer.getBoolean(1);
    }
  }

  private boolean hasRow(Connection connection, String condition, Object... parameters) throws SQLException {
    String sql = "SELECT 1 FROM " + name + " WHERE event_id = ? AND consumer_group = ?" + condition;
    try (var select = connection.prepareStatement(sql)) {
      bind(select, 1, parameters);
      return select.executeQuery().next();
    }
  }

  /** Stores the ID itself, after the source's row. Returns false if it had been stored without a source. */
  private boolean claimId(Connection connection, String eventId, String group, LocalDateTime now) throws SQLException {
    Savepoint beforeInsert = connection.setSavepoint();
    if (insert(connection, eventId, group, now)) {
      return true;
    }
    connection.rollback(beforeInsert);
    return hasOtherSource(connection, eventId, group);
  }

  private boolean hasOtherSource(Connection connection, String eventId, String group) throws SQLException {
    String sql = "SELECT count(*) FROM " + name + " WHERE event_id = ? AND consumer_group LIKE ?";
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

  private static String buildWindowPrefix(String group) {
    return "window:" + hash(group) + ":";
  }

  /** Its fixed width lets the database compare it as text. */
  private static String formatSecond(LocalDateTime moment) {
    return String.format(Locale.ROOT, "%012d", moment.toEpochSecond(ZoneOffset.UTC));
  }

  private static int update(Connection connection, String sql, Object... parameters) throws SQLException {
    try (var statement = connection.prepareStatement(sql)) {
      bind(statement, 1, parameters);
      return statement.executeUpdate();
    }
  }

  private static String hash(String text) {
    if (HASHES.size() > MAX_HASHES) {
      HASHES.clear();
    }
    return HASHES.computeIfAbsent(text, EventTable::computeHash);
  }

  private static String computeHash(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest, 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static void bind(PreparedStatement statement, int firstIndex, Object... parameters) throws SQLException {
    for (int index = 0; index < parameters.length; index++) {
      statement.setObject(firstIndex + index, parameters[index]);
    }
  }

  private String buildInsert() {
    return "INSERT INTO " + name + " (event_id, consumer_group, processed_at) VALUES (?, ?, ?)";
  }

  private boolean insert(Connection connection, String eventId, String group, LocalDateTime now) throws SQLException {
    try (var insert = connection.prepareStatement(buildInsert())) {
      bind(insert, 1, eventId, group, now);
      insert.executeUpdate();
      return true;
    } catch (SQLException e) {
      if (UNIQUE_VIOLATION.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }
}
