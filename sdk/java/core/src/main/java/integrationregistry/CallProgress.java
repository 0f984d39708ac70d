package integrationregistry;

import integrationregistry.Contract.ErrorAction;
import integrationregistry.internal.GraphqlOutcome;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The decisions about one call that HTTP and gRPC share: admission, time, retries and counting. */
final class CallProgress {
  private static final Logger LOG = LoggerFactory.getLogger(Call.class);
  private static final Set<ErrorAction> LOGGED_ACTIONS =
      Set.of(ErrorAction.FIX_REQUEST, ErrorAction.ALERT_AND_STOP, ErrorAction.CHECK_RESOURCE, ErrorAction.ESCALATE);
  private static final Set<Integer> REFUSALS = Set.of(401, 403, 429);
  /** A gateway sends these when the provider didn't answer it. */
  private static final Set<Integer> GATEWAY_STATUSES = Set.of(502, 504);
  private static final String UNKNOWN_OUTCOME =
      "an earlier attempt got no answer, so the outcome is unknown; check whether the work was done";
  /** A call that has spent this part of its total time in the queue didn't leave the provider its time. */
  private static final double QUEUED_PART = 0.1;
  /** An attempt that the caller ends has failed if the provider had this part of its signed time. */
  private static final double FAIR_PART = 0.8;
  /** The caller's timer starts a little before the attempt. */
  private static final long HEAD_START_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  /** Timers can fire a little early, and a gRPC server may notice a deadline first. */
  private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Contract contract;
  private final Gate gate;
  private final CallCounts counts;
  private final long startedAt = System.nanoTime();
  /** Null outside a message's handler. */
  private final FirstCall firstCall = FirstCall.current();
  private long deadline;
  private boolean isDeadlineCallers;

  /** The place in the queue of a limit, or null. */
  private CompletableFuture<Void> ticket;

  /** Null unless the call waits for the trials of a half-open breaker. */
  private Trials.Wait trialWait;

  private volatile boolean hasHeaders;
  private boolean isBehind;
  private long askedAt;
  private long queuedNanos;
  private LiveBreaker.Status permit;
  private long attemptStartedAt;
  private long attemptNanos;
  private long waitNanos;
  private int attempts;
  private int retries;
  private boolean isDone;
  private boolean hasFailed;
  /** 0 unless the last attempt was answered. */
  private int lastStatus;
  private GraphqlOutcome lastGraphql = GraphqlOutcome.SUCCESS;
  private boolean wasRetried;
  private boolean isCancelled;
  private boolean lacksAddress;
  private boolean lacksCredentials;
  private boolean hasUnansweredAttempt;
  private boolean isOutcomeUnknown;
  private boolean countsAttemptsAtEnd;
  /** The caller's own timeout, or 0 if it has none or its library hides it. */
  private long shownTimeoutNanos;
  /** The caller's own timeout if it ended an attempt, or else 0. */
  private long ownTimeoutNanos;

  /** The caller's own timeout can shorten the total time. */
  CallProgress(Contract contract, Gate gate, long callerNanos) {
    this.contract = contract;
    this.gate = gate;
    counts = gate.selectCounts();
    deadline = startedAt + Math.min(callerNanos, contract.timeouts().total().toNanos());
    isDeadlineCallers = callerNanos < contract.timeouts().total().toNanos();
  }

  /** Ends the call at this value of System.nanoTime() at the latest. */
  void shorten(long callersDeadline) {
    if (callersDeadline - deadline < 0) {
      deadline = callersDeadline;
      isDeadlineCallers = true;
    }
  }

  /** Notes the caller's own timeout. One that is longer than any signed one can be stands for none. */
  void showOwnTimeout(long nanos) {
    shownTimeoutNanos = nanos > TimeUnit.DAYS.toNanos(1) ? 0 : Math.max(0, nanos);
  }

  /** Notes that a timeout of the caller or its transport has ended the attempt. */
  void markOwnTimeout() {
    ownTimeoutNanos = identifyTimeout(shownTimeoutNanos, System.nanoTime() - attemptStartedAt);
  }

  /** The same if the time that the caller gave the whole call is over. */
  void checkOwnDeadline() {
    if (isDeadlineCallers && deadline - System.nanoTime() <= SLACK_NANOS) {
      ownTimeoutNanos = Math.max(1, shownTimeoutNanos);
    }
  }

  /** Returns the timeout that the library shows, unless the wait was too short for it. */
  static long identifyTimeout(long shownNanos, long waitedNanos) {
    return shownNanos > 0 && waitedNanos >= shownNanos * 0.9 ? shownNanos : waitedNanos;
  }

  boolean isDone() {
    return isDone;
  }

