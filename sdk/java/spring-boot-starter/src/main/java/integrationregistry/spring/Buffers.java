package integrationregistry.spring;

import java.io.ByteArrayOutputStream;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import reactor.core.publisher.Flux;

/** Converts between the buffers of WebFlux and plain bytes. */
final class Buffers {
  private Buffers() {}

  /** Copies the buffer's bytes, and releases it. */
  static void drain(ByteArrayOutputStream target, DataBuffer buffer) {
    byte[] bytes = new byte[buffer.readableByteCount()];
    buffer.read(bytes);
    DataBufferUtils.release(buffer);
    target.writeBytes(bytes);
  }

  static Flux<DataBuffer> wrap(byte[] body) {
    return Flux.just(body).filter(bytes -> bytes.length > 0).map(DefaultDataBufferFactory.sharedInstance::wrap);
  }
}
