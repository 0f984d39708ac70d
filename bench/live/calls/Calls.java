import integrationregistry.OfflineRegistry;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Arrays;
import java.util.function.Supplier;

/** Prints the microseconds of a plain call and of a wrapped one, for each round. */
public class Calls {
  public static void main(String[] arguments) throws Exception {
    String path = arguments[2];
    String url = arguments[1] + path;
    int calls = 1_000;
    var plain = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    var integration = new OfflineRegistry().change("orders", arguments[0]).integration("orders");
    var wrapped = integration.http("api").withClient(plain);
    for (int round = 0; round < Integer.parseInt(arguments[3]); round++) {
      System.out.println("HttpClient " + measureMicroseconds(plain, () -> HttpRequest.newBuilder(URI.create(url)), calls)
          + " " + measureMicroseconds(wrapped, () -> wrapped.request(path), calls));
    }
  }

  static double measureMicroseconds(HttpClient client, Supplier<HttpRequest.Builder> target, int calls)
      throws Exception {
    long before = readProcessorNanos();
    for (int call = 0; call < calls; call++) {
      var request = target.get().header("Content-Type", "application/json").POST(BodyPublishers.ofString("{}")).build();
      if (!client.send(request, BodyHandlers.ofString()).body().equals("{}")) {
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
