"""Topics and queues, their dead letters, their order, and how often a message takes effect."""

import difflib
import re

from ...record import DesignRecord, pointers
from ...record.base import Part, format_duration, to_seconds
from ...record.consistency import Consistency
from ...record.deduplication import Deduplication
from ...record.derived_values import derive_key, is_global
from ...record.documents import dump
from ...record.durations import format_ms, format_seconds
from ...record.events import Event
from ...record.findings import Repair, Severity
from ...record.message_retries import find_contract_with_retries, sum_delays_ms
from ...record.ordering import Ordering
from ...record.saga import Saga
from ...record.topics import MessageRetry, Topic
from ...record.topology import Topology
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_value
from ..standard_rows import is_standard_procedure

_TOPIC_REFERENCES: dict[type[Part], tuple[str, ...]] = {
    Event: ("event-topic-unknown", "topic"),
    Ordering: ("ordering-topic-unknown", "topic"),
    Topology: ("topology-name-unknown", "queue", "dead_letter_queue"),
}
"""The code, and the fields that name a topic."""
_ACKNOWLEDGEMENT_MS = 30 * 60_000
"""RabbitMQ's default `consumer_timeout`."""
_OTHER_BROKERS = re.compile("kafka|redpanda|redis|valkey|nats|sqs", re.IGNORECASE)


def find_topic(record: DesignRecord, name: str | None) -> Topic | None:
    return next((topic for topic in record.topics if name is not None and topic.name == name), None)


@merged_rule(
    "A topic that is not described",
    on=(Event, Ordering, Topology),
    errors="event-topic-unknown ordering-topic-unknown",
    warnings="topology-name-unknown",
)
def check_topic_unknown(scope: Scope[Part]) -> MergedResults:
    """Events, ordering and the diagram refer to topics by name. A topic that isn't described
    has no retention and no readers. If it doesn't exist, the broker creates it with defaults or drops the message.

    Bad: the topic order.events, while the record lists orders.events. Good: orders.events in both places.

    Correct the name, or describe the topic.
    """
    topics = scope.record.topics
    dead_letter_names = {topic.dead_letter for topic in topics if topic.dead_letter}
    names = {topic.name for topic in topics if topic.name} | dead_letter_names
    if isinstance(scope.part, Topology) and not topics:
        return
    code, *fields = _TOPIC_REFERENCES[type(scope.part)]
    for field in fields:
        name = getattr(scope.part, field)
        if name is None or name in names or (field == "dead_letter_queue" and not dead_letter_names):
            continue
        fix = "Correct the name, or describe the topic."
        yield code, field, About(name, "is not among the topics."), fix, _correct_name(field, name, names)


def _correct_name(field: str, name: str, names: set[str]) -> Repair | None:
    similar_names = difflib.get_close_matches(name, names, n=2, cutoff=0.9)
    if len(similar_names) != 1:
        return None
    return set_value(f"Use {similar_names[0]}", field, similar_names[0])


@rule("dead-letter-unknown", Severity.WARNING, "A misspelled dead-letter queue", on=Topic)
def check_dead_letter_unknown(scope: Scope[Topic]) -> RuleResults:
    """A dead-letter queue needs no row of its own. But if an unused row has almost its name, one of the two is probably
    misspelled, and the broker would create another queue or drop the message.

    Bad: dead letters go to order.dlq, and the record lists orders.dlq. Good: orders.dlq in both places.

    Correct one of the names.
    """
    record, name = scope.record, scope.part.dead_letter
    if name is None or find_topic(record, name):
        return
    rows = {topic.name for topic in record.topics if topic.name and not (topic.dead_letter or topic.consumer_groups)}
    if repair := _correct_name("dead_letter", name, rows - {topic.dead_letter for topic in record.topics}):
        message = About(name, "is not among the topics, but a similar name is.")
        yield "dead_letter", message, "Correct one of them.", repair


