package integrationregistry.internal;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.net.http.HttpHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.InflaterInputStream;

/** Tells from the beginning of an answer with status 200 how the call has ended. */
public final class GraphqlAnswer {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int MAX_ANSWER_BYTES = 1_048_576;
  private static final int START_BYTES = 128;
  private static final int BLOCK_BYTES = 2_048;
  private static final Pattern ENDLESS_TYPE = Pattern.compile("(?i)event-stream|multipart|ndjson|jsonl|json-seq");
  private static final Pattern HAS_DATA_OR_IS_NO_JSON =
      Pattern.compile("[\\s\\[]*(?:\\{\\s*\"data\"\\s*:\\s*\\{\\s*\"(?!__)\\w+\"\\s*:\\s*[^\\sn]|[^\\s\\[{])");
  /** The client then sends the whole query. As a failure, this would end each trial of a half-open breaker. */
  private static final Pattern UNKNOWN_HASH = Pattern.compile("(?i)persisted_?query_?not_?(?:found|supported)");
  /** What REST answers with 404 or 422. Only whole values count, because "getaddrinfo ENOTFOUND" tells of an outage. */
  private static final Pattern CALLERS_FAULT = Pattern.compile("(?i)not.?found|bad.?user.?input|validation");
  /** What REST answers with 403 or 401. */
  private static final List<String> REFUSALS = List.of("FORBIDDEN", "UNAUTHENTICATED");

  private final ByteArrayOutputStream received = new ByteArrayOutputStream();
  private volatile boolean needsMore;

  public GraphqlAnswer(int status, HttpHeaders headers) {
    needsMore = status == 200 && !ENDLESS_TYPE.matcher(headers.firstValue("Content-Type").orElse("")).find();
  }

  public boolean needsMore() {
    return needsMore;
  }

  /** Copies what it needs, and leaves the buffer as it is. */
  public void add(ByteBuffer buffer) {
    for (ByteBuffer rest = buffer.duplicate(); needsMore && rest.hasRemaining(); ) {
      byte[] block = new byte[Math.min(rest.remaining(), BLOCK_BYTES)];
      rest.get(block);
      boolean isStart = received.size() < BLOCK_BYTES;
      received.writeBytes(block);
      needsMore =
          isStart ? !HAS_DATA_OR_IS_NO_JSON.matcher(decode(START_BYTES)).lookingAt() : received.size() <= MAX_ANSWER_BYTES;
    }
  }

  /** Reads what it needs, and returns a stream that still has the whole body. */
  public InputStream readAhead(InputStream body) throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    int count;
    while (needsMore && (count = body.read(block)) >= 0) {
      add(ByteBuffer.wrap(block, 0, count));
    }
    if (body instanceof ByteArrayInputStream) {
      body.reset();
      return body;
    }
    var whole = new PushbackInputStream(body, received.size() + 1) {
      /** The JDK's method would wait for further bytes before it returns those that it has. */
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int unread = buf == null ? 0 : buf.length - pos;
        return super.read(target, offset, unread > 0 ? Math.min(length, unread) : length);
      }
    };
    whole.unread(received.toByteArray());
    return whole;
  }

  /** What can't be read is judged by its status. */
  public GraphqlOutcome judge(List<String> callerErrorCodes) {
    if (!needsMore) {
      return GraphqlOutcome.SUCCESS;
    }
    try {
      JsonNode body = JSON.readTree(decode(MAX_ANSWER_BYTES));
      Iterable<JsonNode> batch = body.isArray() ? body : List.of(body);
      var outcomes = new ArrayList<GraphqlOutcome>();
      batch.forEach(answer -> outcomes.add(judgePart(answer, callerErrorCodes)));
      return outcomes.stream().max(Comparator.naturalOrder()).orElse(GraphqlOutcome.SUCCESS);
    } catch (IOException _) {
      return GraphqlOutcome.SUCCESS;
    }
  }

  private static GraphqlOutcome judgePart(JsonNode answer, List<String> callerErrorCodes) {
    JsonNode fields = answer.path("data");
    JsonNode error = answer.path("errors").get(0);
    if (error == null || hasData(fields)) {
      return GraphqlOutcome.SUCCESS;
    }
    List<String> codes = listCodes(error);
    if (codes.stream().anyMatch(REFUSALS::contains)) {
      return GraphqlOutcome.REFUSAL;
    }
    boolean isCallersFault = codes.stream().anyMatch(CALLERS_FAULT.asMatchPredicate().or(callerErrorCodes::contains));
    boolean isUnknownHash = !fields.isObject() && UNKNOWN_HASH.matcher(error.toString()).find();
    return isCallersFault || isUnknownHash ? GraphqlOutcome.MISTAKE : GraphqlOutcome.FAILURE;
  }

  private static boolean hasData(JsonNode fields) {
    if (!fields.isObject()) {
      return !fields.isNull() && !fields.isMissingNode();
    }
    for (var names = fields.fieldNames(); names.hasNext(); ) {
      String name = names.next();
      if (!name.equals("__typename") && fields.hasNonNull(name)) {
        return true;
      }
    }
    return false;
  }

  private static List<String> listCodes(JsonNode error) {
    var codes = new ArrayList<String>();
    for (JsonNode part : List.of(error, error.path("extensions"))) {
      if (!part.isObject()) {
        continue;
      }
      for (JsonNode code : part) {
        if (code.isTextual() || code.isIntegralNumber()) {
          codes.add(code.asText());
        }
      }
    }
    return codes;
  }

  private String decode(int maxBytes) {
    try (InputStream body = decompress(received.toByteArray())) {
      return new String(body.readNBytes(maxBytes), StandardCharsets.UTF_8);
    } catch (IOException _) {
      return ""; // too little has arrived
    }
  }

  /** The first byte tells, because some clients decompress a body and keep its Content-Encoding. */
  private static InputStream decompress(byte[] body) throws IOException {
    var stream = new ByteArrayInputStream(body);
    return switch (body.length == 0 ? 0 : body[0]) {
      case 0x1f -> new GZIPInputStream(stream);
      case 0x78 -> new InflaterInputStream(stream);
      default -> stream;
    };
  }
}
