package integrationregistry.spring;

import integrationregistry.Transport;
import integrationregistry.internal.GraphqlAnswer;
import integrationregistry.internal.GraphqlOutcome;
import integrationregistry.internal.PrivateFields;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.ClientHttpResponse;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Sends the attempts of one call through a WebClient's own connector, with the subscriber's context. */
final class ConnectorTransport<T> implements Transport<T> {
  static final int MAX_FILTERS = 32;

  /** The error of the last attempt as the connector gave it, or null. */
  volatile Throwable ownError;

  private final ClientRequest request;
  private final ExchangeFunction next;
  private final ContextView context;
  private final Function<ClientResponse, Reply<T>> createReply;
  private final boolean readsGraphql;
  private volatile GraphqlAnswer graphqlAnswer;
  private volatile boolean wasWritten;
  private volatile ClientResponse response;

  ConnectorTransport(
      ClientRequest request,
      ExchangeFunction next,
      ContextView context,
      boolean readsGraphql,
      Function<ClientResponse, Reply<T>> createReply) {
    this.readsGraphql = readsGraphql;
    this.request = request;
    this.next = next;
    this.context = context;
    this.createReply = createReply;
  }

  @Override
  public CompletableFuture<Reply<T>> send(HttpRequest attempt, Runnable onHeaders) {
    ownError = null;
    wasWritten = false;
    response = null;
    return next.exchange(watchWriting(LiveFilter.buildAttempt(request, attempt)))
        .doOnNext(answer -> {
          response = answer;
          onHeaders.run();
        })
        .flatMap(readsGraphql ? this::readGraphql : Mono::just)
        .map(createReply)
        .single()
        .doOnError(error -> ownError = error)
        .onErrorMap(LiveFilter::unwrapNetworkError)
        .contextWrite(context)
        .toFuture();
  }

  private Mono<ClientResponse> readGraphql(ClientResponse answer) {
    var headers = Requests.convertHeaders(answer.headers().asHttpHeaders());
    graphqlAnswer = new GraphqlAnswer(answer.statusCode().value(), headers);
    return GraphqlBodies.readAhead(answer, graphqlAnswer);
  }

  @Override
  public GraphqlOutcome judgeGraphql(List<String> callerErrorCodes) {
    return graphqlAnswer == null ? GraphqlOutcome.SUCCESS : graphqlAnswer.judge(callerErrorCodes);
  }

  /** It watches the body, which a load balancer's filter keeps when it builds a request of its own. */
  private ClientRequest watchWriting(ClientRequest attempt) {
    return ClientRequest.from(attempt).body((message, encoders) -> {
      wasWritten = true;
      return attempt.body().insert(message, encoders);
    }).build();
  }

  @Override
  public boolean mayBeRedirected() {
    if (!wasWritten && response == null) {
      return false; // Reactor Netty only writes once it has a connection
    }
    if (response != null && rulesOutRedirects(response, ClientHttpResponse.class)) {
      return false;
    }
    boolean hasConnector = false;
    ExchangeFunction link = next;
    for (int depth = 0; link != null && depth < MAX_FILTERS; depth++) {
      if (rulesOutRedirects(link, ClientHttpConnector.class)) {
        return false;
      }
      hasConnector |= PrivateFields.find(link, ClientHttpConnector.class).isPresent();
      link = PrivateFields.find(link, ExchangeFunction.class).orElse(null);
    }
    return hasConnector || wasWritten; // otherwise a mock has answered
  }

  private static boolean rulesOutRedirects(Object holder, Class<?> part) {
    return PrivateFields.find(holder, part).filter(FollowedRedirects::areRuledOutBy).isPresent();
  }
}
