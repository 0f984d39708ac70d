package integrationregistry;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import integrationregistry.LiveConsumer.Action;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An integration's messages since the process started, by topic and group. */
final class MessageCounts {
  private static final Logger LOG = LoggerFactory.getLogger(MessageCounts.class);
  private static final int MAX_ENTRIES = 200;

  private record Reader(String topic, String group) {}

  private final Map<Reader, Map<Action, Long>> countsByReader = new LinkedHashMap<>();
  private boolean hasWarned;

  synchronized void count(String topic, String group, Action action) {
    var reader = new Reader(topic, group);
    if (countsByReader.size() < MAX_ENTRIES || countsByReader.containsKey(reader)) {
      countsByReader.computeIfAbsent(reader, key -> new EnumMap<>(Action.class)).merge(action, 1L, Long::sum);
    } else if (!hasWarned) {
      hasWarned = true;
      LOG.warn("Messages are only reported for {} pairs of topic and group", MAX_ENTRIES);
    }
  }

  synchronized void addTo(ObjectNode report) {
    if (countsByReader.isEmpty()) {
      return;
    }
    ArrayNode entries = report.putArray("messages");
    countsByReader.forEach((reader, counts) -> entries.addObject()
        .put("topic", reader.topic())
        .put("group", reader.group())
        .put("processed", counts.getOrDefault(Action.DONE, 0L))
        .put("duplicates", counts.getOrDefault(Action.DUPLICATE, 0L))
        .put("retried", counts.getOrDefault(Action.RETRY, 0L))
        .put("dead", counts.getOrDefault(Action.DEAD_LETTER, 0L)));
  }
}
