package integrationregistry;

import java.net.http.HttpClient;
import java.net.http.HttpClient.Redirect;
import java.time.Duration;
import java.util.Objects;

/**
 * The underlying HttpClient, which never follows redirects itself. It is built again when the connect timeout changes,
 * which is fixed per client.
 */
final class Connections {
  private final HttpClient.Builder builder;
  private HttpClient client;
  private Duration connectTimeout;
  private Redirect redirectPolicy;

  Connections(HttpClient.Builder builder) {
    this.builder = Objects.requireNonNull(builder);
  }

  /** Uses an existing client, with its own connect timeout. */
  Connections(HttpClient client) {
    this.builder = null;
    use(Objects.requireNonNull(client));
  }

  synchronized HttpClient client(Duration timeout) {
    if (builder != null && !timeout.equals(connectTimeout)) {
      synchronized (builder) {
        use(builder.connectTimeout(timeout).build());
      }
      connectTimeout = timeout;
    }
    return client;
  }

  synchronized HttpClient current() {
    return client == null ? client(Duration.ofSeconds(1)) : client;
  }

  /** Returns the policy that the program's builder or client has. */
  synchronized Redirect redirectPolicy() {
    current();
    return redirectPolicy;
  }

  private void use(HttpClient original) {
    redirectPolicy = original.followRedirects();
    client = redirectPolicy == Redirect.NEVER ? original : copyWithoutRedirects(original);
  }

  private static HttpClient copyWithoutRedirects(HttpClient original) {
    HttpClient.Builder copy = HttpClient.newBuilder()
        .version(original.version())
        .sslContext(original.sslContext())
        .sslParameters(original.sslParameters());
    original.connectTimeout().ifPresent(copy::connectTimeout);
    original.cookieHandler().ifPresent(copy::cookieHandler);
    original.proxy().ifPresent(copy::proxy);
    original.authenticator().ifPresent(copy::authenticator);
    original.executor().ifPresent(copy::executor);
    return copy.build();
  }
}
