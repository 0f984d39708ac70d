package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModeTest {
  private static final String RETRIES = """
      {"contracts": {"api": {"retry":
        {"max_retries": 1, "delays_ms": [1], "retry_on_statuses": [429], "retry_on_network_errors": true}}}}""";
  private static final HttpRequest POST = ForeignRequests.describe("POST", URI.create("http://127.0.0.1/")).build();

  @ParameterizedTest
  @CsvSource({
    ",,SIGNED", ",'',SIGNED", ",' Off ',OFF", ",of,SIGNED", "' SIGNED',of,SIGNED", "off,signed,OFF",
    "signed,OFF,OFF", "of,off,OFF"
  })
  void theOptionWinsUnlessTheVariableIsOff(String option, String variable, Mode expected) {
    RegistryBuilder builder = Registry.builder(null);
    builder.modeVariable = variable;
    assertEquals(expected, (option == null ? builder : builder.mode(option)).mode());
  }

  @Test
  void anUnknownOptionIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> Registry.builder(null).mode("of"));
  }

  @Test
  void offNeedsNoUrlOrTokenAndHasNoEndpoint() {
    LiveHttpClient client = Registry.builder(null).mode("off").token(null).build().integration("orders").http("api");
    var error = assertThrows(NoSettingsException.class, () -> client.uri("payments"));
    assertEquals("orders has no settings: the mode is off", error.getMessage());
  }

  @Test
  void offKeepsTheCredentialsThatTheProgramGives() throws Exception {
    var sent = new ArrayList<Object>();
    createClient("off").withCredentials(() -> "secret").<InputStream>newStreamedCall(POST).send(attempt -> {
      sent.add(attempt.headers().map());
      return createRefusal("0");
    });
    assertEquals(List.of(Map.of("Authorization", List.of("Bearer secret"))), sent);
  }

  @Test
  void aConnectTimeoutEndsWithItsRelease() {
    var connections = new Connections();
    assertEquals(2, connections.client(Duration.ofSeconds(2)).connectTimeout().orElseThrow().toSeconds());
    assertEquals(Optional.empty(), connections.client(Contract.Timeouts.NONE).connectTimeout());
  }

  @ParameterizedTest
  @CsvSource({"0,2", "3600,1"})
  @Timeout(30)
  void aCallWithoutATotalTimeDoesNotWaitAnHourForItsRetry(String retryAfter, int attempts) throws Exception {
    var sent = new ArrayList<HttpRequest>();
    createClient("signed").<InputStream>newStreamedCall(POST).send(attempt -> {
      sent.add(attempt);
      return createRefusal(retryAfter);
    });
    assertEquals(attempts, sent.size());
  }

  @ParameterizedTest
  @CsvSource({"NEVER,2", "NORMAL,1"})
  void aWriteIsNotRepeatedIfTheFailedConnectionMayBeThatOfARedirect(HttpClient.Redirect policy, int attempts) {
    var sent = new ArrayList<HttpRequest>();
    LiveHttpClient client = createClient("signed").withClient(HttpClient.newBuilder().followRedirects(policy).build());
    assertThrows(ConnectException.class, () -> client.<InputStream>newStreamedCall(POST).send(attempt -> {
      sent.add(attempt);
      throw new ConnectException();
    }));
    assertEquals(attempts, sent.size());
  }

  private static LiveHttpClient createClient(String mode) {
    return new OfflineRegistry(mode).change("orders", RETRIES).integration("orders").http("api");
  }

  private static Transport.Reply<InputStream> createRefusal(String retryAfter) {
    var headers = HttpHeaders.of(Map.of("Retry-After", List.of(retryAfter)), (_, _) -> true);
    return new Transport.Reply<>(429, headers, InputStream.nullInputStream());
  }
}
