import integrationregistry.OfflineRegistry;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.retry.Retry;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Callable;

/** Prints the microseconds of a call in each round: plain, with Resilience4j, and with the SDK. */
public class Calls {
  public static void main(String[] arguments) throws Exception {
    String path = arguments[2];
    String url = arguments[1] + path;
    int calls = 1_000;
    var plain = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    var integration = new OfflineRegistry().change("orders", arguments[0]).integration("orders");
    var wrapped = integration.http("api").withClient(plain);
    Callable<String> timedCall = () -> post(plain, HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(5)));
    var guardedCall = CircuitBreaker.decorateCallable(CircuitBreaker.ofDefaults("api"), timedCall);
    var usualCall = Retry.decorateCallable(Retry.ofDefaults("api"), guardedCall);
    for (int round = 0; round < Integer.parseInt(arguments[3]); round++) {
      double plainUs = measureMicroseconds(() -> post(plain, HttpRequest.newBuilder(URI.create(url))), calls);
      double usualUs = measureMicroseconds(usualCall, calls);
      double sdkUs = measureMicroseconds(() -> post(wrapped, wrapped.request(path)), calls);
      System.out.println("HttpClient " + plainUs + " " + usualUs + " " + sdkUs);
    }
  }

  static String post(HttpClient client, HttpRequest.Builder target) throws Exception {
    var request = target.header("Content-Type", "application/json").POST(BodyPublishers.ofString("{}")).build();
    return client.send(request, BodyHandlers.ofString()).body();
  }

  static double measureMicroseconds(Callable<String> send, int calls) throws Exception {
    long before = readProcessorNanos();
    for (int call = 0; call < calls; call++) {
      if (!send.call().equals("{}")) {
        throw new IllegalStateException("unexpected response");
      }
    }
    return (readProcessorNanos() - before) / 1e3 / calls;
  }

  /** The time of all Java threads, which excludes the compiler and the garbage collector. */
  static long readProcessorNanos() {
    var threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds()).map(threads::getThreadCpuTime).sum();
  }
}
