package integrationregistry;

import integrationregistry.internal.Libraries;
import java.util.HexFormat;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Passes the tracing headers of an incoming request on to the calls that this thread makes, until it is closed. */
public final class Tracing implements AutoCloseable {
  // W3C Trace Context. Versions after 00 may add fields at the end.
  private static final Pattern TRACEPARENT =
      Pattern.compile("(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})[0-9a-f]{16}-([0-9a-f]{2})(-.*)?");
  private static final Pattern PRINTABLE = Pattern.compile("[ -~]+");
  private static final boolean HAS_OPEN_TELEMETRY = Libraries.hasClass("io.opentelemetry.api.trace.Span");
  private static final Tracing NONE = new Tracing(null, null, null, null);
  private static final ThreadLocal<Tracing> CURRENT = ThreadLocal.withInitial(() -> NONE);

  private final Tracing outer;
  private final String requestId;
  private final String traceId;
  private final String tracestate;
  private final boolean isSampled;

  private Tracing(Tracing outer, String requestId, String traceparent, String tracestate) {
    Matcher parent = TRACEPARENT.matcher(traceparent == null ? "" : traceparent.strip());
    boolean isValid = parent.matches();
    this.outer = outer;
    this.requestId = keepIfPrintable(requestId);
    this.tracestate = isValid ? keepIfPrintable(tracestate) : null;
    traceId = isValid ? parent.group(1) : null;
    isSampled = isValid && (Integer.parseInt(parent.group(2), 16) & 1) == 1;
  }

  /** Takes the values of X-Request-ID, traceparent and tracestate. Each may be null. */
  public static Tracing open(String requestId, String traceparent, String tracestate) {
    CURRENT.set(new Tracing(CURRENT.get(), requestId, traceparent, tracestate));
    return CURRENT.get();
  }

  @Override
  public void close() {
    CURRENT.set(outer);
  }

  /** Adds the headers that the caller hasn't set. */
  static void addHeaders(Predicate<String> isSet, BiConsumer<String, String> setter, Settings.TracingHeaders settings) {
    Tracing incoming = CURRENT.get();
    if (settings.requestId() && !isSet.test("X-Request-ID")) {
      setter.accept("X-Request-ID", incoming.requestId == null ? UUID.randomUUID().toString() : incoming.requestId);
    }
    if (!settings.traceparent() || isSet.test("traceparent")) {
      return;
    }
    if (HAS_OPEN_TELEMETRY && ActiveSpan.exists()) {
      ActiveSpan.addHeaders(setter);
      return;
    }
    boolean isNew = incoming.traceId == null;
    String trace = isNew ? generateHex() + generateHex() : incoming.traceId;
    boolean isSampled =
        isNew ? ThreadLocalRandom.current().nextDouble(100) < settings.samplingPercent() : incoming.isSampled;
    setter.accept("traceparent", "00-" + trace + "-" + generateHex() + (isSampled ? "-01" : "-00"));
    if (incoming.tracestate != null) {
      setter.accept("tracestate", incoming.tracestate);
    }
  }

  private static String generateHex() {
    return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  private static String keepIfPrintable(String value) {
    return value != null && PRINTABLE.matcher(value).matches() ? value : null;
  }
}
