package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a provider receives in each attempt. It answers the first with the status in the path, or hangs up for 0. */
class RetriedRequestTest {
  private static final String SETTINGS = """
      {"tracing": {"headers": ["traceparent"]}, "contracts": {"api": {
        "endpoint": "http://127.0.0.1:%d", "timeouts": {"connect_ms": 20000, "read_ms": 20000},
        "retry": {"max_retries": 1, "retry_on_statuses": [500], "retry_on_network_errors": true, "delays_ms": [0]},
        "errors": [{"status": "401", "action": "refresh_credentials_and_retry_once"}]}}}""";

  private final List<Integer> bodyHashes = new CopyOnWriteArrayList<>();
  private final List<String> traceparents = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private LiveHttpClient client;

  @BeforeEach
  void startProvider() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::answer);
    server.start();
    var registry = new OfflineRegistry().change("orders", SETTINGS.formatted(server.getAddress().getPort()));
    client = registry.integration("orders").http("api").withCredentials(() -> "token").withRedirects(Redirects.FOLLOW);
  }

  @AfterEach
  void stopProvider() {
    server.stop(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    bodyHashes.add(Arrays.hashCode(exchange.getRequestBody().readAllBytes()));
    traceparents.addAll(exchange.getRequestHeaders().get("traceparent"));
    int status = bodyHashes.size() > 1 ? 200 : Integer.parseInt(exchange.getRequestURI().getPath().substring(1));
    if (status != 0) {
      exchange.getResponseHeaders().add("Location", "/200");
      exchange.sendResponseHeaders(status, -1);
    }
    exchange.close();
  }

  private int put(int firstStatus, BodyPublisher body) throws Exception {
    bodyHashes.clear();
    return client.send(client.request("/" + firstStatus).PUT(body).build(), BodyHandlers.discarding()).statusCode();
  }

  private static BodyPublisher readOnce(byte[] bytes) {
    var stream = new ByteArrayInputStream(bytes);
    return BodyPublishers.ofInputStream(() -> stream);
  }

  @Test
  void aBodyThatCanBeReadOnceArrivesWholeInEachAttempt() throws Exception {
    byte[] bytes = new byte[50_000];
    new Random(1).nextBytes(bytes);
    for (int status : new int[] {500, 401, 307, 0}) {
      var chunks = List.of(bytes).iterator();
      for (BodyPublisher body : List.of(
          readOnce(bytes),
          BodyPublishers.fromPublisher(readOnce(bytes), bytes.length),
          BodyPublishers.concat(BodyPublishers.noBody(), readOnce(bytes)),
          BodyPublishers.ofByteArrays(() -> chunks))) {
        assertEquals(200, put(status, body));
        assertEquals(Collections.nCopies(2, Arrays.hashCode(bytes)), bodyHashes);
      }
    }
  }

  @Test
  void aBodyThatIsTooLargeToKeepIsOnlySentAgainFromAFile(@TempDir Path folder) throws Exception {
    byte[] bytes = new byte[33 << 20];
    assertEquals(500, put(500, readOnce(bytes)));
    assertEquals(401, put(401, readOnce(bytes)));
    assertThrows(RedirectException.class, () -> put(307, readOnce(bytes)));
    assertEquals(200, put(500, BodyPublishers.ofFile(Files.write(folder.resolve("upload"), bytes))));
    assertEquals(Collections.nCopies(2, Arrays.hashCode(bytes)), bodyHashes);
  }

  @Test
  void eachAttemptHasOnlyTheTraceparentOfTheActiveSpan() throws Exception {
    String trace = "ab".repeat(16);
    String span = "cd".repeat(8);
    var scope = Span.wrap(SpanContext.create(trace, span, TraceFlags.getSampled(), TraceState.getDefault())).makeCurrent();
    try (scope) {
      put(500, BodyPublishers.noBody());
    }
    assertEquals(Collections.nCopies(2, "00-" + trace + "-" + span + "-01"), traceparents);
  }
}
