package integrationregistry.spring;

import java.util.ArrayList;
import org.springframework.http.HttpHeaders;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.web.reactive.function.BodyInserter;
import org.springframework.web.reactive.function.client.ClientRequest;
import reactor.core.publisher.Mono;

/** Encodes the body of a WebClient's request once, and writes the same bytes in each attempt. */
final class RepeatableBody implements BodyInserter<Object, ClientHttpRequest> {
  private final ClientRequest request;
  private Mono<BufferedRequest> encoding;

  /** {@code encoded} is null unless the body has been encoded already. */
  RepeatableBody(ClientRequest request, BufferedRequest encoded) {
    this.request = request;
    encoding = encoded == null ? null : Mono.just(encoded);
  }

  @Override
  public Mono<Void> insert(ClientHttpRequest attempt, Context context) {
    return encodeOnce(context).flatMap(encoded -> {
      var originalHeaders = Requests.convertHeaders(request.headers());
      // Encoders add headers, such as a content type with the boundary of a form.
      Requests.convertHeaders(encoded.getHeaders()).map().forEach((name, values) -> {
        if (!values.equals(originalHeaders.allValues(name))) {
          attempt.getHeaders().put(name, new ArrayList<>(values));
        }
      });
      byte[] body = encoded.getBody();
      if (body.length == 0) {
        return attempt.setComplete();
      }
      return attempt.writeWith(Mono.fromSupplier(() -> attempt.bufferFactory().wrap(body)));
    });
  }

  private synchronized Mono<BufferedRequest> encodeOnce(Context context) {
    if (encoding == null) {
      var encoded = new BufferedRequest(request.method(), request.url());
      HttpHeaders headers = encoded.getHeaders();
      request.headers().forEach(headers::addAll);
      encoding = request.body().insert(encoded, context).thenReturn(encoded).cache();
    }
    return encoding;
  }
}
