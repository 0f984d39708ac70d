package integrationregistry;

import com.zaxxer.hikari.HikariDataSource;
import integrationregistry.ConsumerTransactions.Transaction;
import integrationregistry.internal.Libraries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/** Drops a connection whose server can't write, so that its pool opens a new one, which may reach the new primary. */
final class Failover {
  private static final String READ_ONLY = "25006";
  /** Connection, read-only, resources, shutdown and disk. A conflict or a lock says nothing about the server. */
  private static final Pattern SERVER_STATES = Pattern.compile("08|25006|53|57P|58");

  interface Write<R> {
    R run(Connection connection) throws SQLException;
  }

  private Failover() {}

  static <R> R watch(Transaction<?> transaction, Write<R> write) throws SQLException {
    Connection connection = transaction.connection();
    try {
      return write.run(connection);
    } catch (SQLException e) {
      try {
        if (SERVER_STATES.matcher(String.valueOf(e.getSQLState())).lookingAt()) {
          connection.abort(Runnable::run); // closing would only return it to the pool
        }
        if (READ_ONLY.equals(e.getSQLState())) {
          renewPool(transaction.dataSource());
        }
      } catch (SQLException | RuntimeException failure) {
        e.addSuppressed(failure);
      }
      throw e;
    }
  }

  /** The pool's other connections pass its checks, and would each cost a wait. Those in use are left to finish. */
  private static void renewPool(DataSource database) throws SQLException {
    if (database != null
        && Libraries.hasClass("com.zaxxer.hikari.HikariDataSource")
        && database.isWrapperFor(HikariDataSource.class)) {
      database.unwrap(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
    }
  }
}
