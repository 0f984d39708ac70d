package integrationregistry;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.regex.Pattern;

/** Drops a connection whose server can't write, so that its pool opens a new one, which may reach the new primary. */
final class Failover {
  /** Connection, read-only, resources, shutdown and disk. A conflict or a lock says nothing about the server. */
  private static final Pattern SERVER_STATES = Pattern.compile("08|25006|53|57P|58");

  interface Write<R> {
    R run(Connection connection) throws SQLException;
  }

  private Failover() {}

  static <R> R watch(Connection connection, Write<R> write) throws SQLException {
    try {
      return write.run(connection);
    } catch (SQLException e) {
      if (SERVER_STATES.matcher(String.valueOf(e.getSQLState())).lookingAt()) {
        abort(connection, e);
      }
      throw e;
    }
  }

  /** Closing would only return it to the pool, whose checks a read-only server passes. */
  private static void abort(Connection connection, SQLException cause) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      cause.addSuppressed(e);
    }
  }
}