@rule("dead-letter-itself", Severity.ERROR, "Circular dead-letter destinations", on=Topic)
def check_dead_letter_itself(scope: Scope[Topic]) -> RuleResults:
    """If a message that can't be processed returns to its own topic, it fails again and again without end.

    Bad: orders sends dead letters to orders; or orders to a, and a to orders. Good: orders to orders.dlq, which sends
    nowhere.

    Choose a destination that doesn't lead back to this topic.
    """
    seen = [scope.part.name]
    topic: Topic | None = scope.part
    while topic is not None and topic.dead_letter is not None:
        if topic.dead_letter == scope.part.name:
            message = f"Circular dead-letter destinations: {' → '.join(map(str, seen))} → {seen[0]}."
            yield "dead_letter", message, "Remove the circular reference."
            return
        if topic.dead_letter in seen:
            return
        seen.append(topic.dead_letter)
        topic = find_topic(scope.record, topic.dead_letter)


@rule("dead-letter-retention", Severity.WARNING, "Dead letters are kept no longer than messages", on=Topic)
def check_dead_letter_retention(scope: Scope[Topic]) -> RuleResults:
    """People need time to notice a dead letter, fix the cause and send it back. If it is kept no longer than other
    messages, it may be deleted before that.

    Bad: both kept 7 days. Good: messages 7 days, dead letters 14.

    Keep dead letters longer.
    """
    target = find_topic(scope.record, scope.part.dead_letter)
    if target is None or target is scope.part or target.retention is None or scope.part.retention is None:
        return
    if to_seconds(target.retention) <= to_seconds(scope.part.retention):
        retention, own_retention = format_duration(target.retention), format_duration(scope.part.retention)
        message = About(target.name, f"keeps {retention}, this topic {own_retention}.")
        days = to_seconds(scope.part.retention) // 86_400 + 7
        pointer = f"/topics{pointers.format_key_step(target.name or '')}.retention"
        repair = set_value(f"Keep dead letters for {days:,} days", pointer, f"P{days}D")
        yield "dead_letter", message, "Keep dead letters longer than messages.", repair


@rule("queue-partitions", Severity.WARNING, "A queue with partitions", on=Topic)
def check_queue_partitions(scope: Scope[Topic]) -> RuleResults:
    """A queue delivers each message to one consumer and has no partitions. If it has partitions, it is a topic, where
    order and consumers work differently.

    Bad: queue with 12 partitions. Good: topic with 12 partitions, or queue with 1.

    Correct the kind, or the number of partitions.
    """
    if scope.part.kind == "queue" and (scope.part.partitions or 1) > 1:
        repair = set_value("Make it a topic", "kind", "topic")
        yield (
            "partitions",
            f"A queue has no {scope.part.partitions:,} partitions.",
            "Make it a topic, or use 1.",
            repair,
        )


@rule("replication-below-rpo", Severity.WARNING, "Data loss if one broker fails", on=Topic)
def check_replication_below_rpo(scope: Scope[Topic]) -> RuleResults:
    """With a replication factor of 1, each message is stored on only one broker. If that broker's disk fails, its
    messages are lost.

    Bad: RPO 0 and replication 1. Good: RPO 0 and replication 3.

    Use a replication factor of at least 3, or a longer RPO.
    """
    rpo, factor = scope.record.sla.rpo, scope.part.replication_factor
    if rpo is not None and factor == 1:
        message = f"There is only one replica, but the RPO is {format_duration(rpo)}."
        repair = set_value("Use 3 replicas", "replication_factor", 3)
        yield "replication_factor", message, "Use 3 replicas, or a longer RPO.", repair


@rule("retention-below-rto", Severity.ERROR, "Retention shorter than the recovery time", on=Topic)
def check_retention_below_rto(scope: Scope[Topic]) -> RuleResults:
    """A consumer may be down for as long as the RTO. If messages are kept for a shorter time, some are deleted before
    it returns.

    Bad: RTO 8 hours, retention 4 hours. Good: RTO 8 hours, retention 7 days.

    Keep messages for longer than the RTO, ideally long enough for a weekend.
    """
    rto, retention = scope.record.sla.rto, scope.part.retention
    if rto is not None and retention is not None and to_seconds(retention) < to_seconds(rto):
        yield (
            "retention",
            f"Messages are kept for {format_duration(retention)}, but the integration may be down for "
            f"{format_duration(rto)}.",
            "Keep them for longer than the RTO.",
        )


