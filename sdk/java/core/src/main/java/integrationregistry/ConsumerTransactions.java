package integrationregistry;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Opens a framework's transactions for a {@link LiveConsumer}. The starter has one for Spring.
 *
 * @param <T> what the handler gets
 */
@FunctionalInterface
public interface ConsumerTransactions<T> {
  /** Opens the outermost transaction. If one is open, it throws IllegalStateException and leaves that one as it is. */
  Transaction<T> begin() throws SQLException;

  interface Transaction<T> extends AutoCloseable {
    Connection connection();

    /** Returns where the connection comes from, or null. After a failover, a HikariCP pool is then renewed at once. */
    default DataSource dataSource() {
      return null;
    }

    T handlerArgument();

    /** Runs the framework's hooks, then the check, and commits. It throws if the transaction is rolled back instead. */
    void commit(Runnable lastCheck) throws SQLException;

    /** Returns true once the database has committed, even if a hook has failed afterwards. */
    boolean isCommitted();

    /** Rolls back whatever wasn't committed. It never throws, because that would hide the message's outcome. */
    @Override
    void close();
  }
}
