package integrationregistry;

import integrationregistry.Contract.ErrorAction;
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
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One HTTP call with all its attempts. It decides what happens next; the client sends and waits. */
final class Call<T> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Call.class);
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  final HttpClient client;
  private final Contract contract;
  /** Null unless the call's operation states whether it is idempotent. */
  private final Boolean isIdempotentOperation;
  private final CallProgress progress;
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
  private HttpResponse<T> response;
  private IOException error;

  /** The credentials and the base URL may be null. */
  Call(
      HttpRequest original,
      Settings settings,
      Gate gate,
      Connections connections,
      Credentials credentials,
      String baseUrl,
      Redirects mode) {
    this.credentials = credentials;
    Contract common = settings.contract(gate.contract);
    String base = baseUrl == null ? common.endpoint() : baseUrl;
    Optional<Contract.Operation> operation = findOperation(common, original, base);
    contract = operation.map(common::with).orElse(common);
    isIdempotentOperation = operation.map(Contract.Operation::idempotent).orElse(null);
    // The JDK sets this timeout for a whole client, so an operation can't have its own.
    client = connections.client(common.timeouts().connect());
    endpoint = base == null || credentials == null ? original.uri() : URI.create(base);
    HttpClient.Redirect policy = connections.redirectPolicy();
    boolean followsByPolicy = mode == null && policy != HttpClient.Redirect.NEVER;
    redirects = new RedirectChain<>(followsByPolicy ? Redirects.FOLLOW : mode, policy == HttpClient.Redirect.ALWAYS);
    progress = new CallProgress(contract, gate, Long.MAX_VALUE);
    Duration readTimeout = contract.timeouts().read();
    headersNanos = original.timeout()
        .filter(requestTimeout -> requestTimeout.compareTo(readTimeout) < 0)
        .orElse(readTimeout)
        .toNanos();
    retryDetector = gate.retryDetector;
    fingerprint = retryDetector.inspect(original, contract);
    HttpRequest.Builder copy = HttpRequest.newBuilder(original, (name, value) -> true);
    Tracing.addHeaders(name -> original.headers().firstValue(name).isPresent(), copy::setHeader, settings.tracing());
    addIdempotencyKey(original, copy);
    original.bodyPublisher().ifPresent(body -> copy.method(original.method(), RecordedBody.of(body)));
    isRepeatable = Objects.requireNonNullElse(isIdempotentOperation, mayRepeat(original.method()));
    request = copy.build();
  }

  private static Optional<Contract.Operation> findOperation(Contract contract, HttpRequest request, String base) {
    if (contract.operations().isEmpty()) {
      return Optional.empty();
    }
    String basePath = base == null ? "" : URI.create(base).getRawPath();
    return contract.operationFor(request.method(), request.uri().getRawPath(), basePath);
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
    bearer = isAuthorized ? credentials.token.value() : null;
    return progress.admit();
  }

  HttpRequest startAttempt() {
    discardResponse();
    progress.startAttempt();
    HttpRequest.Builder attempt = HttpRequest.newBuilder(request, (name, value) -> true);
    if (bearer != null) {
      attempt.setHeader("Authorization", "Bearer " + bearer);
    }
    return attempt.timeout(Duration.ofNanos(Math.min(headersNanos, progress.attemptNanos()))).build();
  }

  CompletableFuture<HttpResponse<T>> sendAttempt(Transport<T> transport) {
    return TransportAttempt.start(transport, startAttempt(), progress);
  }

  /** Limits the body to the time of the attempt that has started. */
  BodyHandler<T> limitBody(BodyHandler<T> handler) {
    long endsAt = progress.attemptStartedAt() + progress.attemptNanos();
    return info -> {
      progress.receiveHeaders();
      boolean isSkipped = redirects.shouldFollow(info.statusCode(), info.headers());
      BodySubscriber<T> body = isSkipped ? BodySubscribers.replacing(null) : handler.apply(info);
      return new BoundedBody<>(body, endsAt, Long.MAX_VALUE);
    };
  }

  void onResponse(HttpResponse<T> newResponse) {
    response = newResponse;
    int status = newResponse.statusCode();
    ErrorAction action = contract.errorFor(status).map(Contract.ErrorRow::action).orElse(null);
    progress.endAttempt(status >= 500 || action == ErrorAction.FAIL_FAST, false);
    if (redirects.shouldFollow(status, newResponse.headers())) {
      follow(newResponse);
      return;
    }
    if (redirects.isUnexpected(newResponse)) {
      progress.markFailed();
      LOG.warn("{} returned {}, and the redirect was not followed: the call failed", contract.name(), status);
    }
    progress.logAction(status, action);
    boolean isListed = contract.retry().onStatuses().contains(status);
    if (action == ErrorAction.REFRESH_CREDENTIALS_AND_RETRY_ONCE && bearer != null && !wasRefreshed) {
      wasRefreshed = true;
      credentials.token.renew(bearer);
      if (!RecordedBody.canResend(request)) {
        progress.finish();
      }
    } else if (CallProgress.isRetryable(action, isListed) && (isRepeatable || status == 429)) {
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
      progress.endTimedOutAttempt(error instanceof TransportAttempt.OwnTimeoutException || isTimeoutCallers());
    } else {
      progress.endAttempt(true, false);
    }
    if (contract.retry().onNetworkErrors() && (isRepeatable || wasNotSent(failure))) {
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
    return redirects.addHistory(response);
  }

  @Override
  public void close() {
    progress.close();
    if (!progress.isDone()) {
      discardResponse();
    }
  }

  private void follow(HttpResponse<T> redirect) {
    response = null;
    try {
      request = redirects.follow(request, redirect);
      if (!RecordedBody.canResend(request)) {
        throw new RedirectException(redirect.statusCode(), "the request's body can't be sent again");
      }
      isRepeatable |= SAFE_METHODS.contains(request.method());
      progress.restartAttempts();
    } catch (RedirectException e) {
      error = e;
      progress.markFailed();
      progress.finish();
    }
  }

  private void addIdempotencyKey(HttpRequest original, HttpRequest.Builder copy) {
    String header = contract.idempotencyHeader();
    boolean needsKey = header != null && contract.idempotent() && !SAFE_METHODS.contains(original.method());
    if (needsKey && original.headers().firstValue(header).orElse("").isEmpty()) {
      copy.setHeader(header, UUID.randomUUID().toString());
    }
  }

  /** Returns whether a retry can't have a second effect. */
  private boolean mayRepeat(String method) {
    if (SAFE_METHODS.contains(method)) {
      return true;
    }
    boolean hasKey = contract.idempotencyHeader() != null;
    return contract.idempotent() && (hasKey || method.equals("PUT") || method.equals("DELETE"));
  }

  private void retry(Optional<Long> requestedMs) {
    if (RecordedBody.canResend(request)) {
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

  private boolean wasNotSent(IOException failure) {
    // The request's own timeout may also be reported as a connect timeout, and can race with sending.
    boolean isEarly = measureAttemptNanos() < Math.min(headersNanos, progress.attemptNanos()) * 0.9;
    return failure instanceof ConnectException || (failure instanceof HttpConnectTimeoutException && isEarly);
  }

  private long measureAttemptNanos() {
    return System.nanoTime() - progress.attemptStartedAt();
  }

  private void discardResponse() {
    if (response != null && response.body() instanceof AutoCloseable unreadBody) {
      try {
        unreadBody.close();
      } catch (Exception e) {
        LOG.debug("The body of a failed attempt can't be closed", e);
      }
    }
    response = null;
  }
}
