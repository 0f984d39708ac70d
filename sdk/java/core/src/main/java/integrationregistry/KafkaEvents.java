package integrationregistry;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Handles each Kafka record once, and reports redriven ones as resolved. Needs kafka-clients on the class path. */
public final class KafkaEvents {
  private final Integration integration;
  private final ProcessedEvents events;
  private final String group;

  public KafkaEvents(Integration integration, ProcessedEvents events, String group) {
    this.integration = integration;
    this.events = events;
    this.group = group;
  }

  /** Takes the event's ID from the CloudEvents header {@code ce_id}. The offset is no ID: a redrive changes it. */
  public ProcessedEvents.Result processOnce(ConsumerRecord<?, ?> record, ProcessedEvents.Effect effect)
      throws SQLException {
    String eventId = header(record, "ce_id");
    if (eventId == null) {
      throw new IllegalArgumentException("the record has no header ce_id; pass the event's ID");
    }
    return processOnce(record, eventId, effect);
  }

  /** Commit the record's offset after either result. */
  public ProcessedEvents.Result processOnce(ConsumerRecord<?, ?> record, String eventId, ProcessedEvents.Effect effect)
      throws SQLException {
    ProcessedEvents.Result result = events.processOnce(eventId, group, effect);
    integration.resolved(header(record, "x-registry-attempt"));
    return result;
  }

  private static String header(ConsumerRecord<?, ?> record, String name) {
    Header header = record.headers().lastHeader(name);
    return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
  }
}
