package integrationregistry;

import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Puts a time limit on work in the caller's thread, which keeps its thread-locals. It aborts and interrupts the work. */
final class Alarm {
  /** A transport may swallow an interrupt, or open its socket just after it was aborted. */
  private static final long REPEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  interface Work<T, E extends Exception> {
    T run() throws IOException, E;
  }

  private final Thread caller = Thread.currentThread();
  private final Runnable abort;
  private Future<?> timer;
  private boolean isStopped;
  private boolean hasInterrupted;

  private Alarm(Runnable abort) {
    this.abort = abort;
  }

  /** Whatever the work returns or throws after its time becomes an HttpTimeoutException. */
  static <T, E extends Exception> T run(Work<T, E> work, long nanos, Runnable abort) throws IOException, E {
    if (nanos <= 0) {
      throw createTimeout();
    }
    long deadline = System.nanoTime() + nanos;
    var alarm = new Alarm(abort);
    alarm.ringAfter(nanos);
    T content;
    try {
      content = work.run();
    } catch (Exception e) {
      if (System.nanoTime() - deadline < 0) {
        throw e;
      }
      HttpTimeoutException timeout = createTimeout();
      timeout.addSuppressed(e);
      throw timeout;
    } finally {
      alarm.stop();
    }
    if (System.nanoTime() - deadline >= 0) {
      Blocking.discardSoon(content, abort);
      throw createTimeout();
    }
    return content;
  }

  static HttpTimeoutException createTimeout() {
    return new HttpTimeoutException("the provider didn't respond in time");
  }

  private synchronized void ringAfter(long nanos) {
    timer = Threads.after(nanos, TimeUnit.NANOSECONDS, this::ring);
  }

  private void ring() {
    try {
      abort.run(); // first, because Apache's pool loses a connection whose waiting thread is only interrupted
    } finally {
      interrupt();
    }
  }

  private synchronized void interrupt() {
    if (isStopped) {
      return;
    }
    if (!caller.isInterrupted()) {
      hasInterrupted = true;
      caller.interrupt();
    }
    ringAfter(REPEAT_NANOS);
  }

  private synchronized void stop() {
    isStopped = true;
    timer.cancel(false);
    if (hasInterrupted) {
      Thread.interrupted();
    }
  }
}
