package integrationregistry.spring;

import integrationregistry.LiveHttpClient;
import integrationregistry.StreamedCall;
import integrationregistry.Transport;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClientRequestException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** One call of a WebClient in the mode signed. Its response streams, and the connector's errors arrive as they are. */
final class StreamedExchange {
  private static final Duration DISCARD_TIME = Duration.ofSeconds(1);

  private final StreamedCall<Answer> call;
  private final ClientRequest request;

  private record Answer(ClientResponse response) implements AutoCloseable {
    @Override
    public void close() {
      response.releaseBody().timeout(DISCARD_TIME).onErrorComplete().subscribe();
    }
  }

  StreamedExchange(LiveHttpClient client, ClientRequest original) {
    URI uri = Requests.tryResolve(client, original.url());
    call = Requests.createCall(client, original.method(), uri, original.headers());
    ClientRequest.Builder copy = ClientRequest.from(original).url(uri);
    if (call.mayResend()) {
      copy.body(new RepeatableBody(original));
    }
    request = copy.build();
  }

  Mono<ClientResponse> send(ExchangeFunction next, ContextView context) {
    var transport = new ConnectorTransport<>(request, next, context, response -> Mono.just(createReply(response)));
    return Mono.fromFuture(call.sendAsync(transport))
        .map(reply -> reply.body().response().mutate().body(this::watch).build())
        .onErrorMap(IOException.class, error -> restoreError(error, transport.ownError));
  }

  private static Transport.Reply<Answer> createReply(ClientResponse response) {
    var headers = Requests.convertHeaders(response.headers().asHttpHeaders());
    return new Transport.Reply<>(response.statusCode().value(), headers, new Answer(response));
  }

  private Flux<DataBuffer> watch(Flux<DataBuffer> body) {
    return Flux.defer(() -> limit(body))
        .doOnSubscribe(subscription -> call.startRead())
        .doOnNext(buffer -> call.startRead())
        .doOnError(call::end)
        .doOnComplete(() -> call.end(null))
        .doOnCancel(() -> call.end(null));
  }

  private Flux<DataBuffer> limit(Flux<DataBuffer> body) {
    Mono<Void> timeout = Mono.error(() -> new HttpTimeoutException("the response body didn't arrive in time"));
    return call.timeLeft().map(time -> body.takeUntilOther(Mono.delay(time).then(timeout))).orElse(body);
  }

  private Throwable restoreError(IOException error, Throwable ownError) {
    if (ownError != null) {
      return ownError;
    }
    return new WebClientRequestException(error, request.method(), request.url(), request.headers());
  }
}
