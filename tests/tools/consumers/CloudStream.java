import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** Two groups of Spring Cloud Stream. Only billing has a dead-letter queue, and its messages only name the exchange. */
@EnableAutoConfiguration
public class CloudStream {
    static Path mode;

    @Bean
    Consumer<String> bill() {
        return order -> {
            System.out.println("received " + order);
            if (!awaitMode().equals("repaired") && order.startsWith("A")) {
                throw new IllegalStateException("No price for order " + order);
            }
            System.out.println("billed " + order);
        };
    }

    @Bean
    Consumer<String> ship() {
        return order -> System.out.println("shipped " + order);
    }

    static String awaitMode() {
        try {
            while (Files.readString(mode).equals("hung")) {
                Thread.sleep(100);
            }
            return Files.readString(mode);
        } catch (Exception error) {
            throw new RuntimeException(error);
        }
    }

    public static void main(String[] arguments) throws Exception {
        String name = arguments[1];
        mode = Path.of(arguments[2], "mode");
        String bindings = "--spring.cloud.stream.bindings.";
        var context = SpringApplication.run(
                CloudStream.class,
                "--spring.rabbitmq.addresses=" + arguments[0].replace("/%2F", ""),
                "--logging.level.org.springframework.integration=off",
                "--spring.main.web-application-type=none",
                "--spring.cloud.function.definition=bill;ship",
                bindings + "bill-in-0.destination=" + name,
                bindings + "bill-in-0.group=billing",
                bindings + "bill-in-0.consumer.concurrency=2",
                bindings + "bill-in-0.consumer.back-off-initial-interval=100",
                bindings + "ship-in-0.destination=" + name,
                bindings + "ship-in-0.group=shipping",
                "--spring.cloud.stream.rabbit.bindings.bill-in-0.consumer.auto-bind-dlq=true");
        var producer = context.getBean(RabbitTemplate.class);
        for (int number = 1; number <= 2000; number++) {
            producer.convertAndSend(name, "order.placed", (number <= 3 ? "A-" : "L-") + number);
            Thread.sleep(300);
        }
    }
}
