package integrationregistry;

import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Ends a response body at a deadline or a size. The timeout of an HttpRequest only covers the headers. */
final class BoundedBody<T> implements BodySubscriber<T> {
  private final BodySubscriber<T> target;
  private final long deadline;
  private long remainingBytes;
  private Flow.Subscription subscription;
  private Future<?> timer;
  private boolean isDone;

  /** The deadline is a value of System.nanoTime(). */
  BoundedBody(BodySubscriber<T> target, long deadline, long maxBytes) {
    this.target = target;
    this.deadline = deadline;
    this.remainingBytes = maxBytes;
  }

  @Override
  public CompletionStage<T> getBody() {
    return target.getBody();
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    this.subscription = subscription;
    target.onSubscribe(subscription);
    synchronized (this) {
      if (!isDone) {
        Runnable expire = () -> abort(new HttpTimeoutException("the response body didn't arrive in time"));
        timer = Threads.after(deadline - System.nanoTime(), TimeUnit.NANOSECONDS, expire);
      }
    }
  }

  @Override
  public synchronized void onNext(List<ByteBuffer> buffers) {
    for (ByteBuffer buffer : buffers) {
      remainingBytes -= buffer.remaining();
    }
    if (remainingBytes < 0) {
      abort(new IOException("the response is too large"));
    } else if (!isDone) {
      target.onNext(buffers);
    }
  }

  @Override
  public void onError(Throwable error) {
    if (finish()) {
      target.onError(error);
    }
  }

  @Override
  public void onComplete() {
    if (finish()) {
      target.onComplete();
    }
  }

  private void abort(IOException reason) {
    if (finish()) {
      target.onError(reason);
      subscription.cancel();
    }
  }

  private synchronized boolean finish() {
    if (timer != null) {
      timer.cancel(false);
    }
    boolean isFirst = !isDone;
    isDone = true;
    return isFirst;
  }
}
