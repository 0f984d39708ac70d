import integrationregistry.LimitReachedException;
import integrationregistry.Registry;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Instance URL TOKEN: makes one call for each line of its input, and prints the status or the error. */
public class Instance {
  public static void main(String[] arguments) throws Exception {
    var output = System.out;
    System.setOut(System.err); // for the log
    try (var registry = Registry.builder(arguments[0]).token(arguments[1]).startTimeout(Duration.ofMinutes(1)).build()) {
      var integration = registry.integration("orders-to-payments");
      var input = new BufferedReader(new InputStreamReader(System.in));
      output.println("ready");
      while (input.readLine() != null) {
        var client = integration.http("payments-api");
        try {
          output.println(client.send(client.request("payments").build(), BodyHandlers.discarding()).statusCode());
        } catch (LimitReachedException e) {
          output.println(e.getMessage());
        }
      }
    }
  }
}
