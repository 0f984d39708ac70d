package integrationregistry.spring;

import integrationregistry.Duplicates;
import integrationregistry.ForeignRequests;
import integrationregistry.LiveHttpClient;
import integrationregistry.Mode;
import integrationregistry.NoSettingsException;
import integrationregistry.Redirects;
import integrationregistry.Transport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.TimeoutException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.web.reactive.function.BodyInserters;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientRequestException;
import org.springframework.web.util.DefaultUriBuilderFactory.EncodingMode;
import reactor.core.publisher.Mono;

/**
 * Applies live settings around the connector that a WebClient already has, so that its mocks, metrics and connections
 * stay. In the mode full, bodies are kept in memory, so that a call can be repeated.
 */
public final class LiveFilter implements ExchangeFilterFunction {
  private final LiveHttpClient client;

  public LiveFilter(LiveHttpClient client) {
    if (!client.isIdle()) {
      SpringVersions.requireStatusCodes(getClass());
    }
    this.client = client.withDefaultRedirects(Redirects.SAME_ORIGIN);
  }

  /** Returns a copy of the client with this contract's settings, in front of its load balancer. Its base URL stays. */
  public WebClient wrap(WebClient own) {
    if (client.isIdle()) {
      return own;
    }
    return own.mutate().filters(filters -> {
      filters.removeIf(LiveFilter.class::isInstance);
      filters.add(Chains.findBalancer(filters), this);
    }).build();
  }

  /** Adds this filter to the builder itself. In the mode full, it makes the current endpoint the base URL. */
  public WebClient.Builder addTo(WebClient.Builder builder) {
    if (client.isIdle()) {
      return builder;
    }
    if (client.mode() == Mode.FULL) {
      builder.uriBuilderFactory(new LiveUris(client, EncodingMode.TEMPLATE_AND_VALUES));
    }
    return builder.filters(filters -> Chains.checkEnd(filters, LiveFilter.class)).filter(this);
  }

  @Override
  public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
    if (client.isIdle()) {
      return next.exchange(request);
    }
    if (!client.readsGraphql()) {
      return send(request, null, next);
    }
    return GraphqlBodies.encode(request, next)
        .flatMap(encoded -> send(request, encoded, next))
        .switchIfEmpty(send(request, null, next));
  }

  /** {@code encoded} is null unless the SDK is to read the body. */
  private Mono<ClientResponse> send(ClientRequest request, BufferedRequest encoded, ExchangeFunction next) {
    if (client.mode() != Mode.FULL) {
      return Mono.deferContextual(context -> new StreamedExchange(client, request, encoded).send(next, context));
    }
    Mono<HttpResponse<ClientResponse>> call = Mono.deferContextual(context -> {
      URI uri = Requests.resolve(client, request.url());
      ClientRequest repeatable = ClientRequest.from(request).url(uri).body(new RepeatableBody(request, encoded)).build();
      var transport = new ConnectorTransport<>(repeatable, next, context, client.readsGraphql(), LiveFilter::read);
      byte[] body = encoded == null ? null : encoded.getBody();
      HttpRequest description = Requests.describe(request.method(), uri, request.headers(), body);
      return Mono.fromFuture(client.sendThrough(transport, description));
    });
    return call.map(reply -> markOutcome(reply.body(), reply)).onErrorMap(
        error -> error instanceof IOException || error instanceof NoSettingsException,
        error -> new WebClientRequestException(error, request.method(), request.url(), request.headers()));
  }

  static ClientResponse markOutcome(ClientResponse response, HttpResponse<?> reply) {
    if (!Duplicates.isOutcomeUnknown(reply)) {
      return response;
    }
    return response.mutate().header(Duplicates.OUTCOME_UNKNOWN_HEADER, "true").build();
  }

  static ClientRequest buildAttempt(ClientRequest original, HttpRequest attempt) {
    HttpHeaders attemptHeaders = Requests.restoreHeaders(attempt, original.method(), original.url(), original.headers());
    ClientRequest.Builder builder = ClientRequest.from(original)
        .method(HttpMethod.valueOf(attempt.method()))
        .url(ForeignRequests.restoreUri(attempt, original.url()))
        .headers(HttpHeaders::clear)
        .headers(headers -> attemptHeaders.forEach(headers::addAll));
    if (!Requests.keepsBody(attempt, original.method())) {
      builder.body(BodyInserters.empty());
    }
    if (!Requests.keepsOrigin(attempt, original.url())) {
      builder.cookies(cookies -> cookies.clear());
    }
    return builder.build();
  }

  private static Mono<Transport.Reply<ClientResponse>> read(ClientResponse response) {
    var headers = Requests.convertHeaders(response.headers().asHttpHeaders());
    return response.body((message, context) -> message.getBody())
        .doFinally(end -> Transfers.stopIfCancelled(end, response))
        .collect(ByteArrayOutputStream::new, Buffers::drain)
        .map(body -> response.mutate().body(readBody -> Buffers.wrap(body.toByteArray())).build())
        .map(copy -> new Transport.Reply<>(copy.statusCode().value(), headers, copy));
  }

  static Throwable unwrapNetworkError(Throwable error) {
    Throwable cause = error instanceof WebClientRequestException ? error.getCause() : error;
    if (cause instanceof IOException) {
      return cause;
    }
    // Netty's timeouts, and Reactor's error for a connection that closes while sending, are unchecked.
    if (cause.getClass().getSimpleName().matches(".*TimeoutException|AbortedException")) {
      return new IOException(cause);
    }
    return error;
  }
}
