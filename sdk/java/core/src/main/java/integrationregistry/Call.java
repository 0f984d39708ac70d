package integrationregistry;

import integrationregistry.Contract.ErrorAction;
import integrationregistry.internal.GraphqlAnswer;
import integrationregistry.internal.GraphqlOutcome;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.PushPromiseHandler;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** One HTTP call with all its attempts. It decides what happens next; the client sends and waits. */
final class Call<T> implements AutoCloseable {
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  final Contract contract;
  final CallProgress progress;
  /** Whether the request may be sent more than once, so that its body must be kept. */
  final boolean mayResend;
  /** Whether the response is handed over before its body, whose reader then ends the call. */
  boolean isStreamed;
  /** The body of the last response. */
  BodyProgress body;
  /** Whether another client's transport may have followed a redirect in the last attempt. Null if the JDK's sends. */
  BooleanSupplier transportRedirectCheck;
  /** Aborts the last attempt in another client's blocking transport. */
  Runnable abortTransport = () -> {};
  /** What the body of the last attempt's answer says, given the codes of the caller's mistakes. */
  volatile Function<List<String>, GraphqlOutcome> graphqlJudge = _ -> GraphqlOutcome.SUCCESS;

  private final HttpClient client;
  private final Credentials credentials;
  private final URI endpoint;
  private final RedirectChain<T> redirects;
  private final long headersNanos;
  private final RetryDetector retryDetector;
  /** Null unless a retry of the whole call could be recognized. */
  private final String fingerprint;

  private HttpRequest request;
  private boolean isRepeatable;
  private String bearer;
  private boolean wasRefreshed;
  private boolean isTokenLate;
  private boolean isLastAttempt;
  private HttpResponse<T> response;
  private IOException error;

  /** The credentials, the base URL and the chosen redirects may be null. */
  Call(
      HttpRequest original,
      Settings settings,
      Gate gate,
      Connections connections,
      Credentials credentials,
      String baseUrl,
      Redirects chosenRedirects) {
    this.credentials = credentials;
    Contract common = settings.contract(gate.contract);
    String base = baseUrl == null ? common.endpoint() : baseUrl;
    Optional<Contract.Operation> byPath = OperationMatcher.select(common, original, baseUrl);
    Optional<Contract.Operation> operation = GraphqlRequests.refine(common, original, byPath);
    contract = operation.map(common::with).orElse(common);
    // The JDK sets this timeout for a whole client, so an operation can't have its own.
    Duration connectTimeout = common.timeouts().connect();
    HttpClient ownClient = connections.client(connectTimeout);
    HttpClient.Redirect policy = ownClient.followRedirects();
    Redirects redirectMode = selectRedirects(chosenRedirects, policy);
    boolean keepsPolicy = chosenRedirects == null && redirectMode == Redirects.RETURN;
    client = keepsPolicy ? ownClient : connections.clientWithoutRedirects(connectTimeout);
    redirects = new RedirectChain<>(redirectMode, policy == HttpClient.Redirect.ALWAYS);
    mayResend = contract.retry().maxRetries() > 0 || credentials != null || redirectMode != Redirects.RETURN;
    endpoint = base == null || credentials == null ? original.uri() : URI.create(base);
    progress = new CallProgress(contract, gate, Long.MAX_VALUE);
    original.timeout().map(TimeUnit.NANOSECONDS::convert).ifPresent(progress::showOwnTimeout);
    Duration readTimeout = contract.timeouts().read();
    headersNanos = original.timeout()
        .filter(requestTimeout -> requestTimeout.compareTo(readTimeout) < 0)
        .orElse(readTimeout)
        .toNanos();
    retryDetector = gate.retryDetector;
    fingerprint = mayResend || contract.timeouts().limitsHeaders() ? retryDetector.inspect(original, contract) : null;
    HttpRequest.Builder copy = HttpRequest.newBuilder(original, (_, _) -> true);
    Tracing.addHeaders(name -> original.headers().firstValue(name).isPresent(), copy::setHeader, settings.tracing());
    if (byPath.map(Contract.Operation::idempotent).orElse(common.idempotent())) {
      addIdempotencyKey(original, copy);
    }
    if (mayResend) {
      original.bodyPublisher().ifPresent(upload -> copy.method(original.method(), RecordedBody.of(upload)));
    }
    request = copy.build();
    isRepeatable = operation.map(Contract.Operation::idempotent).orElseGet(this::mayRepeat);
  }

