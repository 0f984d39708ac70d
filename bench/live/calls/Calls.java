import integrationregistry.OfflineRegistry;
import java.lang.management.ManagementFactory;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.PushPromiseHandler;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/** Prints the microseconds of a bare call and of a wrapped one, for each round. */
public class Calls {
  public static void main(String[] arguments) throws Exception {
    String path = arguments[2];
    String url = arguments[1] + path;
    boolean isInMemory = arguments[3].equals("memory");
    int calls = isInMemory ? 20_000 : 1_000;
    var bare = isInMemory ? new InMemory() : HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    var integration = new OfflineRegistry().change("orders", arguments[0]).integration("orders");
    var wrapped = integration.http("api").withClient(bare);
    for (int round = 0; round < Integer.parseInt(arguments[4]); round++) {
      System.out.println(measureMicroseconds(bare, () -> HttpRequest.newBuilder(URI.create(url)), calls)
          + " " + measureMicroseconds(wrapped, () -> wrapped.request(path), calls));
    }
  }

  static double measureMicroseconds(HttpClient client, Supplier<HttpRequest.Builder> target, int calls)
      throws Exception {
    long before = readProcessorNanos();
    for (int call = 0; call < calls; call++) {
      var request = target.get().header("Content-Type", "application/json").POST(BodyPublishers.ofString("{}")).build();
      if (!client.send(request, BodyHandlers.ofString()).body().equals("{}")) {
        throw new IllegalStateException("unexpected response");
      }
    }
    return (readProcessorNanos() - before) / 1e3 / calls;
  }

  /** The time of all Java threads, which excludes the compiler and the garbage collector. */
  static long readProcessorNanos() {
    var threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds()).map(threads::getThreadCpuTime).sum();
  }

  record Response<T>(HttpRequest request, T body) implements HttpResponse<T>, ResponseInfo, Flow.Subscription {
    static final HttpHeaders HEADERS = HttpHeaders.of(Map.of(), (name, value) -> true);

    public int statusCode() { return 200; }
    public HttpHeaders headers() { return HEADERS; }
    public URI uri() { return request.uri(); }
    public HttpClient.Version version() { return HttpClient.Version.HTTP_1_1; }
    public Optional<HttpResponse<T>> previousResponse() { return Optional.empty(); }
    public Optional<SSLSession> sslSession() { return Optional.empty(); }
    public void request(long items) {}
    public void cancel() {}
  }

  static class InMemory extends HttpClient {
    public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler) {
      var head = new Response<>(request, null);
      BodySubscriber<T> body = handler.apply(head);
      body.onSubscribe(head);
      body.onNext(List.of(ByteBuffer.wrap(new byte[] {'{', '}'})));
      body.onComplete();
      return new Response<>(request, body.getBody().toCompletableFuture().join());
    }

    public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> handler) {
      return CompletableFuture.completedFuture(send(request, handler));
    }

    public <T> CompletableFuture<HttpResponse<T>> sendAsync(
        HttpRequest request, BodyHandler<T> handler, PushPromiseHandler<T> pushes) {
      return sendAsync(request, handler);
    }

    public Optional<CookieHandler> cookieHandler() { return Optional.empty(); }
    public Optional<Duration> connectTimeout() { return Optional.empty(); }
    public Redirect followRedirects() { return Redirect.NEVER; }
    public Optional<ProxySelector> proxy() { return Optional.empty(); }
    public SSLContext sslContext() { return null; }
    public SSLParameters sslParameters() { return null; }
    public Optional<Authenticator> authenticator() { return Optional.empty(); }
    public Version version() { return Version.HTTP_1_1; }
    public Optional<Executor> executor() { return Optional.empty(); }
  }
}
