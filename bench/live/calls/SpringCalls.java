import integrationregistry.OfflineRegistry;
import integrationregistry.spring.LiveFilter;
import integrationregistry.spring.LiveInterceptor;
import java.util.ArrayList;
import java.util.List;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

/** Prints the microseconds of a call, by client and round: plain, full, signed. */
public class SpringCalls {
  private static final int CALLS = 150;

  public static void main(String[] arguments) throws Exception {
    String url = arguments[1] + arguments[2];
    var rest = RestClient.builder().requestFactory(new HttpComponentsClientHttpRequestFactory()).build();
    var web = WebClient.builder().clientConnector(new JdkClientHttpConnector()).build();
    var restClients = new ArrayList<>(List.of(rest));
    var webClients = new ArrayList<>(List.of(web));
    for (String mode : List.of("full", "signed")) {
      var live = new OfflineRegistry(mode).change("orders", arguments[0]).integration("orders").http("api");
      restClients.add(new LiveInterceptor(live).wrap(rest));
      webClients.add(new LiveFilter(live).wrap(web));
    }
    for (int round = 0; round < Integer.parseInt(arguments[3]); round++) {
      var lines = new StringBuilder("RestClient on Apache");
      for (RestClient client : restClients) {
        lines.append(" ").append(Calls.measureMicroseconds(
            () -> client.post().uri(url).body("{}").retrieve().body(String.class), CALLS));
      }
      lines.append("\nWebClient");
      for (WebClient client : webClients) {
        lines.append(" ").append(Calls.measureMicroseconds(
            () -> client.post().uri(url).bodyValue("{}").retrieve().bodyToMono(String.class).block(), CALLS));
      }
      System.out.println(lines);
    }
  }
}