  /** Returns what the SDK does with a redirect that reaches it. */
  private Redirects selectRedirects(Redirects chosen, HttpClient.Redirect policy) {
    if (chosen != null) {
      return chosen;
    }
    boolean follows = policy != HttpClient.Redirect.NEVER;
    // The client follows by itself, unless it would take the SDK's credentials to another origin.
    return follows && credentials != null ? Redirects.FOLLOW : Redirects.RETURN;
  }

  boolean isDone() {
    return progress.isDone();
  }

  void await() throws InterruptedException {
    progress.await();
  }

  CompletableFuture<Void> pause() {
    return progress.pause();
  }

  /** Returns whether an attempt can start now. Throws if the first attempt for a URL is rejected. */
  boolean admit() throws IOException {
    boolean isAuthorized = credentials != null && credentials.allows(request.uri(), endpoint);
    bearer = isAuthorized ? obtainToken(credentials.token::value) : null;
    if (isTokenLate) {
      progress.markCredentialsMissing();
      throw new HttpTimeoutException(contract.name() + ": the credentials didn't arrive in time");
    }
    return progress.admit();
  }

  /** The supplier isn't interrupted, so its time is checked afterwards. */
  private String obtainToken(Supplier<String> source) {
    boolean hadTime = !progress.isTimeOver();
    try {
      String token = source.get();
      isTokenLate |= hadTime && progress.isTimeOver();
      return token;
    } catch (Exception e) { // other languages of the JVM also throw checked exceptions here
      if (!Thread.currentThread().isInterrupted()) {
        progress.markCredentialsMissing();
      }
      throw e;
    }
  }

  HttpRequest startAttempt() {
    discardResponse();
    progress.startAttempt();
    HttpRequest.Builder attempt = HttpRequest.newBuilder(request, (_, _) -> true);
    if (bearer != null) {
      attempt.setHeader("Authorization", "Bearer " + bearer);
    }
    if (contract.timeouts().limitsHeaders()) {
      attempt.timeout(Duration.ofNanos(Math.min(headersNanos, progress.attemptNanos())));
    }
    return attempt.build();
  }

  HttpResponse<T> sendAttempt(BodyHandler<T> handler) throws IOException, InterruptedException {
    HttpRequest attempt = startAttempt();
    BodyHandler<T> limitedHandler = limitBody(handler);
    if (needsTimer()) {
      return Alarm.run(() -> client.send(attempt, limitedHandler), progress.attemptNanos(), () -> {});
    }
    return client.send(attempt, limitedHandler);
  }

  CompletableFuture<HttpResponse<T>> sendAttempt(BodyHandler<T> handler, PushPromiseHandler<T> pushes) {
    var sending = client.sendAsync(startAttempt(), limitBody(handler), pushes);
    if (!needsTimer()) {
      return sending;
    }
    var outcome = sending.copy();
    TransportAttempt.expireAfter(progress.attemptNanos(), outcome);
    outcome.whenComplete((_, failure) -> {
      if (failure != null) {
        sending.cancel(true);
      }
    });
    return outcome;
  }

  CompletableFuture<HttpResponse<T>> sendAttempt(Transport<T> transport) {
    transportRedirectCheck = transport::mayBeRedirected;
    graphqlJudge = transport::judgeGraphql;
    return TransportAttempt.start(transport, startAttempt(), this);
  }

  /** The JDK starts a request's timeout again for each redirect that it follows. */
  private boolean needsTimer() {
    return contract.timeouts().limitsBody() && followsRedirects();
  }

  void forbidResending() {
    isLastAttempt = true;
  }

