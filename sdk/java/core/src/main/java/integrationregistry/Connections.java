package integrationregistry;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Objects;

/** The underlying HttpClient. It is built again when the connect timeout changes, which is fixed per client. */
final class Connections {
  private final HttpClient.Builder builder;
  private HttpClient client;
  private Duration connectTimeout;

  Connections(HttpClient.Builder builder) {
    this.builder = Objects.requireNonNull(builder);
  }

  /** Uses an existing client, with its own connect timeout. */
  Connections(HttpClient client) {
    this.builder = null;
    this.client = Objects.requireNonNull(client);
  }

  synchronized HttpClient client(Duration timeout) {
    if (builder != null && !timeout.equals(connectTimeout)) {
      synchronized (builder) {
        client = builder.connectTimeout(timeout).build();
      }
      connectTimeout = timeout;
    }
    return client;
  }

  synchronized HttpClient current() {
    return client == null ? client(Duration.ofSeconds(1)) : client;
  }
}
