package integrationregistry;

import java.io.IOException;
import java.time.Duration;

/** A rate limit is reached, or only this process's share of it, so nothing was sent. */
public final class LimitReachedException extends IOException {
  private final Duration retryIn;

  LimitReachedException(String contract, String limit, Duration retryIn, boolean isShare) {
    super("%s: %s; the request was not sent".formatted(contract, describeCause(limit, retryIn, isShare)));
    this.retryIn = retryIn;
  }

  private static String describeCause(String limit, Duration retryIn, boolean isShare) {
    if (isShare) {
      return "this process has no share of the limit %s left; the limit itself may have room".formatted(limit);
    }
    return "the limit %s is reached; try again in %s ms".formatted(limit, retryIn.toMillis());
  }

  /** Returns the time until the limit allows another call. */
  public Duration retryIn() {
    return retryIn;
  }
}
