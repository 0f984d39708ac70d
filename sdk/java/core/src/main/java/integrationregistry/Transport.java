package integrationregistry;

import integrationregistry.internal.GraphqlOutcome;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends the attempts of one call through another HTTP client, such as Spring's. It holds the request's body itself. */
@FunctionalInterface
public interface Transport<T> {
  /** A response that has begun. The content is whatever the transport's caller needs. */
  record Reply<T>(int status, HttpHeaders headers, T content) {}

  /**
   * Starts an attempt with this method, URI and headers, and runs {@code onHeaders} when the response begins. A network
   * error must arrive as an IOException. The result is cancelled when the attempt's time is over.
   */
  CompletableFuture<Reply<T>> send(HttpRequest attempt, Runnable onHeaders);

  /** A transport that follows redirects by itself must say whether it may have done so in the last attempt. */
  default boolean mayBeRedirected() {
    return false;
  }

  /** What the body of the last attempt's answer says, given the codes of a caller's mistakes. */
  default GraphqlOutcome judgeGraphql(List<String> callerErrorCodes) {
    return GraphqlOutcome.SUCCESS;
  }
}
