package integrationregistry;

import java.util.ArrayDeque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** The records of a partition that are fetched but not finished, and the offset that may be committed. */
final class KafkaPartition {
  private final Subscription subscription;
  private final Queue<ConsumerRecord<byte[], byte[]>> backlog = new ArrayDeque<>();
  /** By offset. They outlast a rebalance, so that a record that comes again keeps its tries and its due time. */
  private final NavigableMap<Long, KafkaDelivery> deliveries = new TreeMap<>();
  private OffsetAndMetadata nextOffset;

  KafkaPartition(Subscription subscription) {
    this.subscription = subscription;
  }

  void add(List<ConsumerRecord<byte[], byte[]>> records) {
    if (nextOffset == null) { // without any commit, auto.offset.reset=latest would skip these after a restart
      nextOffset = new OffsetAndMetadata(records.get(0).offset());
    }
    backlog.addAll(records);
  }

  boolean hasBacklog() {
    return !backlog.isEmpty();
  }

  KafkaDelivery first() {
    ConsumerRecord<byte[], byte[]> record = backlog.element();
    KafkaDelivery delivery = deliveries.get(record.offset());
    // A topic that was created anew has other records at the same offsets.
    if (delivery == null || delivery.record.timestamp() != record.timestamp()) {
      delivery = new KafkaDelivery(record, subscription);
      deliveries.put(record.offset(), delivery);
    }
    return delivery;
  }

  void finishFirst() {
    ConsumerRecord<byte[], byte[]> record = backlog.remove();
    deliveries.headMap(record.offset(), true).clear();
    nextOffset = new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "");
  }

  /** Returns null if nothing was fetched since the partition was assigned. */
  OffsetAndMetadata nextOffset() {
    return nextOffset;
  }

  void release() {
    backlog.clear();
    nextOffset = null;
  }
}
