import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.common.CompositeCustomizer;
import io.github.resilience4j.common.circuitbreaker.configuration.CommonCircuitBreakerConfigurationProperties;
import io.github.resilience4j.common.retry.configuration.CommonRetryConfigurationProperties;
import io.github.resilience4j.core.functions.Either;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.io.FileSystemResource;

/** Reads files as Spring Boot does, and prints a line for each: attempts, calls until the breaker opens, its state after slow successes, waits. */
class Resilience4j {
    static final int DRAWS = 2_000, MOST_CALLS = 1_000;

    public static void main(String[] arguments) throws Exception {
        for (var file : arguments) {
            System.out.println(describe(Path.of(file)));
        }
    }

    static String describe(Path file) throws Exception {
        var sources = new MutablePropertySources();
        new YamlPropertySourceLoader().load("file", new FileSystemResource(file)).forEach(sources::addLast);
        var binder = new Binder(ConfigurationPropertySources.from(sources));
        var retries = binder.bind("resilience4j.retry", CommonRetryConfigurationProperties.class).get();
        var name = "payments-api";
        var repeatable = retries.getInstances().get(name + "_repeatable");
        var retry = retries.createRetryConfig(repeatable, new CompositeCustomizer<>(List.of()), name);
        var breakers = binder.bind("resilience4j.circuitbreaker", CommonCircuitBreakerConfigurationProperties.class).get();
        var config = breakers.createCircuitBreakerConfig(
            name, breakers.getInstances().get(name), new CompositeCustomizer<>(List.of()));
        var breaker = CircuitBreaker.of(name, config);
        var slowBreaker = CircuitBreaker.of(name, config);
        for (var call = 0; call < MOST_CALLS; call++) {
            slowBreaker.onSuccess(61, TimeUnit.SECONDS);
        }
        var state = slowBreaker.getState();
        var calls = 0;
        while (breaker.getState() == CircuitBreaker.State.CLOSED && calls < MOST_CALLS) {
            calls++;
            breaker.onError(1, TimeUnit.MILLISECONDS, new RuntimeException("down"));
        }
        var line = new StringBuilder("%d %d %s".formatted(retry.getMaxAttempts(), calls, state));
        for (var attempt = 1; attempt < retry.getMaxAttempts(); attempt++) {
            var number = attempt;
            var waits = LongStream.range(0, DRAWS)
                .map(draw -> retry.getIntervalBiFunction().apply(number, Either.left(new RuntimeException("down"))))
                .summaryStatistics();
            line.append(" %d-%d".formatted(waits.getMin(), waits.getMax()));
        }
        return line.toString();
    }
}
