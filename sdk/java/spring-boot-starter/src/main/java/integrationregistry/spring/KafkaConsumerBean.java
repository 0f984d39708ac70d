package integrationregistry.spring;

import integrationregistry.ConsumerLoop;
import integrationregistry.LiveConsumer;
import integrationregistry.internal.Libraries;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.transaction.TransactionStatus;

/** Consumes from Kafka, with the settings that Boot makes from {@code spring.kafka.*}. */
public final class KafkaConsumerBean extends ConsumerBean {
  private final LiveConsumer consumer;
  private final ConsumerLoop.Handler<TransactionStatus> handler;

  public KafkaConsumerBean(LiveConsumer consumer, ConsumerLoop.Handler<TransactionStatus> handler) {
    Libraries.requireClass("org.springframework.kafka.core.ConsumerFactory", "org.springframework.kafka:spring-kafka");
    this.consumer = consumer;
    this.handler = handler;
  }

  @Override
  ConsumerLoop buildLoop(ApplicationContext context, SpringTransactions transactions) {
    // Boot 3 and 4 have their KafkaProperties in different packages, but both make these factories.
    ConsumerFactory<?, ?> consumers = context.getBean(ConsumerFactory.class);
    ProducerFactory<?, ?> producers = context.getBean(ProducerFactory.class);
    Map<String, Object> settings = new HashMap<>(consumers.getConfigurationProperties());
    if (!hasOwnIsolation(context)) {
      settings.remove("isolation.level"); // Boot fills in read_uncommitted, which would process aborted events
    }
    return consumer.kafkaLoop(settings, producers.getConfigurationProperties(), transactions, handler);
  }

  private static boolean hasOwnIsolation(ApplicationContext context) {
    Binder binder = Binder.get(context.getEnvironment());
    return Stream.of("consumer.isolation-level", "consumer.properties.isolation.level")
        .anyMatch(name -> binder.bind("spring.kafka." + name, String.class).isBound());
  }
}
