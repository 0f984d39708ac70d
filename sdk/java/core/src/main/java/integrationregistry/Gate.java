package integrationregistry;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** The state of one contract between calls: its circuit breaker, rate limits and counters. */
final class Gate {
  private static final Duration BUDGET_WINDOW = Duration.ofSeconds(10);

  /** A permit for one attempt, or the time to wait before asking again. */
  record Admission(LiveBreaker.Status permit, long waitNanos) {}

  /** Why an attempt says nothing about the provider. */
  enum Excuse { CANCELLED, CALLER_TIMEOUT, QUEUED }

  final String contract;
  final WaitQueue queue = new WaitQueue(this);
  final RetryDetector retryDetector = new RetryDetector();
  final OwnUrl ownUrl = new OwnUrl();
  final CallCounts servedCounts = new CallCounts();
  /** The calls before this process had any settings for the contract. */
  final CallCounts unservedCounts = new CallCounts();
  volatile boolean isUnserved;

  private final LiveBreaker breaker;
  private final Trials trials = new Trials();
  private final ShortAttempts shortAttempts;
  private final Map<Duration, SlidingWindow> windows = new HashMap<>();
  private final Share share = new Share();
  private final SlidingWindow budgetCalls = new SlidingWindow(BUDGET_WINDOW);
  private final SlidingWindow budgetRetries = new SlidingWindow(BUDGET_WINDOW);
  private final Runnable reportSoon;
  private List<Contract.Limit> limits = List.of();
  private Contract.RetryBudget retryBudget;
  private Duration totalTimeout;
  private String awaitedLimit = "";
  private boolean awaitsShare;
  private boolean hasTimeouts;
  private int maxConcurrentCalls;
  private int openAttempts;

  Gate(String contract, LiveBreaker breaker, Runnable reportSoon) {
    this.reportSoon = reportSoon;
    this.contract = contract;
    this.breaker = breaker;
    shortAttempts = new ShortAttempts(contract);
  }

  /** Applies the contract's settings, or null if it has none. */
  synchronized void configure(Contract settings) {
    breaker.configure(settings == null ? null : settings.breaker());
    limits = settings == null ? List.of() : settings.limits();
    retryBudget = settings == null ? null : settings.retryBudget();
    totalTimeout = settings == null ? null : settings.timeouts().longestWait();
    hasTimeouts = settings != null && settings.timeouts().limitsHeaders();
    maxConcurrentCalls = settings == null ? 0 : settings.maxConcurrentCalls();
    limits.forEach(limit -> windows.computeIfAbsent(limit.window(), SlidingWindow::new));
  }

  synchronized Admission enter(long deadline, boolean isRetry) throws CircuitOpenException, LimitReachedException {
    LiveBreaker.Status permit = breaker.admit();
    if (permit == null) {
      throw new CircuitOpenException(contract);
    }
    if (maxConcurrentCalls > 0 && openAttempts >= maxConcurrentCalls) {
      breaker.cancel(permit);
      throw new LimitReachedException(contract, "max_concurrent_calls", Duration.ZERO, false);
    }
    long now = System.nanoTime();
    Share.Shortage shortage = findShortage(now, deadline);
    if (shortage == null) {
      countAttempt(isRetry, now);
    }
    if (hasSharedLimits() && share.shouldAsk()) {
      reportSoon.run();
    }
    if (shortage == null) {
      if (breaker.isTrial(permit)) {
        trials.start(now);
      }
      return new Admission(permit, 0);
    }
    breaker.cancel(permit);
    long wait = shortage.waitNanos();
    if (shortage.letsCallWait() && wait < deadline - now) {
      awaitedLimit = shortage.limit().name();
      awaitsShare = shortage.isShare();
      return new Admission(null, wait);
    }
    throw new LimitReachedException(contract, shortage.limit().name(), Duration.ofNanos(wait), shortage.isShare());
  }

  /** Returns how long a call that the breaker didn't admit waits for the trials, or null if it is rejected. */
  synchronized Trials.Wait planTrialWait(Trials.Wait previous) {
    return switch (breaker.status().state()) {
      case HALF_OPEN -> trials.planWait(previous, System.nanoTime());
      case CLOSED, FORCED_CLOSED -> new Trials.Wait(0, 0); // the last trial has just passed
      case OPEN, FORCED_OPEN -> null;
    };
  }