@rule("ordering-uncovered", Severity.HINT, "No ordering stated for a topic", on=Topic, is_checklist=True)
def check_ordering_uncovered(scope: Scope[Topic]) -> RuleResults:
    """If only some topics state their ordering, readers don't know whether the others were forgotten.

    Example: ordering for orders.events only, topics orders.events and stock.events. Better: none for stock.events.

    State the ordering, even if it is “none”.
    """
    name = scope.part.name
    record = scope.record
    if not name or not record.ordering:
        return
    if name not in {*iter_dead_letter_queues(record), *(ordering.topic for ordering in record.ordering)}:
        message = f"Ordering is not stated for {name}."
        yield "name", message, "Add it to the ordering section, even if the order is none."


@merged_rule("The key does not keep the order", on=Ordering, errors="strict-without-key strict-scope-differs")
def check_strict_order(scope: Scope[Ordering]) -> MergedResults:
    """A broker keeps the order within one partition, and the key determines the partition. Without a key, or with
    another one than the order is promised for, two messages of one customer can be processed in the wrong sequence.

    Bad: strict per customerId, 12 partitions, key orderId. Good: strict per tenantId, which is then the key.

    Use the same field for the scope and the key, or choose a weaker guarantee. Global order needs one partition.
    """
    ordered_by, topic = scope.part.scope, find_topic(scope.record, scope.part.topic)
    if scope.part.guarantee != "strict" or topic is None or (topic.partitions or 1) == 1:
        return
    if topic.key is None and ordered_by is None:
        fix = "State the scope or the topic's key, use 1 partition, or choose a weaker guarantee."
        claim = About(topic.name, f"has {topic.partitions:,} partitions and no key.")
        yield "strict-without-key", "guarantee", claim, fix
    if is_global(scope.part):
        message = f"Global order cannot be kept over {topic.partitions:,} partitions."
        yield "strict-scope-differs", "scope", message, "Use 1 partition, or a key."
    elif ordered_by and topic.key is not None and topic.key.lower() not in ordered_by.lower():
        message = f"The order is promised per {derive_key(scope.part) or ordered_by}, but the key is {topic.key}."
        yield "strict-scope-differs", "scope", message, "Make them the same."


@rule("strict-with-dead-letters", Severity.HINT, "Dead letters break the order", on=Ordering)
def check_strict_with_dead_letters(scope: Scope[Ordering]) -> RuleResults:
    """When a message becomes a dead letter, the messages after it are still processed. If it is redriven later, it
    arrives after them.

    Example: “order 7 placed” becomes a dead letter, and “order 7 cancelled” is processed. When “order 7 placed” is
    redriven, the cancelled order is active again.

    Stop processing messages with the same key until this one is fixed, or ignore messages that are older than the
    current state. State your choice in the notes.
    """
    topic = find_topic(scope.record, scope.part.topic)
    if scope.part.guarantee == "strict" and topic is not None and topic.dead_letter and not scope.part.notes:
        message = "A redriven message arrives out of order."
        yield "notes", message, "Explain in the notes how this is handled."


@rule("strict-on-queue", Severity.WARNING, "Strict order on a queue", on=Ordering)
def check_strict_on_queue(scope: Scope[Ordering]) -> RuleResults:
    """A queue delivers each message to any free consumer. With two consumers, the second message may be finished first.

    Bad: strict order on a queue. Good: a topic with a key, or a queue with one active consumer, stated in the notes.

    Use a topic with a key, or state how you make sure that only one consumer is active.
    """
    topic = find_topic(scope.record, scope.part.topic)
    if scope.part.guarantee == "strict" and topic is not None and topic.kind == "queue" and not scope.part.notes:
        message = About(topic.name, "is a queue; its consumers process messages in parallel.")
        yield "guarantee", message, "Explain in the notes how the order is kept."


