package integrationregistry;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Tells a {@link BodyProgress} what happens to a body in the JDK's client. */
final class WatchedSubscriber<T> implements BodySubscriber<T> {
  private static final Class<?> STREAM_SUBSCRIBER = BodySubscribers.ofInputStream().getClass();
  private static final Class<?> LINES_HANDLER = BodyHandlers.ofLines().getClass();
  private static final String SPRINGS_RESPONSE = "org.springframework.http.client.JdkClientHttpResponse";

  private final BodySubscriber<T> target;
  private final BodyProgress progress;
  /** The JDK's streams ask for bytes before anybody reads, so only the stream itself shows its reader. */
  private final boolean readsAhead;

  WatchedSubscriber(BodyHandler<T> handler, ResponseInfo info, BodyProgress progress) {
    this.progress = progress;
    target = handler.apply(info);
    readsAhead = target.getClass() == STREAM_SUBSCRIBER || handler.getClass() == LINES_HANDLER;
  }

  @Override
  public CompletionStage<T> getBody() {
    return readsAhead ? target.getBody().thenApply(this::watch) : target.getBody();
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    target.onSubscribe(readsAhead ? subscription : new WatchedSubscription(subscription, progress));
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    target.onNext(buffers);
  }

  @Override
  public void onError(Throwable error) {
    progress.endTransfer(error);
    target.onError(error);
  }

  @Override
  public void onComplete() {
    progress.endTransfer(null);
    target.onComplete();
  }

  @SuppressWarnings("unchecked")
  private T watch(T body) {
    if (body instanceof InputStream stream) {
      return (T) new WatchedStream(stream);
    }
    var lines = (Stream<String>) body;
    Stream<String> watchedLines = StreamSupport.stream(new WatchedLines(lines.spliterator()), false);
    return (T) watchedLines.onClose(progress::close).onClose(lines::close);
  }

  private record WatchedSubscription(Flow.Subscription source, BodyProgress progress) implements Flow.Subscription {
    @Override
    public void request(long count) {
      progress.startRead();
      source.request(count);
    }

    @Override
    public void cancel() {
      progress.close();
      source.cancel();
    }
  }

  private final class WatchedLines extends Spliterators.AbstractSpliterator<String> {
    private final Spliterator<String> lines;

    WatchedLines(Spliterator<String> lines) {
      super(Long.MAX_VALUE, lines.characteristics());
      this.lines = lines;
    }

    @Override
    public boolean tryAdvance(Consumer<? super String> action) {
      progress.startRead();
      try {
        return lines.tryAdvance(action);
      } finally {
        progress.endRead();
      }
    }
  }

  private final class WatchedStream extends FilterInputStream {
    WatchedStream(InputStream body) {
      super(body);
    }

    @Override
    public int read() throws IOException {
      return watchRead(in::read);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return watchRead(() -> in.read(bytes, offset, length));
    }

    @Override
    public long skip(long count) throws IOException {
      return watchRead(() -> in.skip(count));
    }

    /** Spring closes a response by draining it, and hides any error of that from its caller. */
    @Override
    public long transferTo(OutputStream out) throws IOException {
      boolean isClosing = !progress.hasEnded() && StackWalker.getInstance()
          .walk(frames -> frames.limit(3).anyMatch(frame -> frame.getClassName().equals(SPRINGS_RESPONSE)));
      if (isClosing) {
        progress.close();
      }
      return super.transferTo(out);
    }

    @Override
    public void close() throws IOException {
      progress.close();
      in.close();
    }

    private <R> R watchRead(StreamedCall.Step<R> read) throws IOException {
      progress.startRead();
      try {
        return read.run();
      } finally {
        progress.endRead();
      }
    }
  }
}