  /** Returns what prevents an attempt now, or null. */
  private Share.Shortage findShortage(long now, long deadline) {
    Share.Shortage shortage = checkShare(now, deadline);
    if (shortage != null) {
      return shortage;
    }
    for (Contract.Limit limit : limits) {
      long wait = windows.get(limit.window()).nanosUntilBelow(limit.calls(), now);
      // Only the registry knows when a calendar day ends.
      if (wait > 0 && limit.timeZone() == null) {
        return new Share.Shortage(limit, wait / 1e9, false);
      }
    }
    return null;
  }

  private Share.Shortage checkShare(long now, long deadline) {
    if (!hasSharedLimits()) {
      return null;
    }
    SlidingWindow second = windows.get(Duration.ofSeconds(1));
    long callsInSecond = second == null ? 0 : second.count(now);
    double totalS = totalTimeout.toMillis() / 1e3;
    return share.check(limits, callsInSecond, totalS, totalS - (deadline - now) / 1e9);
  }

  private void countAttempt(boolean isRetry, long now) {
    limits.forEach(limit -> windows.get(limit.window()).add(now));
    if (hasSharedLimits()) {
      share.take();
    }
    if (!isRetry && retryBudget != null) {
      budgetCalls.count(now); // drops expired steps, even if nothing is ever retried
      budgetCalls.add(now);
    }
    openAttempts++;
  }

  /** Returns whether a new call belongs behind those that wait. */
  synchronized boolean letsCallsWait() {
    Integration.BreakerState state = breaker.status().state();
    boolean isOpen = state == Integration.BreakerState.OPEN || state == Integration.BreakerState.FORCED_OPEN;
    return !isOpen && limits.stream().anyMatch(limit -> limit.action() == Contract.LimitAction.WAIT);
  }

  /** Returns the error for a call that can't wait any longer. It names the limit that last made a call wait. */
  synchronized LimitReachedException buildWaitError(Duration retryIn) {
    return new LimitReachedException(contract, awaitedLimit, retryIn, awaitsShare);
  }

  /** Returns whether the retry budget allows another retry, and counts it if so. */
  synchronized boolean takeRetry() {
    if (retryBudget == null) {
      return true;
    }
    long now = System.nanoTime();
    long allowed = Math.max(retryBudget.minimumRetries(), budgetCalls.count(now) * retryBudget.sharePercent() / 100);
    if (budgetRetries.count(now) >= allowed) {
      return false;
    }
    budgetRetries.add(now);
    return true;
  }

  synchronized boolean hasSharedLimits() {
    return !limits.isEmpty() && limits.getFirst().isShared();
  }

  synchronized Map<String, Object> reportShare(boolean isLast) {
    Map<String, Object> report = share.report(limits);
    report.put("is_last", isLast);
    return report;
  }

  synchronized void acceptShare(JsonNode answer) {
    share.accept(answer);
  }

  synchronized void leave(LiveBreaker.Status permit, boolean failed, long nanos) {
    openAttempts--;
    boolean wasTrial = breaker.isTrial(permit);
    breaker.record(permit, failed, nanos);
    if (wasTrial && !breaker.isTrial(permit)) {
      trials.finish();
    }
    shortAttempts.reset();
  }

  /** Gives back the permit of an attempt that says nothing about the provider. */
  synchronized void cancel(LiveBreaker.Status permit, Excuse excuse, long startedAt) {
    long now = System.nanoTime();
    boolean isCancelled = excuse == Excuse.CANCELLED;
    openAttempts--;
    if (breaker.isTrial(permit)) {
      trials.abandon(startedAt, isCancelled, breaker.openSeconds(), now);
    }
    breaker.cancel(permit);
    if (hasTimeouts && excuse != Excuse.QUEUED && shortAttempts.count(now - startedAt, isCancelled, now)) {
      reportSoon.run();
    }
  }

  synchronized OptionalLong reportCallerTimeoutMs() {
    return shortAttempts.report(System.nanoTime());
  }

  synchronized LiveBreaker.Status breakerStatus() {
    return breaker.status();
  }

  /** Returns where a call that starts now is counted. */
  CallCounts selectCounts() {
    return isUnserved ? unservedCounts : servedCounts;
  }

  Integration.Counters counters() {
    return sumCounts().counters();
  }

  Integration.Attempts attempts() {
    return sumCounts().attempts();
  }

  private CallCounts sumCounts() {
    var sum = new CallCounts();
    servedCounts.addTo(sum);
    unservedCounts.addTo(sum);
    return sum;
  }
}
