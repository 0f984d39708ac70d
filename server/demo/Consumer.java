import integrationregistry.CircuitOpenException;
import integrationregistry.Integration;
import integrationregistry.LimitReachedException;
import integrationregistry.LiveHttpClient;
import integrationregistry.Registry;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** The demo's consumer for Java: pays for orders through the SDK, and prints what changes. */
public class Consumer {
  public static void main(String[] arguments) throws InterruptedException {
    String contract = arguments[3];
    Integration integration = Registry.builder(arguments[0])
        .token(System.getenv("REGISTRY_TOKEN"))
        .instance(arguments[1])
        .cacheDir(Path.of(arguments[4]))
        .startTimeout(Duration.ofSeconds(10))
        .build()
        .integration(arguments[2]);
    LiveHttpClient payments = integration.http(contract).withBaseUrl(arguments.length > 5 ? arguments[5] : null);
    integration.onChange((previous, now) -> log("uses release " + now.release() + " now: version " + now.revision()));
    log("uses release " + integration.settings().release() + " of " + integration.settings().environment());

    var outcomes = new TreeMap<String, Integer>();
    String breaker = "closed";
    Instant summaryAt = Instant.now().plusSeconds(5);
    while (true) {
      outcomes.merge(pay(payments), 1, Integer::sum);
      String state = integration.breakerState(contract).name().toLowerCase(Locale.ROOT);
      if (!state.equals(breaker)) {
        log("circuit breaker: " + breaker + " \u2192 " + state);
        breaker = state;
      }
      if (Instant.now().isAfter(summaryAt)) {
        var parts = outcomes.keySet().stream().map(outcome -> outcomes.get(outcome) + " \u00d7 " + outcome).toList();
        log(outcomes.values().stream().reduce(0, Integer::sum) + " calls: " + String.join(", ", parts));
        outcomes.clear();
        summaryAt = Instant.now().plusSeconds(5);
      }
      Thread.sleep(ThreadLocalRandom.current().nextLong(250, 750));
    }
  }

  private static String pay(LiveHttpClient payments) throws InterruptedException {
    var order = BodyPublishers.ofString("{\"orderId\": \"ord_" + UUID.randomUUID() + "\", \"amountCents\": 8745}");
    var request = payments.request("payments").header("Content-Type", "application/json").POST(order).build();
    try {
      return String.valueOf(payments.send(request, BodyHandlers.discarding()).statusCode());
    } catch (CircuitOpenException e) {
      return "not sent, circuit open";
    } catch (LimitReachedException e) {
      return "not sent, limit reached";
    } catch (HttpTimeoutException e) {
      return "timed out";
    } catch (IOException e) {
      return "no answer";
    }
  }

  private static void log(String line) {
    System.out.writeBytes((line + "\n").getBytes(StandardCharsets.UTF_8));
  }
}
