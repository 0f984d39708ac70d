package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;

class OpenBodiesTest {
  @Test
  void aTotalOnlyFailsTheBodyThatIsRead() throws Exception {
    var provider = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    provider.createContext("/", exchange -> {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().flush();
    });
    provider.start();
    String settings = "{\"contracts\": {\"api\": {\"timeouts\": {\"total_ms\": 2000}}}}";
    Integration integration = new OfflineRegistry().change("orders", settings).integration("orders");
    LiveHttpClient client = integration.http("api").withBaseUrl("http://127.0.0.1:" + provider.getAddress().getPort());
    try {
      client.send(client.request("unread").build(), BodyHandlers.ofInputStream());
      var response = client.send(client.request("read").build(), BodyHandlers.ofInputStream());
      assertThrows(IOException.class, response.body()::read);
    } finally {
      provider.stop(0);
    }
    JsonNode report = Field.JSON.valueToTree(integration.gate("api").servedCounts.report(true));
    assertEquals(1, report.get("failures").asInt());
    assertEquals(1, report.get("timeouts").asInt());
    assertEquals(1, countSuccesses(report));
    assertEquals(new Integration.Counters(2, 0, 0, 0, 0), integration.counters("api"));
  }

  @Test
  void atMostAThousandUnreadBodiesWaitForTheSecondReport() {
    Integration integration = new OfflineRegistry().integration("orders");
    Gate gate = integration.gate("api");
    for (int call = 0; call < 1_500; call++) {
      var progress = new CallProgress(integration.settingsFor("api").contract("api"), gate, Long.MAX_VALUE);
      progress.handOver(progress.createBody(false));
    }
    assertEquals(500, countSuccesses(Field.JSON.valueToTree(gate.unservedCounts.report(false))));
    assertEquals(1_500, countSuccesses(Field.JSON.valueToTree(gate.unservedCounts.report(false))));
  }

  private static int countSuccesses(JsonNode report) {
    int successes = 0;
    for (JsonNode bucket : report.at("/whole_calls/successes")) {
      successes += bucket.asInt();
    }
    return successes;
  }
}