  private boolean canResend() {
    return !isLastAttempt && RecordedBody.canResend(request);
  }

  /** Limits the body to the time of the attempt that has started. */
  private BodyHandler<T> limitBody(BodyHandler<T> handler) {
    long endsAt = progress.attemptStartedAt() + progress.attemptNanos();
    BodyProgress attemptBody = progress.createBody(false);
    body = attemptBody;
    return info -> {
      progress.receiveHeaders();
      boolean isSkipped = redirects.shouldFollow(info.statusCode(), info.headers());
      BodySubscriber<T> subscriber =
          isSkipped ? BodySubscribers.replacing(null) : new WatchedSubscriber<>(handler, info, attemptBody);
      if (contract.readsGraphql()) {
        var answer = new GraphqlAnswer(info.statusCode(), info.headers());
        graphqlJudge = answer::judge;
        subscriber = answer.needsMore() ? new ReadAheadSubscriber<>(subscriber, answer) : subscriber;
      }
      return contract.timeouts().limitsBody() ? new BoundedBody<>(subscriber, endsAt, Long.MAX_VALUE) : subscriber;
    };
  }

  void onResponse(HttpResponse<T> newResponse) {
    response = newResponse;
    int status = newResponse.statusCode();
    ErrorAction action = contract.errorFor(status).map(Contract.ErrorRow::action).orElse(null);
    GraphqlOutcome graphql =
        contract.readsGraphql() ? graphqlJudge.apply(contract.callerErrorCodes()) : GraphqlOutcome.SUCCESS;
    progress.endAttempt(status >= 500 || graphql == GraphqlOutcome.FAILURE || action == ErrorAction.FAIL_FAST, false);
    if (redirects.shouldFollow(status, newResponse.headers())) {
      follow(newResponse);
      return;
    }
    progress.receiveStatus(status);
    progress.receiveGraphql(graphql);
    progress.receiveAction(status, action);
    boolean isListed = contract.retry().onStatuses().contains(status);
    if (action == ErrorAction.REFRESH_CREDENTIALS_AND_RETRY_ONCE && bearer != null && !wasRefreshed) {
      wasRefreshed = true;
      obtainToken(() -> credentials.token.renew(bearer));
      if (!canResend() || (!isRepeatable && mayBeRedirected())) {
        progress.finish();
      }
    } else if (CallProgress.isRetryable(action, isListed) && (isRepeatable || (status == 429 && !mayBeRedirected()))) {
      retry(Backoff.retryAfterMs(newResponse.headers()));
    } else {
      progress.finish();
    }
  }

  void onError(IOException failure) {
    error = failure;
    // A body that is ended at the deadline may be reported as a cancelled subscription.
    if (!(failure instanceof HttpTimeoutException) && measureAttemptNanos() >= progress.attemptNanos()) {
      error = new HttpTimeoutException(contract.name() + ": the provider didn't respond in time");
      error.initCause(failure);
    }
    if (error instanceof HttpTimeoutException) {
      boolean isOwn = error instanceof TransportAttempt.OwnTimeoutException || isTimeoutCallers();
      if (isOwn || isOwnConnectTimeout()) {
        progress.markOwnTimeout();
      }
      progress.endTimedOutAttempt(isOwn);
    } else {
      progress.endAttempt(true, false);
    }
    boolean mayHaveArrived = !wasNotSent(failure);
    if (mayHaveArrived) {
      progress.markUnanswered();
    }
    if (contract.retry().onNetworkErrors() && (isRepeatable || !mayHaveArrived)) {
      retry(Optional.empty());
    } else {
      progress.finish();
    }
  }

  HttpResponse<T> result() throws IOException {
    if (fingerprint != null && (response == null || response.statusCode() == 429 || response.statusCode() >= 500)) {
      retryDetector.rememberFailure(fingerprint);
    }
    if (response == null) {
      throw error;
    }
    return redirects.addHistory(progress.isOutcomeUnknown() ? Duplicates.mark(response) : response);
  }

