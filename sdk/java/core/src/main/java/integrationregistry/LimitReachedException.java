package integrationregistry;

import java.io.IOException;
import java.time.Duration;

/** A rate limit is reached, so nothing was sent. */
public final class LimitReachedException extends IOException {
  private final Duration retryIn;

  LimitReachedException(String contract, String limit, Duration retryIn) {
    super("%s: the limit %s is reached; try again in %s ms; the request was not sent"
        .formatted(contract, limit, retryIn.toMillis()));
    this.retryIn = retryIn;
  }

  /** Returns the time until the limit allows another call. */
  public Duration retryIn() {
    return retryIn;
  }
}
