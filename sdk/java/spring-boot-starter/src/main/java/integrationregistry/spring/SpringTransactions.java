package integrationregistry.spring;

import integrationregistry.ConsumerTransactions;
import java.sql.Connection;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/**
 * Runs a consumer in the transactions of Spring's manager for JDBC or JPA, so that repositories and methods with
 * {@code @Transactional} join them. Needs spring-jdbc on the class path.
 */
public final class SpringTransactions implements ConsumerTransactions<TransactionStatus> {
  private static final Logger LOG = LoggerFactory.getLogger(SpringTransactions.class);

  private final PlatformTransactionManager manager;
  private final DataSource database;
  private final DefaultTransactionDefinition definition;

  public SpringTransactions(PlatformTransactionManager manager, DataSource database) {
    this(manager, database, TransactionDefinition.withDefaults());
  }

  /** Takes the isolation and the timeout from a definition. Its propagation is ignored. */
  public SpringTransactions(PlatformTransactionManager manager, DataSource database, TransactionDefinition definition) {
    this.manager = manager;
    this.database = database instanceof TransactionAwareDataSourceProxy proxy ? proxy.getTargetDataSource() : database;
    this.definition = new DefaultTransactionDefinition(definition);
    this.definition.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
  }

  @Override
  public Transaction<TransactionStatus> begin() {
    Assert.state(
        !TransactionSynchronizationManager.isActualTransactionActive(),
        "a transaction is already open, so the consumer can't commit its own: remove @Transactional from the listener");
    return new ManagedTransaction(manager.getTransaction(definition));
  }

  private final class ManagedTransaction implements Transaction<TransactionStatus> {
    private final TransactionStatus status;
    private boolean isCommitted;

    ManagedTransaction(TransactionStatus status) {
      this.status = status;
    }

    @Override
    public Connection connection() {
      Assert.state(
          TransactionSynchronizationManager.hasResource(database),
          "the transaction manager doesn't manage this DataSource, so an event's ID would be stored apart");
      Assert.state(
          TransactionSynchronizationManager.isSynchronizationActive(),
          "the transaction manager has synchronization turned off, so a commit can't be confirmed");
      return DataSourceUtils.getConnection(database);
    }

    @Override
    public DataSource dataSource() {
      return database;
    }

    @Override
    public TransactionStatus handlerArgument() {
      return status;
    }

    @Override
    public void commit(Runnable lastCheck) {
      refuseRollbackOnly();
      // As the last one to be registered, this runs after the handler's hooks.
      TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
        @Override
        public void beforeCommit(boolean isReadOnly) {
          refuseRollbackOnly();
          lastCheck.run();
        }

        @Override
        public void afterCompletion(int completion) {
          isCommitted = completion == STATUS_COMMITTED;
        }
      });
      manager.commit(status);
    }

    /** Spring would roll back without an error. */
    private void refuseRollbackOnly() {
      if (status.isRollbackOnly()) {
        throw new UnexpectedRollbackException("the handler returned, but its transaction is marked as rollback-only");
      }
    }

    @Override
    public boolean isCommitted() {
      return isCommitted;
    }

    @Override
    public void close() {
      try {
        if (!status.isCompleted()) {
          manager.rollback(status);
        }
      } catch (RuntimeException e) {
        LOG.warn("The transaction of a message can't be rolled back: {}", e.toString());
      }
    }
  }
}