@rule("fifo-without-order", Severity.HINT, "A FIFO queue without strict order", on=Ordering)
def check_fifo_without_order(scope: Scope[Ordering]) -> RuleResults:
    """Readers take “FIFO” for a promise of strict order. A FIFO queue delivers messages in order, but with several
    consumers or redelivery they may not be finished in order.

    Example: best effort, notes “FIFO queue”. Better: strict with one consumer, or “FIFO, no strict order”.

    State which of the two applies.
    """
    notes = (scope.part.notes or "").lower()
    if scope.part.guarantee in ("best_effort", "none") and re.search(r"\bfifo\b", notes) and "no strict" not in notes:
        yield "notes", "The notes say FIFO, but the order is not strict.", "Correct one of the two."


@rule("deduplication-none", Severity.WARNING, "Duplicates are processed twice", on=Deduplication)
def check_deduplication_none(scope: Scope[Deduplication]) -> RuleResults:
    """Every broker delivers some messages again, for example after a crash, a timeout or a redrive. Without
    deduplication, they are processed twice.

    Bad: none, and an event that charges a card. Good: a table of processed events.

    Choose a strategy, or explain when you submit why processing a message twice does no harm.
    """
    if scope.part.strategy == "none" and (scope.record.topics or scope.record.events):
        message = "A message delivered twice is processed twice."
        yield "strategy", message, "Choose a strategy, or explain why this is safe."


@rule("deduplication-window-short", Severity.WARNING, "Deduplication window too short", on=Deduplication)
def check_deduplication_window_short(scope: Scope[Deduplication]) -> RuleResults:
    """A message can be delivered again for as long as it is kept, by a replay or a redrive. If its ID has been deleted
    by then, it is processed twice.

    Bad: window 1 day, topic kept 7 days, dead letters 14. Good: window 14 days or more.

    Keep IDs at least as long as the longest retention, including that of dead letters.
    """
    window = scope.part.window
    retentions = [(to_seconds(topic.retention), topic) for topic in scope.record.topics if topic.retention is not None]
    if window is None or not retentions:
        return
    longest, topic = max(retentions, key=lambda entry: entry[0])
    if to_seconds(window) < longest:
        retention_text = format_duration(topic.retention or "PT0S")
        message = f"A message retried after {format_duration(window)} could be processed twice."
        fix = f"Remember IDs for {retention_text}, as long as {topic.name or 'a topic'} keeps messages."
        yield "window", message, fix, set_value(f"Remember IDs for {retention_text}", "window", topic.retention)


@rule("deduplication-below-retries", Severity.WARNING, "Deduplication window shorter than retries", on=Deduplication)
def check_deduplication_below_retries(scope: Scope[Deduplication]) -> RuleResults:
    """A retry may repeat a call that succeeded. If its key is deleted before the last retry, the call is processed
    twice.

    Bad: keys kept for 1 minute, and a file is requested again for up to 3 hours. Good: keys kept for a day.

    Keep IDs longer than a call with all its retries can take.
    """
    window = scope.part.window
    if window is None or scope.part.strategy in (None, "none"):
        return
    for contract in scope.record.contracts:
        longest_ms = contract.policy.compute_longest_ms()
        if longest_ms and contract.policy.retry.max_retries and to_seconds(window) * 1_000 < longest_ms:
            yield (
                "window",
                f"IDs are kept for {format_duration(window)}, but {contract.name or 'a call'} is retried for up to "
                f"{format_ms(longest_ms)}.",
                f"Use {format_seconds(-(-longest_ms // 1_000))} or more.",
            )
            return


@rule("message-retries-in-contract", Severity.HINT, "Retries that no consumer applies", on=Topic)
def check_retries_in_contract(scope: Scope[Topic]) -> RuleResults:
    """An SDK's consumer follows the retries of the topic. Those of an AMQP contract only apply to code that reads them.

    Example: 5 retries in the contract, and none for its queue. Better: 5 retries for the queue.

    State the retries for the topic.
    """
    if contract := find_contract_with_retries(scope.record, scope.part):
        stated = dump(contract.policy.retry)
        values = tuple((f"retry.{name}", stated[name]) for name in MessageRetry.model_fields if name in stated)
        message = f"An SDK's consumer doesn't apply the retries of the contract {contract.name}."
        yield "name", message, "State retries for the topic.", Repair("Copy them to the topic", values)


