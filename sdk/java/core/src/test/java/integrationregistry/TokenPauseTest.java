package integrationregistry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What is particular to the JVM. The behaviour that all SDKs share is tested by sdk/contract. */
class TokenPauseTest {
  private final AtomicInteger requests = new AtomicInteger();

  @Test
  void anInterruptedRequestIsNoFailure() {
    var pause = new TokenPause(() -> {
      requests.incrementAndGet();
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted");
    });
    for (int count = 0; count < 5; count++) {
      assertThrows(IllegalStateException.class, pause::get);
      Thread.interrupted();
    }
    assertEquals(5, requests.get());
  }

  @Test
  void aCheckedExceptionOfAnotherLanguageIsThrownAgain() {
    var error = new IOException("down");
    var pause = new TokenPause(() -> {
      requests.incrementAndGet();
      return throwUnchecked(error);
    });
    for (int count = 0; count < 5; count++) {
      assertSame(error, assertThrows(IOException.class, pause::get));
    }
    assertEquals(3, requests.get());
  }

  @SuppressWarnings("unchecked")
  private static <E extends Exception> String throwUnchecked(Exception error) throws E {
    throw (E) error;
  }
}
