package integrationregistry.spring;

import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.stream.Collectors;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferFactory;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.reactive.AbstractClientHttpRequest;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A request of a WebClient that is written to memory. */
final class BufferedRequest extends AbstractClientHttpRequest {
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final HttpHeaders sentHeaders = new HttpHeaders();
  private final HttpMethod method;
  private final URI uri;

  BufferedRequest(HttpMethod method, URI uri) {
    this.method = method;
    this.uri = uri;
  }

  HttpRequest build() {
    return Requests.build(method, uri, sentHeaders, body.toByteArray());
  }

  @Override
  public HttpMethod getMethod() {
    return method;
  }

  @Override
  public URI getURI() {
    return uri;
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> T getNativeRequest() {
    return (T) build();
  }

  @Override
  public DataBufferFactory bufferFactory() {
    return DefaultDataBufferFactory.sharedInstance;
  }

  @Override
  public Mono<Void> writeWith(Publisher<? extends DataBuffer> buffers) {
    return doCommit(() -> Flux.from(buffers).doOnNext(buffer -> Buffers.drain(body, buffer)).then());
  }

  @Override
  public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> parts) {
    return writeWith(Flux.from(parts).concatMap(part -> part));
  }

  @Override
  public Mono<Void> setComplete() {
    return doCommit();
  }

  @Override
  protected void applyHeaders() {
    getHeaders().forEach(sentHeaders::addAll);
  }

  @Override
  protected void applyCookies() {
    if (!getCookies().isEmpty()) {
      var cookies = getCookies().values().stream().flatMap(List::stream).map(Object::toString);
      sentHeaders.add(HttpHeaders.COOKIE, cookies.collect(Collectors.joining("; ")));
    }
  }

  byte[] getBody() {
    return body.toByteArray();
  }
}
