package integrationregistry;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import integrationregistry.MessageAnswer.Reason;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An integration's messages since the process started, by topic and group, and whether they are stuck. */
final class MessageCounts {
  private static final Logger LOG = LoggerFactory.getLogger(MessageCounts.class);
  private static final int MAX_ENTRIES = 200;
  /** After this long without a postponement, another instance probably has the message. */
  private static final long STUCK_EXPIRY_NS = Duration.ofMinutes(5).toNanos();
  /** The same while this instance gets on with other messages. */
  private static final long BUSY_EXPIRY_NS = Duration.ofMinutes(1).toNanos();
  private static final long EARLY_REPORT_GAP_NS = Duration.ofSeconds(10).toNanos();

  enum Obstacle { DATABASE, HANDLER, DEAD_LETTER, ERROR, TRY_LATER, AMBIGUOUS_ID }

  private record Reader(String topic, String group) {}

  /** A message's wait, as of its last postponement. Its beginning identifies it, also in a copy of the message. */
  private static final class Wait {
    final long postponedAt = System.nanoTime();
    final long sinceMs;
    final Obstacle obstacle;
    final boolean endsWithAnyResult;
    boolean hasOtherResult;

    Wait(long sinceMs, Obstacle obstacle, boolean endsWithAnyResult) {
      this.sinceMs = sinceMs;
      this.obstacle = obstacle;
      this.endsWithAnyResult = endsWithAnyResult;
    }
  }

  private static final class Entry {
    final Map<Reason, Long> totals = new EnumMap<>(Reason.class);
    long postponed;
    Wait oldestWait;

    boolean isStuck() {
      if (oldestWait == null) {
        return false;
      }
      return System.nanoTime() - oldestWait.postponedAt <= (oldestWait.hasOtherResult ? BUSY_EXPIRY_NS : STUCK_EXPIRY_NS);
    }

    void addStateTo(ObjectNode report) {
      report.put("postponed", postponed);
      if (isStuck()) {
        report.put("stuck_seconds", Math.max(0, System.currentTimeMillis() - oldestWait.sinceMs) / 1_000);
        report.put("stuck_on", oldestWait.obstacle.name().toLowerCase(Locale.ROOT));
      }
    }
  }

  private final Map<Reader, Entry> entries = new LinkedHashMap<>();
  private final Runnable reportSoon;
  private long reportedEarlyAt = System.nanoTime() - EARLY_REPORT_GAP_NS;
  private boolean hasWarned;

  MessageCounts(Runnable reportSoon) {
    this.reportSoon = reportSoon;
  }

  /** Counts a result or a signed retry, which ends the message's wait. The time is null if it hasn't waited. */
  synchronized void count(String topic, String group, Reason reason, Long waitingSince) {
    Entry entry = openEntry(new Reader(topic, group));
    entry.totals.merge(reason, 1L, Long::sum);
    Wait wait = entry.oldestWait;
    if (wait != null) {
      wait.hasOtherResult |= reason != Reason.RETRY;
      endWait(topic, group, wait.endsWithAnyResult ? Long.valueOf(wait.sinceMs) : waitingSince);
    }
  }

  synchronized void endWait(String topic, String group, Long waitingSince) {
    Entry entry = openEntry(new Reader(topic, group));
    if (entry.oldestWait != null && waitingSince != null && entry.oldestWait.sinceMs == waitingSince) {
      entry.oldestWait = null;
      reportEarly();
    }
  }

  /** Counts a message that got no result, and used no signed try. */
  synchronized void postpone(String topic, String group, Obstacle obstacle, long sinceMs, boolean endsWithAnyResult) {
    Entry entry = openEntry(new Reader(topic, group));
    entry.postponed++;
    if (!entry.isStuck()) {
      reportEarly();
    }
    if (!entry.isStuck() || sinceMs <= entry.oldestWait.sinceMs) {
      entry.oldestWait = new Wait(sinceMs, obstacle, endsWithAnyResult);
    }
  }

  synchronized void addTo(ObjectNode report) {
    ArrayNode messages = report.arrayNode();
    entries.forEach((reader, entry) -> entry.addStateTo(addTotals(messages, reader, entry.totals)));
    if (!messages.isEmpty()) {
      report.set("messages", messages);
    }
  }

  private static ObjectNode addTotals(ArrayNode messages, Reader reader, Map<Reason, Long> totals) {
    return messages.addObject()
        .put("topic", reader.topic())
        .put("group", reader.group())
        .put("processed", totals.getOrDefault(Reason.DONE, 0L))
        .put("duplicates", totals.getOrDefault(Reason.DUPLICATE, 0L))
        .put("retried", totals.getOrDefault(Reason.RETRY, 0L))
        .put("dead", totals.getOrDefault(Reason.DEAD_LETTER, 0L));
  }

  private Entry openEntry(Reader reader) {
    if (entries.size() < MAX_ENTRIES || entries.containsKey(reader)) {
      return entries.computeIfAbsent(reader, _ -> new Entry());
    }
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn("Messages are only reported for {} pairs of topic and group", MAX_ENTRIES);
    }
    return new Entry();
  }

  /** Failing messages among healthy ones must not cause a report each. */
  private void reportEarly() {
    if (System.nanoTime() - reportedEarlyAt >= EARLY_REPORT_GAP_NS) {
      reportedEarlyAt = System.nanoTime();
      reportSoon.run();
    }
  }
}
