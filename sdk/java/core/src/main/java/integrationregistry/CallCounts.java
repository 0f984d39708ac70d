package integrationregistry;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The totals of one contract's calls since the process began. */
final class CallCounts {
  static final int[] LATENCY_BUCKETS_MS = {5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000};
  private static final long OWN_TIMEOUT_KEPT_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The counters in which a call counts, beside {@code calls}. */
  record Ending(boolean failed, boolean succeeded, boolean refused, boolean notFound) {
    static final Ending FAILURE = new Ending(true, false, false, false);
  }

  final OpenBodies openBodies = new OpenBodies();
  /** The caller's own timeout in the latest call, or 0 if it has none or its library hides it. */
  volatile long shownTimeoutNanos;

  private final long[] latencyBuckets = new long[LATENCY_BUCKETS_MS.length + 1];
  private final long[] successBuckets = new long[latencyBuckets.length];
  private final long[] failureBuckets = new long[latencyBuckets.length];
  private double sumMs;
  private long calls;
  private long failures;
  private long attempts;
  private long failedAttempts;
  private long retries;
  private long rejected;
  private long timeouts;
  private long succeeded;
  private long refused;
  private long notFound;
  private long credentialFailures;
  private long reportOnlyFailures;
  private long reportOnlyTimeouts;
  private long slowestSuccessNanos;
  private long rescued;
  private long cancelled;
  private long ownTimeouts;
  private long ownTimeoutNanos;
  private long ownTimeoutAt;

  synchronized void countAttempt(boolean isRetry) {
    attempts++;
    retries += isRetry ? 1 : 0;
  }

  synchronized void countFailedAttempt() {
    failedAttempts++;
  }

  synchronized void countTimeout() {
    timeouts++;
  }

  synchronized void countRejection() {
    rejected++;
  }

  synchronized void countCredentialFailure() {
    credentialFailures++;
  }

  synchronized void countCancellation() {
    cancelled++;
  }

  synchronized void countOwnTimeout(long nanos) {
    ownTimeouts++;
    ownTimeoutNanos = nanos;
    ownTimeoutAt = System.nanoTime();
  }

  /** Counts a call that has no body left to wait for. */
  synchronized void countEndedCall(Ending ending, boolean wasRetried, long nanos) {
    countCall(ending);
    countLatency(nanos);
    countWholeCall(ending.failed(), wasRetried, nanos);
  }

  synchronized void countCall(Ending ending) {
    calls++;
    failures += ending.failed() ? 1 : 0;
    succeeded += ending.succeeded() ? 1 : 0;
    refused += ending.refused() ? 1 : 0;
    notFound += ending.notFound() ? 1 : 0;
  }

  synchronized void countLatency(long nanos) {
    latencyBuckets[findBucket(nanos)]++;
    sumMs += nanos / 1e6;
  }

  synchronized void countWholeCall(boolean failed, boolean wasRetried, long nanos) {
    if (failed) {
      failureBuckets[findBucket(nanos)]++;
      return;
    }
    successBuckets[findBucket(nanos)]++;
    slowestSuccessNanos = Math.max(slowestSuccessNanos, nanos);
    rescued += wasRetried ? 1 : 0;
  }

  /** Turns a call that was counted as no failure into one. */
  synchronized void countFailedBody(Ending counted, boolean timedOut, boolean isInMetrics) {
    succeeded -= counted.succeeded() ? 1 : 0;
    if (isInMetrics) {
      failures++;
      timeouts += timedOut ? 1 : 0;
    } else {
      reportOnlyFailures++;
      reportOnlyTimeouts += timedOut ? 1 : 0;
    }
  }

  synchronized boolean hasCalls() {
    return calls + cancelled > 0;
  }

  synchronized Integration.Counters counters() {
    return new Integration.Counters(calls, failures, retries, rejected, timeouts);
  }

  synchronized Integration.Attempts attempts() {
    return new Integration.Attempts(attempts, failedAttempts);
  }

  /** Adds the totals that metrics show to a sum that no other thread has. */
  synchronized void addTo(CallCounts sum) {
    sum.calls += calls;
    sum.failures += failures;
    sum.attempts += attempts;
    sum.failedAttempts += failedAttempts;
    sum.retries += retries;
    sum.rejected += rejected;
    sum.timeouts += timeouts;
  }

  Map<String, Object> report(boolean isLast) {
    long longestOpenNanos = openBodies.review(isLast); // without this lock, which a body takes after its own
    return describe(longestOpenNanos);
  }

  private synchronized Map<String, Object> describe(long longestOpenNanos) {
    var report = new HashMap<String, Object>(Map.of("calls", calls, "retries", retries, "rejected", rejected));
    report.put("failures", failures + reportOnlyFailures);
    report.put("timeouts", timeouts + reportOnlyTimeouts);
    report.put("attempts", attempts);
    report.put("failed_attempts", failedAttempts);
    report.put("succeeded", succeeded);
    report.put("refused", refused);
    report.put("not_found", notFound);
    report.put("credential_failures", credentialFailures);
    report.put("latency", Map.of("buckets", latencyBuckets.clone(), "sum_ms", Math.round(sumMs)));
    report.put("whole_calls", describeWholeCalls(longestOpenNanos));
    return report;
  }

  private Map<String, Object> describeWholeCalls(long longestOpenNanos) {
    var report = new HashMap<String, Object>(Map.of(
        "successes", successBuckets.clone(),
        "failures", failureBuckets.clone(),
        "slowest_success_ms", roundUpToMs(slowestSuccessNanos),
        "longest_open_ms", roundUpToMs(longestOpenNanos),
        "rescued", rescued,
        "cancelled", cancelled,
        "own_timeouts", ownTimeouts));
    boolean isRecent = ownTimeouts > 0 && System.nanoTime() - ownTimeoutAt < OWN_TIMEOUT_KEPT_NANOS;
    long timeoutNanos = isRecent ? ownTimeoutNanos : shownTimeoutNanos;
    report.put("own_timeout_ms", timeoutNanos > 0 ? roundUpToMs(timeoutNanos) : null);
    return report;
  }

  private static int findBucket(long nanos) {
    long ms = roundUpToMs(nanos);
    int bucket = 0;
    while (bucket < LATENCY_BUCKETS_MS.length && ms > LATENCY_BUCKETS_MS[bucket]) {
      bucket++;
    }
    return bucket;
  }

  private static long roundUpToMs(long nanos) {
    return (nanos + 999_999) / 1_000_000;
  }
}
