package integrationregistry;

import integrationregistry.internal.AttemptHandle;
import integrationregistry.internal.GraphqlAnswer;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One call through another HTTP client, whose response is handed over as soon as it begins. The call lasts until the
 * {@link #end} of its body. The contents of other attempts are closed. It is for adapters, such as those for Spring.
 */
public final class StreamedCall<T extends AutoCloseable> {
  /** Sends an attempt in the caller's thread. It must block only in {@link #awaitHeaders} and {@link #readAhead}. */
  @FunctionalInterface
  public interface Sender<T> {
    Transport.Reply<T> send(HttpRequest attempt) throws IOException;
  }

  @FunctionalInterface
  public interface Step<R> {
    R run() throws IOException;
  }

  private final Call<T> call;
  /** Held by the worker that reads or closes the body. Most streams break if two threads use them at once. */
  private final Lock bodyLock = new ReentrantLock();
  private HttpRequest attempt;
  private AttemptHandle handle;
  private volatile boolean isBodyRead;

  StreamedCall(Call<T> call) {
    this.call = call;
    call.isStreamed = true;
    call.body = call.progress.createBody(true);
  }

  /** Returns whether the request may be sent more than once, so that its body must be kept. */
  public boolean mayResend() {
    return call.mayResend;
  }

  /** Returns whether an attempt may have to be aborted, or asked about its redirects. */
  public boolean needsHooks() {
    return call.mayResend || call.contract.timeouts().limitsHeaders();
  }

  void shorten(long deadline) {
    call.progress.shorten(deadline);
  }

  void showOwnTimeout(int ms) {
    call.progress.showOwnTimeout(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  /** Says that the URI is still relative. If the transport refuses it, with whatever error, the call counts as failed. */
  public void markAddressMissing() {
    call.progress.markAddressMissing();
  }

  /** Returns whether the adapter must add {@link Duplicates#OUTCOME_UNKNOWN_HEADER} to the response. */
  public boolean isOutcomeUnknown() {
    return call.progress.isOutcomeUnknown();
  }

  /** Makes the current attempt the last one. */
  public void forbidResending() {
    call.forbidResending();
  }

  public CompletableFuture<HttpResponse<T>> sendAsync(Transport<T> transport) {
    return new AsyncCall<>(call, _ -> call.sendAttempt(transport)).start();
  }

  /** Returns the content of the last attempt, or throws its error. */
  public T send(Sender<T> sender) throws IOException {
    try {
      IOException error = null;
      while (!call.isDone()) {
        call.await();
        if (call.admit()) {
          error = sendAttempt(sender);
        }
      }
      if (error != null) {
        throw error;
      }
      return call.result().body();
    } catch (InterruptedException _) {
      throw restoreInterrupt();
    } finally {
      if (Thread.currentThread().isInterrupted()) {
        call.progress.markCancelled();
      }
      call.close();
    }
  }

  /** Returns the attempt's error, or null. */
  private IOException sendAttempt(Sender<T> sender) throws IOException {
    attempt = call.startAttempt();
    handle = new AttemptHandle(attempt.timeout(), timeLeft());
    call.abortTransport = handle::abort;
    handle.checkRedirectsWith(call::followsRedirects); // unless the adapter knows better
    call.transportRedirectCheck = handle::mayBeRedirected;
    try {
      call.onResponse(TransportAttempt.convertReply(attempt, sender.send(attempt)));
      return null;
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      boolean isTimeOver = call.progress.hasHeaders() ? isOver(timeLeft()) : isOver(timeForHeaders());
      call.onError(isTimeOver && e instanceof HttpTimeoutException ? e : (IOException) TransportAttempt.convertError(e));
      return e;
    }
  }

  /** Runs the step in the caller's thread, which is interrupted when the time is over. */
  public <R> R awaitHeaders(Step<R> step) throws IOException {
    Optional<Duration> limit = timeForHeaders();
    R response = handle.run(limit.isEmpty() ? step : () -> Alarm.run(step::run, limit.get().toNanos(), handle::abort));
    call.progress.receiveHeaders();
    return response;
  }

  /**
   * Reads as much of an attempt's GraphQL answer as shows whether it has failed, and returns the whole body. Returns
   * null if nothing had to be read. After an error, the reply is closed.
   */
  public InputStream readAhead(Transport.Reply<T> reply, Step<InputStream> openBody) throws IOException {
    if (!call.contract.readsGraphql()) {
      return null;
    }
    var answer = new GraphqlAnswer(reply.status(), reply.headers());
    call.graphqlJudge = answer::judge;
    if (!answer.needsMore()) {
      return null;
    }
    Step<InputStream> read = () -> answer.readAhead(openBody.run());
    try {
      return timeLeft().isEmpty() ? read.run() : readOrAbort(read);
    } catch (IOException | RuntimeException e) {
      Threads.WORKERS.execute(() -> closeAlone(() -> Blocking.discard(reply.content())));
      // Reactor Netty reports a broken body as an unchecked exception.
      if (e instanceof RuntimeException && e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /** Runs a step that may wait for the body of the response that was handed over. */
  public <R> R awaitBody(Step<R> step) throws IOException {
    startRead();
    try {
      return isBodyRead || timeLeft().isEmpty() ? step.run() : readOrAbort(step);
    } catch (IOException | RuntimeException e) {
      if (TransportAttempt.findTimeout(e) != null) {
        end(e);
      }
      throw e;
    } finally {
      call.body.endRead();
    }
  }

  /** Says that the caller now waits for more of the body. {@link #watch} and {@link #awaitBody} do so themselves. */
  public void startRead() {
    call.body.startRead();
  }

  /** Returns the time that is left for the body, if it has a limit. */
  public Optional<Duration> timeLeft() {
    if (!call.contract.timeouts().limitsBody()) {
      return Optional.empty();
    }
    return Optional.of(subtractElapsed(Duration.ofNanos(call.progress.attemptNanos())));
  }

  /** Returns a stream that ends on time, and ends the call with it. */
  public InputStream watch(InputStream body) {
    var watchedBody = new WatchedBody(body);
    // With a time limit, each read changes threads, so it should fetch more than a byte.
    return timeLeft().isEmpty() ? watchedBody : new BufferedInputStream(watchedBody);
  }

  /** Closes a response, and ends the call. Some clients first read the rest of the body, which may take too long. */
  public void close(Closeable response) throws IOException {
    call.body.close();
    Optional<Duration> limit = timeLeft();
    try {
      if (limit.isEmpty() || isBodyRead) {
        response.close();
      } else {
        var closing = new CompletableFuture<Boolean>();
        Threads.WORKERS.execute(() -> {
          closeAlone(response);
          closing.complete(true);
        });
        if (!closing.completeOnTimeout(false, limit.get().toNanos(), TimeUnit.NANOSECONDS).join()) {
          Threads.WORKERS.execute(call.abortTransport);
        }
      }
    } finally {
      end(null);
    }
  }

  /** Ends the call, once. The error is that of its body, or null. */
  public void end(Throwable error) {
    call.body.end(error);
  }

  private Optional<Duration> timeForHeaders() {
    return attempt.timeout().map(this::subtractElapsed);
  }

  private static boolean isOver(Optional<Duration> limit) {
    return limit.isPresent() && limit.get().isZero();
  }

  private Duration subtractElapsed(Duration limit) {
    long elapsedNanos = System.nanoTime() - call.progress.attemptStartedAt();
    return Duration.ofNanos(Math.max(0, limit.toNanos() - elapsedNanos));
  }

  private long measureNanosLeft() {
    return timeLeft().orElseThrow().toNanos();
  }

  private <R> R readOrAbort(Step<R> read) throws IOException {
    try {
      return Blocking.run(() -> readAlone(read), measureNanosLeft());
    } catch (HttpTimeoutException e) {
      Threads.WORKERS.execute(call.abortTransport);
      throw e;
    } catch (InterruptedException _) {
      Threads.WORKERS.execute(call.abortTransport);
      throw restoreInterrupt();
    }
  }

  private <R> R readAlone(Step<R> read) throws IOException {
    bodyLock.lock();
    try {
      return read.run();
    } finally {
      bodyLock.unlock();
    }
  }

  /** Waits for a read that outlived the call. If nothing else ends that read, closing the body may. */
  private void closeAlone(Closeable response) {
    boolean isLocked = false;
    try {
      isLocked = bodyLock.tryLock(measureNanosLeft() > 0 ? 0 : call.progress.attemptNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    Blocking.discard(response);
    if (isLocked) {
      bodyLock.unlock();
    }
  }

  private static InterruptedIOException restoreInterrupt() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("the request was interrupted");
  }

  private final class WatchedBody extends InputStream {
    private final InputStream body;

    WatchedBody(InputStream body) {
      this.body = body;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      try {
        int count =
            timeLeft().isEmpty() ? awaitBody(() -> body.read(target, offset, length)) : readInTime(target, offset, length);
        if (count < 0) {
          isBodyRead = true;
          end(null);
        }
        return count;
      } catch (IOException | RuntimeException e) {
        end(e);
        throw e;
      }
    }

    /** A read that returns too late must not write to the caller's array, which may have another use by then. */
    private int readInTime(byte[] target, int offset, int length) throws IOException {
      byte[] bytes = new byte[Math.min(length, 65_536)];
      int count = awaitBody(() -> body.read(bytes));
      System.arraycopy(bytes, 0, target, offset, Math.max(0, count));
      return count;
    }

    @Override
    public int available() throws IOException {
      return body.available();
    }

    @Override
    public void close() throws IOException {
      StreamedCall.this.close(body);
    }
  }
}
