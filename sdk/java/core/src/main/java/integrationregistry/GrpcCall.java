package integrationregistry;

import integrationregistry.Contract.ErrorAction;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** A unary gRPC call with all its attempts. Its listener only hears of the last one. */
final class GrpcCall<Q, R> extends ClientCall<Q, R> {
  private static final Metadata.Key<String> PUSHBACK = createKey("grpc-retry-pushback-ms");

  private final Context context = Context.current();
  private final Context.CancellationListener onContextCancelled = this::cancelWithContext;
  private final CompletableFuture<Void> demand = new CompletableFuture<>();
  private final Metadata headers = new Metadata();
  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final Channel channel;
  private final Settings.TracingHeaders tracing;
  private final Contract contract;
  private final CallProgress progress;
  private final boolean isRepeatable;

  private Listener<R> listener;
  private Q request;
  private Attempt attempt;
  /** Those of the current attempt, or null. */
  private WatchedCallCredentials credentials;
  private boolean wasRefreshed;
  private boolean isClosed;

  GrpcCall(MethodDescriptor<Q, R> method, CallOptions options, Channel channel, Settings settings, Gate gate) {
    this.method = method;
    this.options = options;
    this.channel = channel;
    tracing = settings.tracing();
    Contract common = settings.contract(gate.contract);
    Optional<Contract.Operation> operation = common.operationFor("POST", "/" + method.getFullMethodName(), "");
    contract = operation.map(common::with).orElse(common);
    boolean hasKey = contract.idempotent() && contract.idempotencyHeader() != null;
    isRepeatable = operation.map(Contract.Operation::idempotent).orElse(hasKey || common.isDeclaredIdempotent());
    long callerNanos = Math.min(computeNanosLeft(options.getDeadline()), computeNanosLeft(context.getDeadline()));
    gate.ownUrl.noteCall(OwnUrl.HIDDEN, common.endpoint());
    progress = new CallProgress(contract, gate, callerNanos);
    progress.showOwnTimeout(callerNanos);
    if (options.getCredentials() != null) {
      progress.countAttemptsAtEnd();
    }
  }

  @Override
  public synchronized void start(Listener<R> responseListener, Metadata callerHeaders) {
    listener = responseListener;
    headers.merge(callerHeaders);
    Tracing.addHeaders(
        name -> headers.containsKey(createKey(name)), (name, value) -> headers.put(createKey(name), value), tracing);
    String keyName = contract.idempotencyHeader();
    if (contract.idempotent() && keyName != null && !headers.containsKey(createKey(keyName))) {
      headers.put(createKey(keyName), UUID.randomUUID().toString());
    }
    context.addListener(onContextCancelled, Threads.WORKERS);
  }

  @Override
  public void request(int messages) {
    if (messages > 0) {
      demand.complete(null);
    }
  }

  @Override
  public synchronized void sendMessage(Q message) {
    request = message;
  }

  @Override
  public void halfClose() {
    send();
  }

  @Override
  public void cancel(String message, Throwable cause) {
    abort(Status.CANCELLED.withDescription(message).withCause(cause));
  }

  @Override
  public synchronized Attributes getAttributes() {
    return attempt == null ? Attributes.EMPTY : attempt.call.getAttributes();
  }

  private synchronized void send() {
    if (isClosed) {
      return;
    }
    Context outerContext = context.attach();
    try {
      if (progress.admit()) {
        startAttempt();
      } else {
        proceed();
      }
    } catch (IOException e) {
      Status status = e instanceof CircuitOpenException ? Status.UNAVAILABLE : Status.RESOURCE_EXHAUSTED;
      abort(status.withDescription(e.getMessage()).withCause(e));
    } catch (RuntimeException e) {
      abort(Status.fromThrowable(e));
    } finally {
      context.detach(outerContext);
    }
  }

  /** A blocking stub's executor is its caller's thread, so that later interceptors see the caller's thread-locals. */
  private void sendLater() {
    try {
      Objects.<Executor>requireNonNullElse(options.getExecutor(), Runnable::run).execute(this::send);
    } catch (RejectedExecutionException e) {
      abort(Status.CANCELLED.withCause(e));
    }
  }

