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

  /**
   * Identifies the event by the CloudEvents headers {@code ce_source} and {@code ce_id}. The offset is no ID: a redrive
   * changes it.
   */
  public ProcessedEvents.Result processOnce(ConsumerRecord<?, ?> record, ProcessedEvents.Effect effect)
      throws SQLException {
    String eventId = readHeader(record, "ce_id");
    if (eventId == null) {
      throw new IllegalArgumentException("the record has no header ce_id; pass the event's ID");
    }
    return process(record, eventId, readHeader(record, "ce_source"), effect);
  }

  /** Identifies the event by this ID alone. Commit the record's offset after either result. */
  public ProcessedEvents.Result processOnce(ConsumerRecord<?, ?> record, String eventId, ProcessedEvents.Effect effect)
      throws SQLException {
    return process(record, eventId, null, effect);
  }

  private ProcessedEvents.Result process(
      ConsumerRecord<?, ?> record, String eventId, String source, ProcessedEvents.Effect effect) throws SQLException {
    ProcessedEvents.Result result = events.processOnce(eventId, source, group, effect);
    integration.resolved(readHeader(record, "x-registry-attempt"));
    return result;
  }

  private static String readHeader(ConsumerRecord<?, ?> record, String name) {
    Header header = record.headers().lastHeader(name);
    return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
  }
}