@rule("message-retries-outlast-window", Severity.HINT, "Retries outlast the deduplication window", on=Topic)
def check_retries_outlast_window(scope: Scope[Topic]) -> RuleResults:
    """While a message waits for its retry, a duplicate of it may succeed. If that ID is deleted before the last retry,
    the message takes effect twice.

    Bad: IDs kept for 1 hour, and 3 retries after 30 minutes each. Good: IDs kept for a day.

    Keep IDs for longer than all delays together, or shorten the delays.
    """
    deduplication, delay_ms = scope.record.deduplication, sum_delays_ms(scope.part.retry)
    if deduplication.window is None or deduplication.strategy == "none" or not delay_ms:
        return
    if to_seconds(deduplication.window) * 1_000 <= delay_ms:
        window = format_duration(deduplication.window)
        message = f"A message is retried for up to {format_ms(delay_ms)}, but IDs are only kept for {window}."
        yield "retry.max_retries", message, "Keep IDs for longer, or shorten the delays."


@rule("message-retries-outlast-lag", Severity.HINT, "Retries outlast the acceptable lag", on=Topic)
def check_retries_outlast_lag(scope: Scope[Topic]) -> RuleResults:
    """A message that succeeds at its last try takes effect after all its delays. Until then, the two sides differ.

    Bad: a lag of 1 minute, and delays of 10 seconds, 1 minute and 10 minutes. Good: a lag of 15 minutes.

    Accept a longer lag, or shorten the delays.
    """
    lag, delay_ms = scope.record.consistency.max_lag_seconds, sum_delays_ms(scope.part.retry)
    if lag is not None and lag * 1_000 < delay_ms:
        message = (
            f"A message is retried for up to {format_ms(delay_ms)}, but the acceptable lag is {format_seconds(lag)}."
        )
        yield "retry.max_retries", message, "Accept a longer lag, or shorten the delays."


@rule("message-retries-outlast-ack", Severity.HINT, "Delays outlast RabbitMQ's acknowledgement timeout", on=Topic)
def check_retries_outlast_acknowledgement(scope: Scope[Topic]) -> RuleResults:
    """By default, RabbitMQ takes back a message that isn't acknowledged within 30 minutes. With strict order, a
    consumer holds a message through all its delays, so its tries would begin again for ever. Without strict order, this
    only affects consumers that hold it during a delay, as Celery does.

    Bad: strict order, and 3 retries after 15 minutes each. Good: 3 retries after 5 minutes each.

    Shorten the delays, or raise RabbitMQ's consumer timeout.
    """
    topic = scope.part
    if _OTHER_BROKERS.search(topic.broker or "") or (topic.partitions or 1) > 1:
        return
    if any(ordering.topic == topic.name and ordering.guarantee == "strict" for ordering in scope.record.ordering):
        held_ms = sum_delays_ms(topic.retry)
        fix = "Shorten the delays, or raise RabbitMQ's consumer timeout."
    else:
        held_ms = max(topic.retry.waits_ms() or (0,))
        fix = "Let it wait in a queue, as the code under Connect a service does, or shorten the delay."
    if held_ms >= _ACKNOWLEDGEMENT_MS:
        message = (
            f"A message waits for up to {format_ms(held_ms)}. By default, RabbitMQ lets a consumer hold it for 30 min."
        )
        yield "retry.max_retries", message, fix


@rule("check-then-insert", Severity.WARNING, "Event ID not inserted first", on=Deduplication)
def check_insert_order(scope: Scope[Deduplication]) -> RuleResults:
    """If an event is delivered twice at the same time, both deliveries can look up the ID, find nothing and process the
    event. To prevent this, insert the ID under a unique key, in the same transaction as the effect.

    Bad: select, process, then insert into processed_events. Good: insert first; on a unique violation skip; commit both
    together.

    State in the notes that the ID is inserted first, under a unique key. The template's own procedure is accepted.
    """
    notes = scope.part.notes
    if scope.part.strategy != "processed_events" or is_standard_procedure(notes or ""):
        return
    if notes is None:
        yield (
            "notes",
            "Two workers could handle one event. Do you save its ID first?",
            "Describe the procedure in the notes.",
            Severity.HINT,
        )
    elif re.search(r"\b(check|select|look)", notes, re.IGNORECASE) and not _is_atomic(notes):
        message = "The ID is looked up first and inserted later: two deliveries can both be processed."
        yield "notes", message, "Insert it first."


