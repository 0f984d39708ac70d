package integrationregistry;

import java.io.IOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.PushPromiseHandler;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * An HttpClient that follows the settings of a contract. The {@code with} methods return copies, which share the
 * contract's circuit breaker and rate limits. All callers of a contract share the client, so closing it does nothing.
 */
public final class LiveHttpClient extends HttpClient {
  private final Integration integration;
  private final Gate gate;
  private final Connections connections;
  private final Credentials credentials;
  private final String baseUrl;
  private final Redirects redirects;

  LiveHttpClient(
      Integration integration,
      Gate gate,
      Connections connections,
      Credentials credentials,
      String baseUrl,
      Redirects redirects) {
    this.integration = integration;
    this.gate = gate;
    this.connections = connections;
    this.credentials = credentials;
    this.baseUrl = baseUrl;
    this.redirects = redirects;
  }

  /** Sends through an existing client, with its own connect timeout. One that follows redirects is copied. */
  public LiveHttpClient withClient(HttpClient client) {
    return new LiveHttpClient(integration, gate, new Connections(client), credentials, baseUrl, redirects);
  }

  /** Sends a bearer token to the endpoint's origin. The supplier is called at first, and when it is refused. */
  public LiveHttpClient withCredentials(Supplier<String> token) {
    var ownCredentials = new Credentials(Token.of(new TokenPause(token)));
    return new LiveHttpClient(integration, gate, connections, ownCredentials, baseUrl, redirects);
  }

  /** Replaces the endpoint in the settings. */
  public LiveHttpClient withBaseUrl(String url) {
    return new LiveHttpClient(integration, gate, connections, credentials, url, redirects);
  }

  /** Chooses what happens with redirects. It takes precedence over the policy of an existing client. */
  public LiveHttpClient withRedirects(Redirects mode) {
    return new LiveHttpClient(integration, gate, connections, credentials, baseUrl, Objects.requireNonNull(mode));
  }

  public Mode mode() {
    return integration.mode();
  }

  /** Returns whether there is nothing to add to a call: the mode is off, and the program has set no option or endpoint. */
  public boolean isIdle() {
    return sendsDirectly() && !hasEndpoint();
  }

  /** Returns whether there is a base URL or a current endpoint for {@link #uri}. */
  public boolean hasEndpoint() {
    Contract contract = findContract();
    return baseUrl != null || (contract != null && contract.endpoint() != null);
  }

  /** Returns whether the contract is for GraphQL, so that an adapter must show each request's body. */
  public boolean readsGraphql() {
    Contract contract = findContract();
    return contract != null && contract.readsGraphql() && mode() != Mode.OFF;
  }

  private Contract findContract() {
    return integration.hasSettings() ? integration.settings().contracts().get(gate.contract) : null;
  }

  private boolean sendsDirectly() {
    return mode() == Mode.OFF && credentials == null && redirects == null;
  }

  /** Starts a request for a path below the current endpoint. */
  public HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(uri(path));
  }

  /** Returns the URI of a path below the current endpoint. Without an endpoint, a failed call is counted. */
  public URI uri(String path) {
    String base = baseUrl != null ? baseUrl : requireEndpoint();
    gate.ownUrl.noteRelativeCall();
    if (path.isEmpty()) {
      return URI.create(base);
    }
    return URI.create(base + (base.endsWith("/") ? "" : "/") + (path.startsWith("/") ? path.substring(1) : path));
  }

  private String requireEndpoint() {
    try {
      String endpoint = integration.settings().contract(gate.contract).endpoint();
      if (endpoint == null) {
        throw new NoSettingsException(gate.contract + " has no endpoint; add one to the design record or set a base URL");
      }
      return endpoint;
    } catch (NoSettingsException e) {
      if (mode() != Mode.OFF) {
        gate.selectCounts().countEndedCall(CallCounts.Ending.FAILURE, false, 0);
      }
      throw e;
    }
  }

  @Override
  public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    if (sendsDirectly()) {
      return connections.current().send(request, handler);
    }
    Call<T> call = newCall(request);
    try {
      while (!call.isDone()) {
        call.await();
        if (call.admit()) {
          try {
            call.onResponse(call.sendAttempt(handler));
          } catch (IOException e) {
            call.onError(e);
          }
        }
      }
      return call.result();
    } catch (InterruptedException e) {
      call.progress.markCancelled();
      throw e;
    } finally {
      call.close();
    }
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> handler) {
    return sendAsync(request, handler, null);
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, BodyHandler<T> handler, PushPromiseHandler<T> pushes) {
    if (sendsDirectly()) {
      return connections.current().sendAsync(request, handler, pushes);
    }
    return new AsyncCall<T>(newCall(request), call -> call.sendAttempt(handler, pushes)).start();
  }

  /** Makes a call whose attempts another client sends. That client keeps its own connections and connect timeout. */
  public <T extends AutoCloseable> StreamedCall<T> newStreamedCall(HttpRequest request) {
    return new StreamedCall<T>(newCall(request));
  }

  Duration findTotal(HttpRequest request) {
    Contract contract = integration.settingsFor(gate.contract).contract(gate.contract);
    Optional<Contract.Operation> byPath = OperationMatcher.select(contract, request, baseUrl);
    return GraphqlRequests.refine(contract, request, byPath).map(contract::with).orElse(contract).timeouts().total();
  }

  private <T> Call<T> newCall(HttpRequest request) {
    Settings settings = integration.settingsFor(gate.contract);
    if (baseUrl != null) {
      gate.ownUrl.noteOwnBase();
    }
    URI target = ForeignRequests.hasStandIn(request) ? OwnUrl.HIDDEN : request.uri();
    gate.ownUrl.noteCall(target, settings.contract(gate.contract).endpoint());
    return new Call<>(request, settings, gate, connections, credentials, baseUrl, redirects);
  }

  @Override
  public Optional<CookieHandler> cookieHandler() {
    return connections.current().cookieHandler();
  }

  @Override
  public Optional<Duration> connectTimeout() {
    return connections.current().connectTimeout();
  }

  @Override
  public Redirect followRedirects() {
    if (redirects == null) {
      return connections.current().followRedirects();
    }
    return redirects == Redirects.RETURN ? Redirect.NEVER : Redirect.NORMAL;
  }

  @Override
  public Optional<ProxySelector> proxy() {
    return connections.current().proxy();
  }

  @Override
  public SSLContext sslContext() {
    // Feign's Http2Client reads this to build a plain copy of the client, and then sends through the copy.
    boolean isCopiedByFeign = StackWalker.getInstance()
        .walk(frames -> frames.limit(2).anyMatch(frame -> frame.getClassName().startsWith("feign.http2client.")));
    if (isCopiedByFeign && mode() != Mode.OFF) {
      throw new IllegalStateException("Feign's Http2Client would bypass the live settings; use LiveFeignCapability");
    }
    return connections.current().sslContext();
  }

  @Override
  public SSLParameters sslParameters() {
    return connections.current().sslParameters();
  }

  @Override
  public Optional<Authenticator> authenticator() {
    return connections.current().authenticator();
  }

  @Override
  public Version version() {
    return connections.current().version();
  }

  @Override
  public Optional<Executor> executor() {
    return connections.current().executor();
  }
}
