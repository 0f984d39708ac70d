import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import integrationregistry.OfflineRegistry;
import integrationregistry.Transport;
import java.io.File;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

/** Prints the read timeout in seconds and the number of attempts for each call in contracts.json. */
public class Operations {
  public static void main(String[] arguments) throws Exception {
    for (JsonNode contract : new ObjectMapper().readTree(new File("contracts.json"))) {
      var registry = new OfflineRegistry("signed").change("orders", contract.get("settings").toString());
      var client = registry.integration("orders").http("api").withBaseUrl(contract.get("base_url").asText());
      for (JsonNode call : contract.get("calls")) {
        var attempts = new ArrayList<HttpRequest>();
        Transport<String> failing = (attempt, onHeaders) -> {
          attempts.add(attempt);
          return CompletableFuture.completedFuture(new Transport.Reply<>(500, attempt.headers(), ""));
        };
        var request = HttpRequest.newBuilder(URI.create(call.get(1).asText()))
            .method(call.get(0).asText(), HttpRequest.BodyPublishers.noBody());
        client.sendThrough(failing, request.build()).get();
        System.out.println(attempts.get(0).timeout().orElseThrow().toSeconds() + " " + attempts.size());
      }
    }
  }
}
