package integrationregistry;

import java.io.IOException;
import java.time.Duration;

/** A rate limit is reached, so nothing was sent. */
public final class LimitReachedException extends IOException {
  private final Duration retryIn;

  LimitReachedException(String contract, String limit, Duration retryIn) {
    super(contract + ": the limit " + limit + " is reached; try again in " + retryIn.toMillis() + " ms");
    this.retryIn = retryIn;
  }

  /** Returns the time until the limit allows another call. */
  public Duration retryIn() {
    return retryIn;
  }
}
