import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.common.CompositeCustomizer;
import io.github.resilience4j.common.circuitbreaker.configuration.CommonCircuitBreakerConfigurationProperties;
import io.github.resilience4j.common.retry.configuration.CommonRetryConfigurationProperties;
import io.github.resilience4j.retry.Retry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.io.FileSystemResource;
import org.yaml.snakeyaml.Yaml;

/** Makes the calls on its input with the instances in application.yml, and prints each status, or 0 for a failure. */
class Resilience4jCaller {
    static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public static void main(String[] arguments) throws Exception {
        var sources = new YamlPropertySourceLoader().load("file", new FileSystemResource("application.yml"));
        var binder = new Binder(ConfigurationPropertySources.from(sources));
        var retries = binder.bindOrCreate("resilience4j.retry", CommonRetryConfigurationProperties.class);
        var circuits = binder.bindOrCreate("resilience4j.circuitbreaker", CommonCircuitBreakerConfigurationProperties.class);
        var breakers = new HashMap<String, CircuitBreaker>();
        circuits.getInstances().forEach((name, properties) -> breakers.put(name,
            CircuitBreaker.of(name, circuits.createCircuitBreakerConfig(name, properties, new CompositeCustomizer<>(List.of())))));
        List<Map<String, Object>> requests = new Yaml().load(System.in);
        for (var request : requests) {
            var name = (String) request.get("contract");
            Callable<Integer> call = () -> send(request);
            if (breakers.containsKey(name)) {
                call = breakers.get(name).decorateCallable(call);
            }
            if (retries.getInstances().containsKey(name)) {
                var config = retries.createRetryConfig(name, new CompositeCustomizer<>(List.of()));
                call = Retry.decorateCallable(Retry.of(name, config), call);
            }
            Thread.sleep((int) request.get("pause"));
            try {
                System.out.println(call.call());
            } catch (IOException | RuntimeException failure) {
                System.out.println(0);
            }
        }
    }

    /** Throws for 4xx and 5xx, as RestClient and Feign do. */
    static int send(Map<String, Object> request) throws IOException, InterruptedException {
        var builder = HttpRequest.newBuilder(URI.create("" + request.get("endpoint") + request.get("path")))
            .method((String) request.get("method"), BodyPublishers.ofString("x".repeat((int) request.get("size"))));
        ((Map<?, ?>) request.get("headers")).forEach((name, value) -> builder.header((String) name, (String) value));
        int status = CLIENT.send(builder.build(), BodyHandlers.discarding()).statusCode();
        if (status >= 400) {
            throw new IOException("status " + status);
        }
        return status;
    }
}
