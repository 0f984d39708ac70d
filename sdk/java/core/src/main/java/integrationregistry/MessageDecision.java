package integrationregistry;

import integrationregistry.MessageAnswer.Action;
import integrationregistry.MessageAnswer.Reason;
import integrationregistry.MessageCounts.Obstacle;
import integrationregistry.Settings.TopicRetry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the end of a try into the answer of {@link LiveConsumer#receive}, and counts it. */
final class MessageDecision {
  private static final Logger LOG = LoggerFactory.getLogger(MessageDecision.class);
  private static final TopicRetry UNSIGNED_DELAYS = repeatForever(1_000, 5_000, 30_000);
  private static final TopicRetry OUTAGE_DELAYS = repeatForever(1_000, 2_000, 5_000);
  /** After these, a message waits in a queue if it can. RabbitMQ takes back what is held for too long. */
  private static final int MAX_WAITS_IN_PLACE = 3;
  /** A handler that loses its connection more often is itself the cause. */
  private static final int MAX_INTERRUPTIONS = 2;
  /** A default quorum queue drops a message after 20. */
  private static final int MAX_RETURNS = 15;
  private static final TopicRetry RESCUE_DELAYS = repeatForever(30_000);
  /** With these, RabbitMQ would send a copy to further queues, or drop it as a cycle. */
  private static final Pattern BROKER_HEADER =
      Pattern.compile("x-death|x-(first|last)-death-.*|x-(delivery|acquired)-count|B?CC");

  private final Integration integration;
  private final String group;
  private final ReceivedMessage message;

  MessageDecision(Integration integration, String group, ReceivedMessage message) {
    this.integration = integration;
    this.group = group;
    this.message = message;
  }

  /** Whoever asks again after {@code PUBLISH} has failed to publish. Another try would be one too many. */
  MessageAnswer repeatPublication() {
    MessageAnswer previous = message.publication;
    if (previous.reason() != Reason.DEAD_LETTER) {
      postpone(Obstacle.ERROR);
      return previous;
    }
    postpone(Obstacle.DEAD_LETTER);
    // A new release may have corrected the destination.
    String destination =
        integration.findTopic(message.topic).map(Settings.Topic::deadLetter).orElse(previous.destination());
    return answerWithDeadLetter(destination, previous.headers(), previous.error());
  }

  /** Moves a message that RabbitMQ is about to drop, if it has somewhere to go. The copy's count starts again. */
  Optional<MessageAnswer> rescue() {
    int returns = OutcomeHeaders.parseTryNumber(message.headers.get("x-delivery-count"));
    if (returns < MAX_RETURNS) {
      return Optional.empty();
    }
    var error = new UnprocessableException(
        "the message returned to its queue " + returns + " times: it may be crashing its consumer");
    if (integration.findTopic(message.topic).map(Settings.Topic::deadLetter).isPresent()) {
      return Optional.of(useTry(error));
    }
    if (message.queue == null) {
      return Optional.empty();
    }
    LOG.warn("{}: a message moves to a wait queue: {}", message.topic, error.getMessage());
    postpone(Obstacle.DEAD_LETTER);
    return Optional.of(delay(Reason.RETRY, error, RESCUE_DELAYS, 0, false));
  }

  MessageAnswer acknowledge(Reason reason, Throwable hookError) {
    if (hookError != null) {
      LOG.warn("{}: a message is processed, but a hook failed after the commit", message.topic, hookError);
    }
    count(reason == Reason.DONE ? LiveConsumer.Action.DONE : LiveConsumer.Action.DUPLICATE);
    String redrivenGroup = message.header("x-registry-for-group");
    if (redrivenGroup == null || redrivenGroup.equals(group)) {
      integration.resolveForGroup(message.header("x-registry-attempt"), group);
    }
    return new MessageAnswer(Action.ACKNOWLEDGE, reason, Duration.ZERO, false, null, Map.of(), null, null, hookError);
  }

  /** For an error that is no failed try. Throws it unless the database is unavailable. */
  MessageAnswer judgeOwnError(Throwable error) {
    message.forgetDocument();
    if (MessageTry.isOutage(error)) {
      return waitForDatabase(error);
    }
    postpone(Obstacle.ERROR);
    throw LiveConsumer.rethrow(error);
  }

  MessageAnswer judgeFailure(Throwable error, boolean hasLostDatabase) {
    message.forgetDocument();
    boolean isExcused = hasLostDatabase && ++message.interruptionCount <= MAX_INTERRUPTIONS;
    return isExcused ? waitForDatabase(error) : useTry(error);
  }

  private MessageAnswer waitForDatabase(Throwable error) {
    LOG.warn("{}: a message waits for the database: {}", message.topic, error.toString());
    postpone(Obstacle.DATABASE);
    int waits = message.outageCount++;
    boolean holdsOthers = isOrdered() || waits < MAX_WAITS_IN_PLACE || message.queue == null;
    return delay(Reason.DATABASE_UNAVAILABLE, error, OUTAGE_DELAYS, waits, holdsOthers);
  }

  private MessageAnswer useTry(Throwable error) {
    Optional<Settings.Topic> topic = integration.findTopic(message.topic);
    TopicRetry retry = topic.map(Settings.Topic::retry).orElse(null);
    String deadLetter = topic.map(Settings.Topic::deadLetter).orElse(null);
    int tries = message.tryNumber;
    LOG.warn("{}: try {} of a message failed", message.topic, tries, error);
    boolean isLast = error instanceof UnprocessableException || (retry != null && tries > retry.maxRetries());
    if (isLast && deadLetter != null) {
      return publishDeadLetter(deadLetter, error);
    }
    boolean isSigned = retry != null && !isLast;
    if (isSigned) {
      count(LiveConsumer.Action.RETRY);
    } else {
      postpone(isLast ? Obstacle.DEAD_LETTER : Obstacle.HANDLER);
    }
    message.tryNumber++;
    return delay(Reason.RETRY, error, isSigned ? retry : UNSIGNED_DELAYS, tries - 1, isOrdered());
  }

  private MessageAnswer publishDeadLetter(String destination, Throwable error) {
    count(LiveConsumer.Action.DEAD_LETTER);
    Map<String, Object> headers = buildHeaders();
    headers.putAll(OutcomeHeaders.buildForDeadLetter(message.topic, group, message.tryNumber, error));
    headers.put("x-registry-reports-group", "1");
    return answerWithDeadLetter(destination, headers, error);
  }

  private MessageAnswer answerWithDeadLetter(String destination, Map<String, Object> headers, Throwable error) {
    message.publication = new MessageAnswer(
        Action.PUBLISH, Reason.DEAD_LETTER, Duration.ZERO, false, destination, headers, null, null, error);
    return message.publication;
  }

  private MessageAnswer delay(Reason reason, Throwable error, TopicRetry delays, int index, boolean holdsOthers) {
    long delayMs = Backoff.pickDelayMs(delays.delaysMs(), delays.jitter(), index);
    if (holdsOthers || message.queue == null) {
      return new MessageAnswer(
          Action.WAIT, reason, Duration.ofMillis(delayMs), holdsOthers, null, buildHeaders(), null, null, error);
    }
    // Only a queue's first message can expire, so each delay has its own queue. Jitter only shortens the wait.
    long longestMs = Math.max(1, Backoff.pickDelayMs(delays.delaysMs(), Contract.Jitter.NONE, index));
    String destination = message.queue + ".wait." + longestMs;
    String expiration = String.valueOf(Math.max(1, delayMs));
    Map<String, Object> arguments = buildQueueArguments(longestMs);
    message.publication = new MessageAnswer(
        Action.PUBLISH, reason, Duration.ZERO, false, destination, buildHeaders(), arguments, expiration, error);
    return message.publication;
  }

  /** All SDKs of all versions must agree on these, because RabbitMQ refuses a declaration that differs. */
  private Map<String, Object> buildQueueArguments(long delayMs) {
    return Map.of(
        "x-queue-type", "quorum",
        "x-message-ttl", delayMs,
        "x-dead-letter-exchange", "",
        "x-dead-letter-routing-key", message.queue,
        "x-dead-letter-strategy", "at-least-once",
        "x-overflow", "reject-publish");
  }

  private Map<String, Object> buildHeaders() {
    var headers = new HashMap<>(message.headers);
    headers.keySet().removeIf(BROKER_HEADER.asMatchPredicate());
    headers.put(OutcomeHeaders.TRY_HEADER, String.valueOf(message.tryNumber));
    if (message.queue != null) {
      headers.put("x-registry-queue", message.queue);
    }
    if (message.routingKey != null) {
      headers.putIfAbsent("x-registry-routing-key", message.routingKey);
    }
    return headers;
  }

  private boolean isOrdered() {
    String ordering = integration.findTopic(message.topic).map(Settings.Topic::ordering).orElse("none");
    return message.isOrdered || ordering.equals("strict");
  }

  private void count(LiveConsumer.Action action) {
    integration.messageCounts.count(message.topic, group, action);
  }

  private void postpone(Obstacle obstacle) {
    integration.messageCounts.postpone(message.topic, group, obstacle);
  }

  private static TopicRetry repeatForever(Integer... delaysMs) {
    return new TopicRetry(Integer.MAX_VALUE, List.of(delaysMs), Contract.Jitter.NONE);
  }
}
