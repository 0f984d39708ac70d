package integrationregistry;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** The daemon threads that all registries and clients share. They end when they are idle. */
final class Threads {
  static final ExecutorService WORKERS = Executors.newCachedThreadPool(Threads::newDaemonThread);
  /** For a later attempt, whose interceptors must not see what another call's code has left in a pooled thread. */
  static final Executor FRESH = task -> newDaemonThread(task).start();

  private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, Threads::newDaemonThread);
  private static final AtomicBoolean HAS_PLACEHOLDER = new AtomicBoolean();

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(1, TimeUnit.MINUTES);
    TIMER.allowCoreThreadTimeOut(true);
  }

  private Threads() {}

  static Future<?> after(long delay, TimeUnit unit, Runnable task) {
    // A task that becomes the first in the queue wakes the timer's thread. Without a placeholder, each call would.
    if (HAS_PLACEHOLDER.compareAndSet(false, true)) {
      TIMER.schedule(() -> HAS_PLACEHOLDER.set(false), 100, TimeUnit.MILLISECONDS);
    }
    return TIMER.schedule(() -> WORKERS.execute(task), delay, unit);
  }

  /** Returns an executor that runs one task after another. */
  static Executor inOrder() {
    return new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Threads::newDaemonThread);
  }

  /** The thread inherits no thread-locals, which may say who the creator's user is. */
  static Thread newDaemonThread(Runnable task) {
    var thread = new Thread(null, task, "integration-registry", 0, false);
    thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
    thread.setDaemon(true);
    return thread;
  }
}
