package integrationregistry;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a caller whose own timeout hides a hanging provider from the breaker. The gate's lock guards it. */
final class ShortAttempts {
  private static final Logger LOG = LoggerFactory.getLogger(Call.class);
  private static final int WARNING_COUNT = 5;
  private static final long SHORTEST_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long REPORTED_NANOS = TimeUnit.HOURS.toNanos(1);

  private final String contract;
  private int countInRow;
  private long countedAt;
  private long noticedAt;
  private OptionalLong timeoutMs = OptionalLong.empty();

  ShortAttempts(String contract) {
    this.contract = contract;
  }

  /** Returns whether there is something new to report. Attempts that are cancelled together count once. */
  boolean count(long nanos, boolean isCancelled, long now) {
    boolean isTogether = countInRow > 0 && now - countedAt < nanos / 2;
    if (isCancelled && (isTogether || nanos < SHORTEST_TIMEOUT_NANOS)) {
      return false;
    }
    countedAt = now;
    countInRow++;
    if (countInRow < WARNING_COUNT) {
      return false;
    }
    long ms = TimeUnit.NANOSECONDS.toMillis(nanos);
    if (timeoutMs.isEmpty()) {
      LOG.warn(
          "{}: the caller ended {} attempts in a row early, the last after {} ms. They don't count as failures, so a "
              + "hanging provider opens no breaker: remove the caller's timeout, or sign a shorter one",
          contract, WARNING_COUNT, ms);
    }
    boolean isNew = report(now).isEmpty();
    noticedAt = now;
    timeoutMs = OptionalLong.of(ms);
    return isNew;
  }

  void reset() {
    countInRow = 0;
  }

  /** Returns the caller's timeout in milliseconds, if it was noticed in the last hour. */
  OptionalLong report(long now) {
    if (now - noticedAt >= REPORTED_NANOS) {
      return OptionalLong.empty();
    }
    return timeoutMs;
  }
}
