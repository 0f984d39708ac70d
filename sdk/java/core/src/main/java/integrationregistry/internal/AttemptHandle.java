package integrationregistry.internal;

import integrationregistry.StreamedCall;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URL;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** An attempt inside another client's transport. The transport's hooks say how to abort it, and if it was redirected. */
public final class AttemptHandle {
  private static final ThreadLocal<AttemptHandle> CURRENT = new ThreadLocal<>();

  private final long startedAt = System.nanoTime();
  private final Optional<Duration> limit;
  private volatile Runnable abort = () -> {};
  private volatile BooleanSupplier redirectCheck = () -> true;

  public AttemptHandle(Optional<Duration> limit) {
    this.limit = limit;
  }

  /** Returns the handle of the attempt that this thread is sending, or one that nobody reads. */
  public static AttemptHandle current() {
    AttemptHandle handle = CURRENT.get();
    return handle == null ? new AttemptHandle(Optional.empty()) : handle;
  }

  /** Runs a step with this handle as the current one. An interceptor may make a call of its own meanwhile. */
  public <R> R run(StreamedCall.Step<R> step) throws IOException {
    AttemptHandle outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return step.run();
    } finally {
      CURRENT.set(outer);
    }
  }

  public void abortWith(Runnable action) {
    abort = action;
  }

  public void abort() {
    abort.run();
  }

  public void checkRedirectsWith(BooleanSupplier check) {
    redirectCheck = check;
  }

  public void ruleOutRedirectsIf(BooleanSupplier proof) {
    BooleanSupplier earlierCheck = redirectCheck;
    redirectCheck = () -> earlierCheck.getAsBoolean() && !proof.getAsBoolean();
  }

  /** It is true unless the transport shows that it followed no redirect. */
  public boolean mayBeRedirected() {
    return redirectCheck.getAsBoolean();
  }

  /** Returns a transport's timeout, where 0 means none, shortened so that it ends just after the attempt's time. */
  public int shortenMs(int ownMs) {
    if (limit.isEmpty()) {
      return ownMs;
    }
    long leftMs = Math.max(0, limit.get().minusNanos(System.nanoTime() - startedAt).toMillis()) + 5;
    return (int) Math.min(leftMs, ownMs > 0 ? ownMs : Integer.MAX_VALUE);
  }

  public void watch(HttpURLConnection connection) {
    URL firstUrl = connection.getURL();
    connection.setConnectTimeout(shortenMs(connection.getConnectTimeout())); // it can't be aborted while it connects
    abortWith(connection::disconnect);
    checkRedirectsWith(() -> connection.getURL() != firstUrl); // a redirect may lead to an equal URL
  }
}
