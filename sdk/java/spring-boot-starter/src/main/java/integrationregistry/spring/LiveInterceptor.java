package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import integrationregistry.NoSettingsException;
import integrationregistry.Redirects;
import integrationregistry.Transport;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.util.DefaultUriBuilderFactory.EncodingMode;

/**
 * Applies live settings around the request factory that a RestClient or RestTemplate already has, so that its mocks,
 * metrics and connections stay. It must be the last interceptor. Each attempt runs in another thread, because a
 * blocking socket can't be ended on time.
 */
public final class LiveInterceptor implements ClientHttpRequestInterceptor {
  /** The method of a lambda is a hidden frame. */
  private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES);
  private static final ExecutorService SENDERS = Executors.newCachedThreadPool(task -> {
    var thread = new Thread(task, "integration-registry-sender");
    thread.setDaemon(true);
    return thread;
  });

  private final LiveHttpClient client;

  public LiveInterceptor(LiveHttpClient client) {
    this.client = client.withDefaultRedirects(Redirects.SAME_ORIGIN);
  }

  /** Adds this interceptor, and makes the current endpoint the base URL. */
  public RestClient.Builder addTo(RestClient.Builder builder) {
    return builder.uriBuilderFactory(new LiveUris(client, EncodingMode.TEMPLATE_AND_VALUES)).requestInterceptor(this);
  }

  /** Adds this interceptor, and makes the current endpoint the base URL. */
  public RestTemplate addTo(RestTemplate template) {
    template.setUriTemplateHandler(new LiveUris(client, EncodingMode.URI_COMPONENT));
    template.getInterceptors().add(this);
    return template;
  }

  @Override
  public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
      throws IOException {
    Transport<BufferedResponse> transport = (attempt, onHeaders) -> runInBackground(() -> {
      byte[] attemptBody = Requests.keepsBody(attempt, request.getMethod()) ? body : new byte[0];
      try (ClientHttpResponse response = execution.execute(new AttemptRequest(request, attempt), attemptBody)) {
        return read(response, attempt.method(), onHeaders);
      } catch (RuntimeException e) {
        // Reactor Netty reports a broken body as an unchecked exception.
        if (e.getCause() instanceof IOException failure) {
          throw failure;
        }
        throw e;
      }
    });
    try {
      URI uri = Requests.resolve(client, request.getURI());
      return await(client.sendThrough(transport, Requests.build(request.getMethod(), uri, request.getHeaders()))).body();
    } catch (NoSettingsException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static Transport.Reply<BufferedResponse> read(ClientHttpResponse response, String method, Runnable onHeaders)
      throws IOException {
    int status = response.getStatusCode().value();
    HttpHeaders headers = response.getHeaders();
    onHeaders.run();
    byte[] body = new byte[0];
    // HttpURLConnection throws when asked for the empty body of an error.
    if (headers.getContentLength() != 0) {
      body = response.getBody().readAllBytes();
    }
    // It also returns a body that was cut short as if it were whole.
    boolean hasBody = !method.equals("HEAD") && status != 204 && status != 304;
    boolean isUrlConnection = response.getClass().getSimpleName().equals("SimpleClientHttpResponse");
    if (isUrlConnection && hasBody && body.length < headers.getContentLength()) {
      throw new EOFException("the response ended after " + body.length + " bytes");
    }
    var copy = new BufferedResponse(status, headers, new ByteArrayInputStream(body));
    return new Transport.Reply<>(status, Requests.convertHeaders(headers), copy);
  }

  /** Cancelling the result interrupts the work. */
  private static <T> CompletableFuture<T> runInBackground(Callable<T> work) {
    var outcome = new CompletableFuture<T>();
    Future<?> task = SENDERS.submit(() -> {
      try {
        outcome.complete(work.call());
      } catch (Exception | Error e) { // a mock throws AssertionError
        outcome.completeExceptionally(e);
      }
    });
    outcome.whenComplete((reply, error) -> task.cancel(outcome.isCancelled()));
    return outcome;
  }

  private static <T> T await(CompletableFuture<T> call) throws IOException {
    try {
      return call.get();
    } catch (InterruptedException e) {
      call.cancel(true);
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the request was interrupted");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      if (e.getCause() instanceof Error failure) {
        throw failure;
      }
      throw new IOException(e.getCause());
    }
  }

  /** Spring 6 runs later interceptors only for the first attempt, so a retry would lack their headers. */
  private static void refuseLaterInterceptor() {
    boolean isIntercepted = STACK.walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("intercept")));
    if (isIntercepted) {
      throw new IllegalStateException("LiveInterceptor must be the last interceptor; the request was not sent");
    }
  }

  private static final class AttemptRequest extends HttpRequestWrapper {
    private final java.net.http.HttpRequest attempt;
    private final HttpHeaders headers;

    AttemptRequest(HttpRequest original, java.net.http.HttpRequest attempt) {
      super(original);
      this.attempt = attempt;
      headers = Requests.restoreHeaders(attempt, original.getMethod(), original.getURI(), original.getHeaders());
    }

    @Override
    public HttpMethod getMethod() {
      return HttpMethod.valueOf(attempt.method());
    }

    @Override
    public URI getURI() {
      refuseLaterInterceptor();
      return attempt.uri();
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }
  }
}
