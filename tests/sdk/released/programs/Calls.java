import integrationregistry.LiveHttpClient;
import integrationregistry.OfflineRegistry;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

/** Calls SETTINGS: posts a GraphQL query. */
public class Calls {
  public static void main(String[] arguments) throws Exception {
    LiveHttpClient client = new OfflineRegistry().change("shop", arguments[0]).integration("shop").http("usual");
    var request = client.request("graphql").header("Content-Type", "application/json");
    client.send(request.POST(BodyPublishers.ofString("{\"query\": \"{ total }\"}")).build(), BodyHandlers.ofString());
  }
}