def _is_atomic(notes: str) -> bool:
    return (
        re.search(r"unique|insert\w*[^.]{0,40}first|first[^.]{0,40}insert|on conflict", notes, re.IGNORECASE)
        is not None
    )


@rule("deduplication-key-missing", Severity.WARNING, "Idempotency key is never sent", on=Deduplication)
def check_deduplication_key_missing(scope: Scope[Deduplication]) -> RuleResults:
    """Deduplication by idempotency key needs a key in each call. If no contract names the header, consumers don't send
    one.

    Bad: strategy idempotency key, no idempotency header. Good: the contract names Idempotency-Key.

    Name the header in the contract.
    """
    contracts = scope.record.contracts
    if (
        scope.part.strategy == "idempotency_key"
        and contracts
        and not any(contract.idempotency_header for contract in contracts)
    ):
        yield "strategy", "No contract names an idempotency header.", "Name it in the contract."


@rule("strong-with-lag", Severity.WARNING, "Strong consistency with a lag", on=Consistency)
def check_strong_with_lag(scope: Scope[Consistency]) -> RuleResults:
    """Strong consistency means that everyone sees a change immediately. With a lag, or with events between the systems,
    consistency is eventual.

    Bad: strong, lag 60 s; strong over asynchronous events. Good: eventual, lag 60 s.

    Choose eventual, or remove the lag.
    """
    if scope.part.model != "strong":
        return
    if scope.part.max_lag_seconds:
        message = f"Consistency is strong, but a lag of {format_seconds(scope.part.max_lag_seconds)} is accepted."
        repair = set_value("Choose eventual", "model", "eventual")
        yield "model", message, "Choose eventual, or remove the lag.", repair
    if scope.record.overview.type == "asynchronous":
        repair = set_value("Choose eventual", "model", "eventual")
        yield "model", "Strong cannot hold over asynchronous messages.", "Choose eventual or causal.", repair


@rule("lag-below-retries", Severity.WARNING, "The lag is shorter than a retry may take", on=Consistency)
def check_lag_below_retries(scope: Scope[Consistency]) -> RuleResults:
    """If a call with its retries may take 30 seconds, the data of both sides can differ for that long. A shorter
    acceptable lag is exceeded at the first failure.

    Bad: lag 5 s, total timeout 30 s. Good: lag 60 s, total timeout 30 s.

    Accept a longer lag, or shorten the total timeout.
    """
    lag = scope.part.max_lag_seconds
    totals = [total for contract in scope.record.contracts if (total := contract.policy.timeouts.total_ms) is not None]
    if scope.part.model in ("eventual", "causal") and lag is not None and totals and lag * 1_000 < max(totals):
        message = f"A lag of at most {format_seconds(lag)} is accepted, but a call may take {format_ms(max(totals))}."
        seconds = -(-max(totals) // 1_000)
        repair = set_value(f"Accept a lag of {format_seconds(seconds)}", "max_lag_seconds", seconds)
        yield "max_lag_seconds", message, "Accept a longer lag, or shorten the timeouts.", repair


@rule("saga-single-step", Severity.HINT, "A saga of one step", on=Saga)
def check_saga_single_step(scope: Scope[Saga]) -> RuleResults:
    """A saga undoes earlier steps when a later one fails. With a single step, there is nothing to undo.

    Example: one step, reserve stock. Either the other steps are missing, or a simple call is enough.

    Add the other steps, or leave the saga out.
    """
    if len(scope.part.steps) == 1:
        yield "steps", "With a single step, there is nothing to undo.", "Add the other steps, or leave the saga out."


def iter_dead_letter_queues(record: DesignRecord) -> list[str | None]:
    return [record.topology.dead_letter_queue, *(topic.dead_letter for topic in record.topics)]
