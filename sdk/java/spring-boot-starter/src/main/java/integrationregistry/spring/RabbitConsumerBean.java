package integrationregistry.spring;

import integrationregistry.ConsumerLoop;
import integrationregistry.LiveConsumer;
import integrationregistry.RabbitConnector;
import integrationregistry.internal.Libraries;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.TransactionStatus;

/** Consumes from RabbitMQ, on the connection that Boot makes from {@code spring.rabbitmq.*}. */
public final class RabbitConsumerBean extends ConsumerBean {
  private final LiveConsumer consumer;
  private final ConsumerLoop.Handler<TransactionStatus> handler;

  public RabbitConsumerBean(LiveConsumer consumer, ConsumerLoop.Handler<TransactionStatus> handler) {
    Libraries.requireClass("org.springframework.amqp.rabbit.connection.ConnectionFactory", "Boot's RabbitMQ starter");
    this.consumer = consumer;
    this.handler = handler;
  }

  @Override
  ConsumerLoop buildLoop(ApplicationContext context, SpringTransactions transactions) {
    ConnectionFactory factory = context.getBean(ConnectionFactory.class);
    RabbitConnector connector = session -> {
      // Spring only replaces a lost connection when it is asked for a channel. Closing only returns both to its cache.
      try (var connection = factory.createConnection(); var channel = connection.createChannel(false)) {
        session.run(channel.getConnection());
      }
    };
    return consumer.rabbitLoop(connector, transactions, handler);
  }
}