  private void startAttempt() {
    progress.startAttempt();
    long nanos = Math.min(progress.attemptNanos(), contract.timeouts().read().toNanos());
    // A blocking stub's executor stops running tasks when its thread is interrupted, and the permit would be lost.
    CallOptions attemptOptions = options.withExecutor(Threads.WORKERS);
    if (contract.timeouts().limitsHeaders()) {
      attemptOptions = attemptOptions.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS);
    }
    if (options.getCredentials() != null) {
      credentials = new WatchedCallCredentials(options.getCredentials());
      attemptOptions = attemptOptions.withCallCredentials(credentials);
    }
    var attemptHeaders = new Metadata();
    attemptHeaders.merge(headers);
    attempt = new Attempt(channel.newCall(method, attemptOptions));
    attempt.call.start(attempt, attemptHeaders);
    attempt.call.request(2); // so that the stub notices a second response
    attempt.call.sendMessage(request);
    attempt.call.halfClose();
  }

  private synchronized void onAttemptClosed(Status status, Metadata trailers) {
    if (isClosed) {
      return;
    }
    Status.Code code = status.getCode();
    if (code == Status.Code.CANCELLED && context.isCancelled()) {
      abort(status);
      return;
    }
    attempt.status = status;
    attempt.trailers = trailers;
    ErrorAction action = GrpcCodes.findAction(contract, code);
    if (credentials != null && credentials.areMissing()) {
      progress.markCredentialsMissing();
    } else {
      recordAttempt(code, action);
    }
    if (progress.isOutcomeUnknown()) {
      trailers.put(createKey(Duplicates.OUTCOME_UNKNOWN_HEADER), "true");
    }
    boolean canRefresh = options.getCredentials() != null && !wasRefreshed;
    if (action == ErrorAction.REFRESH_CREDENTIALS_AND_RETRY_ONCE && canRefresh) {
      wasRefreshed = true;
    } else if (shouldRetry(status, action, trailers.get(PUSHBACK))) {
      progress.retry(Optional.ofNullable(trailers.get(PUSHBACK)).map(Long::valueOf));
    } else {
      progress.finish();
    }
    proceed();
  }

  private void recordAttempt(Status.Code code, ErrorAction action) {
    boolean hasFailed = GrpcCodes.toStatus(code) >= 500 || action == ErrorAction.FAIL_FAST;
    if (code == Status.Code.DEADLINE_EXCEEDED) {
      progress.checkOwnDeadline();
      progress.endTimedOutAttempt(false);
    } else {
      progress.endAttempt(hasFailed, false);
    }
    if (code == Status.Code.UNAVAILABLE) {
      progress.markUnanswered(); // gRPC has one code for a refused and a broken connection
    }
    progress.receiveStatus(GrpcCodes.toStatus(code));
    progress.receiveAction(code, action);
  }

  /** A pushback that is negative or not a number means that the provider wants no retry. */
  private boolean shouldRetry(Status status, ErrorAction action, String pushback) {
    if (status.isOk() || (pushback != null && !pushback.matches("\\d{1,10}"))) {
      return false;
    }
    boolean hadNoEffect = status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    boolean isListed = GrpcCodes.isListed(contract.retry(), status.getCode());
    return CallProgress.isRetryable(action, isListed) && (isRepeatable || hadNoEffect);
  }

  private void proceed() {
    if (!progress.isDone()) {
      progress.pause().thenRunAsync(this::sendLater, Threads.FRESH);
      return;
    }
    close();
    Attempt lastAttempt = attempt;
    if (lastAttempt.responses.isEmpty()) {
      demand.complete(null);
    }
    demand.thenRun(() -> notifyListener(lastAttempt::replay));
  }

  private void cancelWithContext(Context cancelledContext) {
    Status status = Contexts.statusFromCancelled(cancelledContext);
    // An attempt and a wait end by the deadline themselves, and are then counted.
    if (status.getCode() != Status.Code.DEADLINE_EXCEEDED) {
      abort(status);
    }
  }

  private synchronized void abort(Status status) {
    demand.complete(null);
    if (isClosed) {
      return;
    }
    if (status.getCode() == Status.Code.CANCELLED) {
      progress.markCancelled();
    }
    close();
    if (attempt != null) {
      attempt.call.cancel("the call has ended", status.getCause());
    }
    if (listener != null) {
      notifyListener(() -> listener.onClose(status, new Metadata()));
    }
  }

  private void close() {
    isClosed = true;
    context.removeListener(onContextCancelled);
    progress.close();
  }

  /** A blocking stub only wakes up for a task on its own executor. That may be direct, so no lock is held. */
  private void notifyListener(Runnable notification) {
    Executor executor = Objects.requireNonNullElse(options.getExecutor(), Runnable::run);
    Threads.WORKERS.execute(() -> executor.execute(context.wrap(notification)));
  }

  private static long computeNanosLeft(Deadline deadline) {
    return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
  }

  private static Metadata.Key<String> createKey(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private final class Attempt extends Listener<R> {
    final ClientCall<Q, R> call;
    final List<R> responses = new ArrayList<>();
    Metadata responseHeaders;
    Status status;
    Metadata trailers;

    Attempt(ClientCall<Q, R> call) {
      this.call = call;
    }

    @Override
    public void onHeaders(Metadata metadata) {
      responseHeaders = metadata;
    }

    @Override
    public void onMessage(R response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status closingStatus, Metadata closingTrailers) {
      onAttemptClosed(closingStatus, closingTrailers);
    }

    void replay() {
      try {
        if (responseHeaders != null) {
          listener.onHeaders(responseHeaders);
        }
        responses.forEach(listener::onMessage);
      } catch (RuntimeException e) {
        status = Status.CANCELLED.withDescription("the response can't be read").withCause(e);
      }
      listener.onClose(status, trailers);
    }
  }
}
