package integrationregistry.spring;

import integrationregistry.StreamedCall;
import integrationregistry.internal.AttemptHandle;
import integrationregistry.internal.PrivateFields;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.URI;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;

/** Hands an attempt to Spring's request factory, and ends it on time. In the mode full, it also reads the body. */
record TimedExecution(
    ClientHttpRequestExecution execution, StreamedCall<?> call, boolean isFullMode, Runnable onLaterInterceptor)
    implements ClientHttpRequestExecution {
  /** The method of a lambda is a hidden frame. */
  private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES);

  @Override
  public ClientHttpResponse execute(HttpRequest request, byte[] body) throws IOException {
    if (call.needsHooks()) {
      HookedRequestFactory.insertInto(execution);
    }
    if (!isFullMode) {
      return call.awaitHeaders(() -> begin(request, body));
    }
    try {
      ClientHttpResponse response = call.awaitHeaders(() -> begin(request, body));
      return call.awaitResponse(onHeaders -> {
        try (response) {
          return read(response, request.getMethod().name());
        }
      });
    } catch (RuntimeException e) {
      // Reactor Netty reports a broken body as an unchecked exception.
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  private ClientHttpResponse begin(HttpRequest request, byte[] body) throws IOException {
    AttemptHandle.current().checkRedirectsWith(() -> true); // unless a hook knows better
    ClientHttpResponse response = execution.execute(isFullMode || call.mayResend() ? watch(request) : request, body);
    AttemptHandle.current().closeOnAbort(() -> stopTransfer(response));
    try {
      response.getStatusCode(); // HttpURLConnection only waits for the response here
      AttemptHandle.current().ruleOutRedirectsIf(() -> FollowedRedirects.areRuledOutBy(unwrap(response)));
      return response;
    } catch (IOException | RuntimeException e) {
      response.close();
      throw e;
    }
  }

  /** The JDK's client and Reactor Netty stop when their stream is closed. Closing Spring's response would drain it. */
  private static void stopTransfer(ClientHttpResponse response) throws IOException {
    ClientHttpResponse own = response;
    for (int depth = 0; depth < HookedRequestFactory.MAX_WRAPPERS; depth++) {
      own = unwrap(own);
    }
    if (own.getClass().getSimpleName().matches("(Jdk|Reactor)ClientHttpResponse")) {
      own.getBody().close();
    }
  }

  private static ClientHttpResponse unwrap(ClientHttpResponse response) {
    return PrivateFields.find(response, ClientHttpResponse.class).orElse(response);
  }

  private HttpRequest watch(HttpRequest request) {
    return new HttpRequestWrapper(request) {
      @Override
      public URI getURI() {
        boolean isIntercepted = STACK.walk(frames -> frames
            .takeWhile(frame -> !frame.getClassName().equals(TimedExecution.class.getName()))
            .anyMatch(frame -> frame.getMethodName().equals("intercept")));
        if (isIntercepted) {
          onLaterInterceptor.run();
        }
        return super.getURI();
      }
    };
  }

  private static ClientHttpResponse read(ClientHttpResponse response, String method) throws IOException {
    int status = response.getStatusCode().value();
    HttpHeaders headers = response.getHeaders();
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
    return new PlainResponse(status, headers, new ByteArrayInputStream(body));
  }
}
