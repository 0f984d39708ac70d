package integrationregistry;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.function.BiConsumer;

/** OpenTelemetry's current span. This class may only be loaded if that library is present. */
final class ActiveSpan {
  private ActiveSpan() {}

  static boolean exists() {
    return Span.current().getSpanContext().isValid();
  }

  static void addHeaders(BiConsumer<String, String> setter) {
    W3CTraceContextPropagator.getInstance().inject(Context.current(), setter, BiConsumer::accept);
  }
}
