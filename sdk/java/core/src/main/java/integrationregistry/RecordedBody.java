package integrationregistry;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;

/** Keeps the bytes of a request's body while they are sent, because a second reading may give other bytes or none. */
final class RecordedBody implements BodyPublisher {
  private static final long MAX_BYTES = 32L << 20;
  private static final Set<Class<?>> IN_MEMORY =
      Set.copyOf(List.of(BodyPublishers.ofString("").getClass(), BodyPublishers.ofByteArray(new byte[0]).getClass()));

  private final BodyPublisher source;
  private final long length;
  private final List<byte[]> chunks = new ArrayList<>();
  private long size;
  private boolean wasRead;
  private boolean hasEnded;

  private RecordedBody(BodyPublisher source) {
    this.source = source;
    length = source.contentLength();
  }

  /** Returns a body for all attempts of one call. */
  static BodyPublisher of(BodyPublisher body) {
    if (IN_MEMORY.contains(body.getClass()) || body.contentLength() == 0) {
      return body;
    }
    return new RecordedBody(body);
  }

  /** Returns no bytes unless the body is in memory. The JDK publishes such a body in the subscriber's thread. */
  static byte[] copyFromMemory(BodyPublisher body) {
    if (!IN_MEMORY.contains(body.getClass())) {
      return new byte[0];
    }
    ByteBuffer copy = ByteBuffer.allocate((int) body.contentLength());
    body.subscribe(new Copier(copy));
    return copy.array();
  }

  /** Returns whether another attempt would send the same bytes. */
  static boolean canResend(HttpRequest request) {
    return !(request.bodyPublisher().orElse(null) instanceof RecordedBody body) || body.canResend();
  }

  @Override
  public long contentLength() {
    return length;
  }

  @Override
  public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
    selectPublisher().subscribe(subscriber);
  }

  private synchronized boolean canResend() {
    return !wasRead || isComplete() || isFile();
  }

  /** A file that wasn't kept is read again. The JDK fails the attempt if its length has changed. */
  private boolean isFile() {
    return source.getClass().getName().startsWith("jdk.internal.net.http.RequestPublishers$File");
  }

  private boolean isComplete() {
    return size <= MAX_BYTES && (hasEnded || size == length);
  }

  private synchronized Flow.Publisher<ByteBuffer> selectPublisher() {
    if (!wasRead) {
      wasRead = true;
      return subscriber -> source.subscribe(new Recorder(subscriber));
    }
    if (isComplete()) {
      return BodyPublishers.ofByteArrays(List.copyOf(chunks));
    }
    if (isFile()) {
      return source;
    }
    var refusal = new SubmissionPublisher<ByteBuffer>();
    refusal.closeExceptionally(new IOException("the request's body can't be sent again"));
    return refusal;
  }

  private synchronized void keep(ByteBuffer buffer) {
    size += buffer.remaining();
    if (size > MAX_BYTES || length > MAX_BYTES) {
      chunks.clear();
    } else if (buffer.hasRemaining()) {
      byte[] chunk = new byte[buffer.remaining()];
      buffer.duplicate().get(chunk);
      chunks.add(chunk);
    }
  }

  private synchronized void markEnd() {
    hasEnded = true;
  }

  private record Copier(ByteBuffer copy) implements Flow.Subscriber<ByteBuffer> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(ByteBuffer buffer) {
      copy.put(buffer);
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onComplete() {}
  }

  private final class Recorder implements Flow.Subscriber<ByteBuffer> {
    private final Flow.Subscriber<? super ByteBuffer> target;

    Recorder(Flow.Subscriber<? super ByteBuffer> target) {
      this.target = target;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      target.onSubscribe(subscription);
    }

    @Override
    public void onNext(ByteBuffer buffer) {
      keep(buffer);
      target.onNext(buffer);
    }

    @Override
    public void onError(Throwable error) {
      target.onError(error);
    }

    @Override
    public void onComplete() {
      markEnd();
      target.onComplete();
    }
  }
}