  @Override
  public void close() {
    if (progress.isDone() && response != null) {
      progress.handOver(body);
      return;
    }
    progress.close();
    if (!progress.isDone()) {
      discardResponse();
    }
  }

  /** Ends a streamed call whose caller left just before the response. */
  void abandon() {
    if (isStreamed) {
      discardResponse();
      body.end(null);
    }
  }

  private void follow(HttpResponse<T> redirect) {
    if (isStreamed) {
      discardResponse();
    }
    response = null;
    try {
      request = redirects.follow(request, redirect);
      if (!canResend()) {
        throw new RedirectException(redirect.statusCode(), "the request's body can't be sent again");
      }
      isRepeatable |= SAFE_METHODS.contains(request.method()) && !contract.readsGraphql();
      progress.restartAttempts();
    } catch (RedirectException e) {
      error = e;
      progress.markFailed();
      progress.finish();
    }
  }

  private void addIdempotencyKey(HttpRequest original, HttpRequest.Builder copy) {
    String header = contract.idempotencyHeader();
    if (header != null && !SAFE_METHODS.contains(original.method()) && !hasIdempotencyKey(original)) {
      copy.setHeader(header, UUID.randomUUID().toString());
    }
  }

  private boolean hasIdempotencyKey(HttpRequest candidate) {
    String header = contract.idempotencyHeader();
    return header != null && !candidate.headers().firstValue(header).orElse("").isEmpty();
  }

  /** Returns whether a retry can't have a second effect. In GraphQL, the method says nothing about that. */
  private boolean mayRepeat() {
    if (contract.readsGraphql()) {
      return hasIdempotencyKey(request);
    }
    String method = request.method();
    if (SAFE_METHODS.contains(method)) {
      return true;
    }
    return contract.idempotent() && (hasIdempotencyKey(request) || method.equals("PUT") || method.equals("DELETE"));
  }

  private void retry(Optional<Long> requestedMs) {
    if (canResend()) {
      progress.retry(requestedMs);
    } else {
      progress.finish();
    }
  }

  /** Returns whether the request's own timeout ended the attempt, before any of the settings did. */
  private boolean isTimeoutCallers() {
    boolean isShorter = headersNanos < Math.min(contract.timeouts().read().toNanos(), progress.attemptNanos());
    return isShorter && !progress.hasHeaders() && measureAttemptNanos() >= headersNanos * 0.9;
  }

  private boolean isOwnConnectTimeout() {
    boolean isSigned =
        transportRedirectCheck == null && client.connectTimeout().equals(Optional.of(contract.timeouts().connect()));
    return isConnectTimeout(error) && !isSigned;
  }

  /** A write that was redirected may have been carried out, whatever happens at the redirect's target. */
  private boolean mayBeRedirected() {
    if (redirects.hasFollowed()) {
      return true;
    }
    if (transportRedirectCheck != null) {
      return transportRedirectCheck.getAsBoolean();
    }
    if (response != null) {
      return response.previousResponse().isPresent();
    }
    return followsRedirects();
  }

  boolean followsRedirects() {
    return client.followRedirects() != HttpClient.Redirect.NEVER;
  }

  private boolean wasNotSent(IOException failure) {
    if (mayBeRedirected()) {
      return false;
    }
    return failure instanceof ConnectException || isConnectTimeout(failure);
  }

  private boolean isConnectTimeout(IOException failure) {
    // The request's own timeout may also be reported as a connect timeout, and can race with sending.
    boolean isEarly = measureAttemptNanos() < Math.min(headersNanos, progress.attemptNanos()) * 0.9;
    return failure instanceof HttpConnectTimeoutException && isEarly;
  }

  private long measureAttemptNanos() {
    return System.nanoTime() - progress.attemptStartedAt();
  }

  private void discardResponse() {
    if (response != null && isStreamed) {
      Blocking.discardSoon(response.body(), abortTransport);
    } else if (response != null) {
      Blocking.discard(response.body());
    }
    response = null;
  }
}
