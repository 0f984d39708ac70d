import com.fasterxml.jackson.databind.ObjectMapper;
import feign.Param;
import feign.Request;
import feign.RequestLine;
import integrationregistry.LiveFeignClient;
import integrationregistry.LiveHttpClient;
import integrationregistry.OfflineRegistry;
import integrationregistry.spring.LiveRequestFactory;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.web.client.RestClient;

/** Calls SETTINGS [as-0.3.0]: prints what each call returns, or every class that catches its error. */
public class Calls {
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static String settings;
  private static boolean ignoresFeignOptions;
  private static int number;

  interface Api {
    @RequestLine("POST /{path}")
    String post(@Param("path") String path, String body);
  }

  interface Call {
    String send(LiveHttpClient client, String path) throws Exception;
  }

  public static void main(String[] arguments) {
    settings = arguments[0];
    ignoresFeignOptions = List.of(arguments).contains("as-0.3.0");
    var calls = new TreeMap<String, Call>();
    calls.put("JDK", (client, path) -> send(client, client.request(path).POST(BodyPublishers.ofString("abc"))));
    calls.put("Feign", buildFeignCall(new Request.Options()));
    calls.put("RestClient", (client, path) -> RestClient.builder().requestFactory(new LiveRequestFactory(client))
        .build().post().uri("/" + path).body("abc").retrieve().body(String.class));
    calls.forEach(Calls::tryCommonCases);
    printOutcome("Feign: own timeout", "once", "slow", buildFeignCall(new Request.Options(MINUTE, SHORT, true)));
    printOutcome("Feign: no redirects", "once", "moved", buildFeignCall(new Request.Options(MINUTE, MINUTE, false)));
    printOutcome("JDK: own timeout", "once", "slow", (client, path) -> send(client, client.request(path).timeout(SHORT)));
    var stream = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream("abc".getBytes()));
    printOutcome("JDK: upload of a stream", "usual", "flaky", (client, path) -> send(client, client.request(path).PUT(stream)));
  }

  private static void tryCommonCases(String library, Call call) {
    for (String path : List.of("payments", "flaky", "failing", "missing", "moved", "dropped", "cut")) {
      printOutcome(library + ": " + path, "usual", path, call);
    }
    printOutcome(library + ": slow, signed timeout", "hasty", "slow", call);
    for (String contract : List.of("open", "limited", "waiting", "unreachable", "unknown")) {
      Call twice = (client, path) -> call.send(client, path) + call.send(client, path);
      printOutcome(library + ": the contract is " + contract, contract, "payments", twice);
    }
  }

  private static String send(LiveHttpClient client, HttpRequest.Builder request) throws Exception {
    var response = client.send(request.build(), BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  private static Call buildFeignCall(Request.Options options) {
    return (client, path) -> {
      var builder = LiveFeignClient.builder(client).options(options);
      if (ignoresFeignOptions) {
        // This program is compiled with an SDK that lacks the method.
        var ignoringOptions = LiveFeignClient.class.getMethod("ignoringOptions");
        builder.client((LiveFeignClient) ignoringOptions.invoke(new LiveFeignClient(client)));
      }
      return builder.target(Api.class, LiveFeignClient.ENDPOINT).post(path, "abc");
    };
  }

  private static void printOutcome(String name, String contract, String path, Call call) {
    Map<String, Object> outcome;
    number++;
    try {
      LiveHttpClient client = new OfflineRegistry().change("shop", settings).integration("shop").http(contract);
      outcome = Map.of("case", name, "returns", call.send(client, number + "/" + path));
    } catch (Exception e) {
      var classes = new ArrayList<String>();
      for (Class<?> kind = e.getClass(); kind != null; kind = kind.getSuperclass()) {
        classes.add(kind.getName());
      }
      outcome = Map.of("case", name, "raises", classes);
    }
    System.out.println(new ObjectMapper().valueToTree(outcome).toString());
  }
}
