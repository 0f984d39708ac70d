package integrationregistry;

import java.util.Map;

/** A topic, and how a {@link ConsumerLoop} reads it. Each method returns a changed copy. */
public final class Subscription {
  final String topic;
  final String queue;
  final String idPlace;
  private final boolean isOrdered;

  public Subscription(String topic) {
    this(topic, topic, "cloudevents", false);
  }

  private Subscription(String topic, String queue, String idPlace, boolean isOrdered) {
    this.topic = topic;
    this.queue = queue;
    this.idPlace = ReceivedMessage.requireIdPlace(idPlace);
    this.isOrdered = isOrdered;
  }

  /** Names the group's queue on RabbitMQ. The default is the topic. */
  public Subscription queue(String queue) {
    if (queue == null || queue.isEmpty()) {
      throw new IllegalArgumentException("a queue needs a name");
    }
    return new Subscription(topic, queue, idPlace, isOrdered);
  }

  /** Says where the ID is: "cloudevents", the default, "message_id", "header:NAME", or "body:PATH" with dots. */
  public Subscription idFrom(String place) {
    return new Subscription(topic, queue, place, isOrdered);
  }

  /** Keeps strict order even while no settings say so. */
  public Subscription ordered(boolean isOrdered) {
    return new Subscription(topic, queue, idPlace, isOrdered);
  }

  ReceivedMessage buildMessage(byte[] body, Map<String, ?> headers) {
    return new ReceivedMessage(topic, body, headers).idFrom(idPlace).ordered(isOrdered);
  }
}
