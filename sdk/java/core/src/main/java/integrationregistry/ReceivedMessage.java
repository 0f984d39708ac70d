package integrationregistry;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/** One delivery. It remembers its tries, so pass the same object when you ask again. */
public final class ReceivedMessage {
  private static final Pattern ID_PLACE = Pattern.compile("cloudevents|message_id|(header|body):.+");
  private static final List<String> ID_HEADERS = List.of("ce_id", "ce-id", "cloudEvents_id", "cloudEvents:id");
  private static final ObjectReader READER =
      Field.JSON.readerFor(JsonNode.class).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  record Identity(String eventId, String source) {}

  final String topic;
  final Map<String, Object> headers;
  boolean isOrdered;
  String queue;
  String routingKey;
  byte[] key;
  int tryNumber;
  int outageCount;
  int interruptionCount;
  MessageAnswer publication;
  private final byte[] body;
  private String idPlace = "cloudevents";
  private String messageId;
  private String source;
  private JsonNode document;

  /** The headers may be null. */
  public ReceivedMessage(String topic, byte[] body, Map<String, ?> headers) {
    this.topic = Objects.requireNonNull(topic, "topic");
    this.body = body;
    this.headers = headers == null ? Map.of() : new HashMap<>(headers);
    tryNumber = OutcomeHeaders.parseTryNumber(this.headers.get(OutcomeHeaders.TRY_HEADER));
  }

  /** Says where the ID is: "cloudevents", the default, "message_id", "header:NAME", or "body:PATH" with dots. */
  public ReceivedMessage idFrom(String place) {
    idPlace = requireIdPlace(place);
    return this;
  }

  public ReceivedMessage messageId(String messageId) {
    this.messageId = messageId;
    return this;
  }

  /** Replaces the event's own source. */
  public ReceivedMessage source(String source) {
    this.source = source;
    return this;
  }

  /** Keeps strict order even while no settings say so. */
  public ReceivedMessage ordered(boolean isOrdered) {
    this.isOrdered = isOrdered;
    return this;
  }

  /** Only for RabbitMQ. A failing message then waits in a queue of its own. */
  public ReceivedMessage queue(String queue, String routingKey) {
    this.queue = queue;
    this.routingKey = routingKey;
    return this;
  }

  public String topic() {
    return topic;
  }

  /** Returns a copy, or null for a tombstone of Kafka. */
  public byte[] body() {
    return body == null ? null : body.clone();
  }

  /** Returns a copy of the key that the loop for Kafka has read, or null. */
  public byte[] key() {
    return key == null ? null : key.clone();
  }

  /** Returns null if it is missing, and for bytes that aren't UTF-8, because two of them could become the same text. */
  public String header(String name) {
    if (headers.get(name) instanceof byte[] bytes) {
      String text = new String(bytes, StandardCharsets.UTF_8);
      return Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8)) ? text : null;
    }
    return Objects.toString(headers.get(name), null);
  }

  /** Returns the parsed body, or throws {@link UnprocessableException}. */
  public JsonNode json() {
    if (document == null) {
      document = parseBody();
    }
    return document;
  }

  /** A handler that failed may have changed it. */
  void forgetDocument() {
    document = null;
  }

  Identity readIdentity() {
    Identity own = idPlace.equals("cloudevents") ? readCloudEvent() : new Identity(readId(), null);
    if (own.eventId() == null) {
      throw new UnprocessableException("the message has no ID in " + idPlace);
    }
    return new Identity(own.eventId(), chooseText(source, chooseText(own.source(), topic)));
  }

  static String requireIdPlace(String place) {
    if (!ID_PLACE.matcher(place).matches()) {
      throw new IllegalArgumentException(
          "idFrom is \"" + place + "\": use cloudevents, message_id, header:NAME or body:PATH");
    }
    return place;
  }

  private Identity readCloudEvent() {
    for (String name : ID_HEADERS) {
      if (headers.containsKey(name)) {
        return new Identity(header(name), header(name.replace("id", "source")));
      }
    }
    if (json().hasNonNull("source") && !json().get("source").isTextual()) {
      throw new UnprocessableException("the source of the message is not text");
    }
    return new Identity(readField("id"), json().path("source").textValue());
  }

  private String readId() {
    if (idPlace.equals("message_id")) {
      return messageId;
    }
    String name = idPlace.substring(idPlace.indexOf(':') + 1);
    return idPlace.startsWith("header:") ? header(name) : readField(name);
  }

  private String readField(String path) {
    JsonNode part = json();
    for (String name : path.split("\\.")) {
      part = part.path(name);
    }
    return part.isIntegralNumber() ? part.asText() : part.textValue();
  }

  private JsonNode parseBody() {
    if (body == null || body.length == 0) {
      throw new UnprocessableException("the body is empty");
    }
    try {
      return READER.readTree(body);
    } catch (IOException e) {
      throw new UnprocessableException("the body isn't JSON: " + e.getMessage(), e);
    }
  }

  private static String chooseText(String preferred, String fallback) {
    return preferred == null || preferred.isEmpty() ? fallback : preferred;
  }
}
