import integrationregistry.*;
import integrationregistry.spring.*;
import java.util.List;
import java.util.Map;

/** Prints why each loop is refused. */
public class Loops {
  public static void main(String[] arguments) {
    LiveConsumer consumer = new OfflineRegistry().integration("shop").consumer("billing", new Subscription("orders"));
    for (Class<?> type : List.of(LiveConsumer.class, ConsumerLoop.class, Integration.class)) {
      for (var method : type.getDeclaredMethods()) { // as a framework does with its beans
        method.getGenericParameterTypes();
      }
    }
    var database = new org.h2.jdbcx.JdbcDataSource();
    List<Runnable> loops = List.of(
        () -> consumer.rabbitLoop("amqp://127.0.0.1", database, (connection, message) -> {}),
        () -> consumer.kafkaLoop(Map.of(), database, (connection, message) -> {}),
        () -> new RabbitConsumerBean(consumer, null),
        () -> new KafkaConsumerBean(consumer, null));
    for (Runnable loop : loops) {
      try {
        loop.run();
      } catch (IllegalStateException refusal) {
        System.out.println(refusal.getMessage());
      }
    }
  }
}