  /** Blocks until {@link #admit} should be called again. */
  void await() throws InterruptedException {
    if (waitNanos <= 0) {
      return;
    }
    try {
      pause().get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns what is completed when {@link #admit} should be called again. Completing it ends the wait early. */
  CompletableFuture<Void> pause() {
    var pause = new CompletableFuture<Void>();
    Future<?> timer = Threads.after(waitNanos, TimeUnit.NANOSECONDS, () -> pause.complete(null));
    pause.thenRun(() -> timer.cancel(false));
    if (isBehind) {
      ticket.thenRun(() -> pause.complete(null));
    }
    return pause;
  }

  /** Returns whether an attempt can start now. Throws if the first attempt is rejected. */
  boolean admit() throws IOException {
    if (ticket == null) {
      ticket = new CompletableFuture<>();
      askedAt = System.nanoTime();
    }
    boolean wasFirst = ticket.isDone();
    try {
      Gate.Admission admission = gate.queue.enter(ticket, limitWait(askedAt), attempts > 0);
      permit = admission.permit();
      waitNanos = admission.waitNanos();
      isBehind = !wasFirst;
    } catch (CircuitOpenException | LimitReachedException e) {
      if (e instanceof CircuitOpenException && planTrialWait()) {
        return false;
      }
      leaveQueue();
      if (attempts == 0) {
        counts.countRejection();
        recordFate(FirstCall.Fate.REFUSED);
        throw e;
      }
      isDone = true;
    }
    if (permit != null) {
      if (!countsAttemptsAtEnd) {
        counts.countAttempt(attempts > 0);
      }
      leaveQueue();
    }
    return permit != null;
  }

  private boolean planTrialWait() {
    trialWait = gate.planTrialWait(trialWait);
    if (trialWait == null) {
      return false;
    }
    isBehind = false;
    waitNanos = trialWait.nanos();
    return waitNanos < limitWait(askedAt) - System.nanoTime();
  }

  /** Returns when a wait that starts at this time must end. */
  private long limitWait(long startsAt) {
    return startsAt + Math.min(deadline - startsAt, contract.timeouts().longestWait().toNanos());
  }

  private void leaveQueue() {
    if (ticket != null) {
      gate.queue.leave(ticket);
      queuedNanos += System.nanoTime() - askedAt;
    }
    ticket = null;
    trialWait = null;
    isBehind = false;
  }

  void startAttempt() {
    recordFate(FirstCall.Fate.SENT);
    attempts++;
    wasRetried = retries > 0;
    hasHeaders = false;
    lastStatus = 0;
    lacksCredentials = false;
    isOutcomeUnknown = false;
    attemptStartedAt = System.nanoTime();
    attemptNanos = Math.max(1, Math.min(deadline - attemptStartedAt, contract.timeouts().attempt().toNanos()));
  }

  private void recordFate(FirstCall.Fate fate) {
    if (firstCall != null) {
      firstCall.record(fate);
    }
  }

  /** Returns the time that the current attempt may take. */
  long attemptNanos() {
    return attemptNanos;
  }

  long attemptStartedAt() {
    return attemptStartedAt;
  }

  void receiveHeaders() {
    hasHeaders = true;
  }

  boolean hasHeaders() {
    return hasHeaders;
  }

  /** Ends an attempt whose time ran out. It only counts against a provider that had most of its signed time. */
  void endTimedOutAttempt(boolean isTimeoutCallers) {
    boolean hasQueued = queuedNanos > contract.timeouts().total().toNanos() * QUEUED_PART;
    long allowedNanos = Math.min(contract.timeouts().attempt().toNanos(), contract.timeouts().read().toNanos());
    boolean isCutByCaller = isDeadlineCallers && deadline - attemptStartedAt < allowedNanos;
    boolean isAtDeadline = deadline - System.nanoTime() <= SLACK_NANOS;
    if (isAtDeadline && hasQueued) {
      excuseAttempt(Gate.Excuse.QUEUED);
    } else if (!contract.timeouts().limitsHeaders()) {
      endAttempt(true, true); // the caller's timeout is the only one
    } else if ((isTimeoutCallers || (isAtDeadline && isCutByCaller)) && !hasHadFairTime()) {
      excuseAttempt(Gate.Excuse.CALLER_TIMEOUT);
    } else {
      endAttempt(true, true);
    }
  }

  /** For a client that gets its credentials within an attempt, which is none if they fail. */
  void countAttemptsAtEnd() {
    countsAttemptsAtEnd = true;
  }

  private void countEndedAttempt() {
    if (countsAttemptsAtEnd) {
      counts.countAttempt(attempts > 1);
    }
  }

  /** Notes that the service's own credentials couldn't be obtained, and returns the breaker's permit unused. */
  void markCredentialsMissing() {
    if (permit != null) {
      gate.cancel(permit, Gate.Excuse.QUEUED, attemptStartedAt);
      permit = null;
    }
    lacksCredentials = true;
    hasFailed = true;
    lastStatus = 0;
  }

  boolean isTimeOver() {
    return deadline - System.nanoTime() <= 0;
  }

  private void excuseAttempt(Gate.Excuse excuse) {
    countEndedAttempt();
    if (excuse != Gate.Excuse.CANCELLED) {
      counts.countTimeout();
    }
    gate.cancel(permit, excuse, attemptStartedAt);
    permit = null;
    hasFailed = true;
  }

  private boolean hasHadFairTime() {
    long signedNanos = Math.min(contract.timeouts().attempt().toNanos(), contract.timeouts().total().toNanos());
    if (!hasHeaders) {
      signedNanos = Math.min(signedNanos, contract.timeouts().read().toNanos());
    }
    return System.nanoTime() - attemptStartedAt + HEAD_START_NANOS >= signedNanos * FAIR_PART;
  }

  void endAttempt(boolean failed, boolean timedOut) {
    countEndedAttempt();
    if (failed) {
      counts.countFailedAttempt();
    }
    if (timedOut) {
      counts.countTimeout();
    }
    gate.leave(permit, failed, System.nanoTime() - attemptStartedAt);
    permit = null;
    hasFailed = failed;
  }

  void receiveStatus(int status) {
    lastStatus = status;
    hasUnansweredAttempt |= GATEWAY_STATUSES.contains(status);
  }

  void receiveGraphql(GraphqlOutcome outcome) {
    lastGraphql = outcome;
  }

  /** Notes that the request may have reached the provider, whose answer didn't arrive. */
  void markUnanswered() {
    hasUnansweredAttempt = true;
  }

  boolean isOutcomeUnknown() {
    return isOutcomeUnknown;
  }

  /** The action may be null. */
  void receiveAction(Object status, ErrorAction action) {
    isOutcomeUnknown = hasUnansweredAttempt && action == ErrorAction.SKIP_AS_DUPLICATE;
    if (isOutcomeUnknown) {
      LOG.warn("{} returned {}: {}", contract.name(), status, UNKNOWN_OUTCOME);
    }
    if (action != null && LOGGED_ACTIONS.contains(action)) {
      LOG.warn("{} returned {}: {}", contract.name(), status, action);
    }
  }

  /** Returns whether a status is retried. Its action, which may be null, takes precedence over the retry list. */
  static boolean isRetryable(ErrorAction action, boolean isListed) {
    if (action == null || action == ErrorAction.FAIL_FAST) {
      return isListed;
    }
    return action == ErrorAction.BACK_OFF_RETRY_AFTER || action == ErrorAction.RETRY_WITH_BACKOFF;
  }

  /** Plans a retry after the delay that the provider requested or the settings give, or ends the call. */
  void retry(Optional<Long> requestedMs) {
    waitNanos = TimeUnit.MILLISECONDS.toNanos(requestedMs.map(Backoff::pickAtLeast).orElseGet(this::computeDelayMs));
    long now = System.nanoTime();
    isDone = retries++ >= contract.retry().maxRetries() || waitNanos >= limitWait(now) - now;
    isDone = isDone || !gate.takeRetry();
  }

  /** Makes the next attempt a first one, for the target of a redirect. */
  void restartAttempts() {
    attempts = 0;
    waitNanos = 0;
  }

  void markFailed() {
    hasFailed = true;
  }

  void markCancelled() {
    isCancelled = true;
  }

  void markAddressMissing() {
    lacksAddress = true;
  }

  BodyProgress createBody(boolean isInMetrics) {
    return new BodyProgress(counts, startedAt, isInMetrics);
  }

  void finish() {
    isDone = true;
  }

  /** Counts a call that ends with a response, whose body may still be on its way. */
  void handOver(BodyProgress body) {
    counts.shownTimeoutNanos = shownTimeoutNanos;
    body.handOver(describeEnding(), wasRetried, shownTimeoutNanos);
    counts.openBodies.trim();
  }

  /** Counts the call, unless it was cancelled before any attempt had failed. */
  void close() {
    leaveQueue();
    counts.shownTimeoutNanos = shownTimeoutNanos;
    boolean hasFailedSoFar = hasFailed || (lacksAddress && permit != null && !isCancelled);
    // The timeouts of Reactor, of a future and of an executor all arrive as cancellations.
    boolean hasTimedOut = permit != null && hasHadFairTime();
    if (hasTimedOut && isCancelled) {
      markOwnTimeout();
    }
    if (hasTimedOut) {
      endAttempt(true, true);
    } else if (permit != null) {
      excuseAttempt(Gate.Excuse.CANCELLED);
    }
    if (isDone || hasTimedOut || hasFailedSoFar) {
      counts.countEndedCall(describeEnding(), wasRetried, System.nanoTime() - startedAt);
      if (lacksCredentials) {
        counts.countCredentialFailure();
      }
    } else if (isCancelled) {
      counts.countCancellation();
    }
    boolean wasRescued = isDone && !hasFailed;
    if (ownTimeoutNanos > 0 && !wasRescued) {
      counts.countOwnTimeout(ownTimeoutNanos);
    }
  }

  private CallCounts.Ending describeEnding() {
    boolean isAnswered = lastStatus > 0;
    boolean isSuccess = isAnswered && lastStatus < 400 && lastGraphql == GraphqlOutcome.SUCCESS;
    boolean isRefusal = REFUSALS.contains(lastStatus) || (isAnswered && lastGraphql == GraphqlOutcome.REFUSAL);
    return new CallCounts.Ending(hasFailed, isSuccess && !hasFailed, isRefusal, lastStatus == 404);
  }

  private long computeDelayMs() {
    return Backoff.pickDelayMs(contract.retry().delaysMs(), contract.retry().jitter(), retries);
  }
}
