package integrationregistry;

import java.net.http.HttpTimeoutException;
import java.util.concurrent.TimeUnit;

/** Follows a body that may outlast its headers, and counts the whole call once. It holds no part of the response. */
final class BodyProgress {
  /** A reader that asks for nothing for this long has dropped the body. */
  private static final long ABANDONED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private enum Outcome { SUCCESS, BROKEN, SIGNED_TIMEOUT, OWN_TIMEOUT }

  private final CallCounts counts;
  private final long startedAt;
  /** Whether the client's latency and metrics include the body. Otherwise they stop when the response is handed over. */
  private final boolean isInMetrics;

  private boolean isHandedOver;
  /** How the call was counted when it was handed over. */
  private CallCounts.Ending ending;
  private boolean wasRetried;
  private long shownTimeoutNanos;
  private boolean hasBegun;
  private boolean isReaderWaiting;
  private long lastUsedAt;
  /** Null until the transfer is over, which the caller may learn later or never. */
  private Outcome outcome;
  private long endedAt;
  private boolean hasEnded;
  private boolean wasReviewed;
  private boolean isCounted;
  private boolean isLatencyCounted;

  BodyProgress(CallCounts counts, long startedAt, boolean isInMetrics) {
    this.counts = counts;
    this.startedAt = startedAt;
    this.isInMetrics = isInMetrics;
  }

  /** Counts the call, because its caller gets this response. */
  synchronized void handOver(CallCounts.Ending ending, boolean wasRetried, long shownTimeoutNanos) {
    this.ending = ending;
    this.wasRetried = wasRetried;
    this.shownTimeoutNanos = shownTimeoutNanos;
    isHandedOver = true;
    lastUsedAt = System.nanoTime();
    if (outcome == Outcome.SUCCESS) {
      hasEnded = true;
      counts.countEndedCall(ending, wasRetried, lastUsedAt - startedAt);
      return;
    }
    counts.countCall(ending);
    if (!isInMetrics) {
      countLatency(lastUsedAt);
    }
    if (hasBegun) {
      counts.openBodies.addBegun(this);
      endIfNoticed();
    } else {
      counts.openBodies.addUnread(this);
    }
  }

  synchronized void startRead() {
    if (hasEnded) {
      return;
    }
    if (!hasBegun && isHandedOver && !isCounted) {
      counts.openBodies.addBegun(this);
    }
    hasBegun = true;
    isReaderWaiting = true;
    lastUsedAt = System.nanoTime();
    endIfNoticed();
  }

  synchronized void endRead() {
    isReaderWaiting = false;
    lastUsedAt = System.nanoTime();
  }

  /** Notes that the last byte or an error has arrived, whether or not anybody reads. The error may be null. */
  synchronized void endTransfer(Throwable error) {
    if (outcome == null) {
      outcome = classify(error);
      endedAt = System.nanoTime();
    }
    endIfNoticed();
  }

  /** Notes that the caller has got the whole body, or this error. */
  synchronized void end(Throwable error) {
    hasBegun = true;
    isReaderWaiting = true;
    endTransfer(error);
    countLatency(System.nanoTime());
  }

  /** Notes that the caller wants no more of the body. */
  synchronized void close() {
    if (hasEnded) {
      return;
    }
    endedAt = hasBegun && outcome == null ? System.nanoTime() : lastUsedAt;
    outcome = Outcome.SUCCESS;
    if (isHandedOver) {
      hasEnded = true;
      countWholeCall(ending.failed(), endedAt);
    }
  }

  synchronized boolean hasEnded() {
    return hasEnded;
  }

  /** Returns the call's age in nanoseconds if its body is being read, or else 0. Counts it if nobody seems to read. */
  synchronized long review(boolean isLast) {
    long now = System.nanoTime();
    boolean isDropped = !isReaderWaiting && now - lastUsedAt > ABANDONED_NANOS;
    if (hasBegun && outcome == null && !isDropped) {
      return now - startedAt;
    }
    if (wasReviewed || isLast || isDropped) {
      countLatency(lastUsedAt);
      countWholeCall(ending.failed(), lastUsedAt);
    }
    wasReviewed = true;
    return 0;
  }

  private void endIfNoticed() {
    boolean isNoticed = outcome == Outcome.SUCCESS ? hasBegun : isReaderWaiting;
    if (outcome == null || !isNoticed || !isHandedOver || hasEnded) {
      return;
    }
    hasEnded = true;
    if (outcome != Outcome.SUCCESS && !ending.failed()) {
      counts.countFailedBody(ending, outcome != Outcome.BROKEN, isInMetrics);
    }
    if (outcome == Outcome.OWN_TIMEOUT) {
      counts.countOwnTimeout(CallProgress.identifyTimeout(shownTimeoutNanos, endedAt - lastUsedAt));
    }
    countWholeCall(ending.failed() || outcome != Outcome.SUCCESS, endedAt);
  }

  private void countWholeCall(boolean failed, long until) {
    if (!isCounted) {
      isCounted = true;
      counts.countWholeCall(failed, wasRetried, until - startedAt);
      counts.openBodies.remove(this);
    }
  }

  private void countLatency(long until) {
    if (isHandedOver && !isLatencyCounted) {
      isLatencyCounted = true;
      counts.countLatency(until - startedAt);
    }
  }

  private static Outcome classify(Throwable error) {
    if (error == null) {
      return Outcome.SUCCESS;
    }
    if (error instanceof HttpTimeoutException) {
      return Outcome.SIGNED_TIMEOUT;
    }
    return TransportAttempt.findTimeout(error) == null ? Outcome.BROKEN : Outcome.OWN_TIMEOUT;
  }
}
