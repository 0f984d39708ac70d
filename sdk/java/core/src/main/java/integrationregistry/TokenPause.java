package integrationregistry;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;

/**
 * After three failures in a row, asks a token endpoint at most once a second, and throws its last error for the other
 * calls. It is only used under the lock of its {@link Token}.
 */
final class TokenPause implements Supplier<String> {
  private static final int FAILURES_BEFORE_PAUSE = 3;
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  private final Supplier<String> source;
  private long failures;
  private long pausedAt;
  private Exception error;

  TokenPause(Supplier<String> source) {
    this.source = Objects.requireNonNull(source);
  }

  @Override
  public String get() {
    if (failures >= FAILURES_BEFORE_PAUSE && System.nanoTime() - pausedAt < PAUSE_NANOS) {
      throw TokenPause.<RuntimeException>rethrow(error);
    }
    pausedAt = System.nanoTime();
    try {
      String token = Token.clean(source.get());
      failures = 0;
      error = null;
      return token;
    } catch (Exception e) { // other languages of the JVM also throw checked exceptions here
      if (!isCancellation(e)) {
        failures++;
        error = e;
        pausedAt = System.nanoTime();
      }
      throw e;
    }
  }

  private static boolean isCancellation(Exception error) {
    boolean wasInterrupted = error instanceof InterruptedException || error.getCause() instanceof InterruptedException;
    return wasInterrupted || Thread.currentThread().isInterrupted() || error instanceof CancellationException;
  }

  @SuppressWarnings("unchecked")
  private static <E extends Exception> E rethrow(Exception error) throws E {
    throw (E) error;
  }
}
