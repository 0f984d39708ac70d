package integrationregistry;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The topics that each group reads, in all integrations of a registry. The table doesn't store an ID's topic. */
final class ConsumerGroups {
  private record Group(EventTable table, String name) {}

  private record ReadTopic(Integration integration, String topic) {
    Duration findWindow() {
      return integration.findTopic(topic).map(Settings.Topic::deduplicationWindow).orElse(Duration.ZERO);
    }
  }

  private final Map<Group, Set<ReadTopic>> topics = new ConcurrentHashMap<>();

  void add(EventTable table, String group, Integration integration, String topic) {
    topics.computeIfAbsent(new Group(table, group), _ -> ConcurrentHashMap.newKeySet())
        .add(new ReadTopic(integration, topic));
  }

  /** Returns the window of each topic, which is zero if it is unknown. */
  SortedMap<String, Duration> listWindows(EventTable table, String group) {
    var windows = new TreeMap<String, Duration>();
    for (ReadTopic read : topics.get(new Group(table, group))) {
      windows.put(read.integration().name() + " " + read.topic(), read.findWindow());
    }
    return windows;
  }
}
