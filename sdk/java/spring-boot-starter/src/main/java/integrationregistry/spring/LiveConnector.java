package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import integrationregistry.Mode;
import integrationregistry.Redirects;
import java.net.HttpCookie;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ResponseCookie;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpResponse;
import org.springframework.http.client.reactive.ClientHttpResponseDecorator;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Sends the requests of a WebClient through a {@link LiveHttpClient}, as {@link LiveRequestFactory} does for the other
 * clients. In the mode full, bodies are kept in memory, because a request's publisher may not repeat its content.
 */
public final class LiveConnector implements ClientHttpConnector {
  private final LiveHttpClient client;

  public LiveConnector(LiveHttpClient client) {
    SpringVersions.requireStatusCodes(getClass());
    this.client = client.withDefaultRedirects(Redirects.SAME_ORIGIN);
  }

  @Override
  public Mono<ClientHttpResponse> connect(
      HttpMethod method, URI uri, Function<? super ClientHttpRequest, Mono<Void>> writeRequest) {
    return Mono.defer(() -> {
      if (client.mode() != Mode.FULL && !client.readsGraphql()) {
        return stream(method, Requests.resolve(client, uri), writeRequest);
      }
      var request = new BufferedRequest(method, Requests.resolve(client, uri));
      return writeRequest.apply(request).then(Mono.defer(() -> send(request)));
    });
  }

  private Mono<ClientHttpResponse> send(BufferedRequest request) {
    if (client.mode() == Mode.FULL) {
      return Mono.fromFuture(client.sendAsync(request.build(), BodyHandlers.ofByteArray()))
          .map(response -> new Response(response, Buffers.wrap(response.body())));
    }
    return Mono.fromFuture(client.sendAsync(request.build(), BodyHandlers.ofPublisher()))
        .map(response -> new Response(response, Buffers.stream(response.body())));
  }

  /** Spring's connector doesn't tell the JDK's client that a body was cancelled. */
  private Mono<ClientHttpResponse> stream(
      HttpMethod method, URI uri, Function<? super ClientHttpRequest, Mono<Void>> writeRequest) {
    var closeSignal = new CompletableFuture<Void>();
    var connector = new JdkClientHttpConnector(client.withCloseSignal(closeSignal));
    return connector.connect(method, uri, writeRequest).map(response -> new ClientHttpResponseDecorator(response) {
      @Override
      public Flux<DataBuffer> getBody() {
        return super.getBody().doOnCancel(() -> closeSignal.complete(null));
      }
    });
  }

  private record Response(HttpResponse<?> response, Flux<DataBuffer> body) implements ClientHttpResponse {
    @Override
    public HttpStatusCode getStatusCode() {
      return HttpStatusCode.valueOf(response.statusCode());
    }

    @Override
    public HttpHeaders getHeaders() {
      return Requests.copyHeaders(response);
    }

    @Override
    public MultiValueMap<String, ResponseCookie> getCookies() {
      var cookies = new LinkedMultiValueMap<String, ResponseCookie>();
      for (String header : response.headers().allValues(HttpHeaders.SET_COOKIE)) {
        HttpCookie.parse(header).forEach(cookie -> cookies.add(cookie.getName(), convertCookie(cookie)));
      }
      return cookies;
    }

    @Override
    public Flux<DataBuffer> getBody() {
      return body;
    }

    private static ResponseCookie convertCookie(HttpCookie cookie) {
      return ResponseCookie.fromClientResponse(cookie.getName(), cookie.getValue())
          .domain(cookie.getDomain())
          .path(cookie.getPath())
          .maxAge(cookie.getMaxAge())
          .secure(cookie.getSecure())
          .httpOnly(cookie.isHttpOnly())
          .build();
    }
  }
}
