"""The rows of Problems for a dead-letter queue."""

from functools import partial

from django.utils.text import capfirst

from registry.models.monitoring.conditions import Level
from registry.monitoring.promises.condition import NOT_KNOWN, Condition
from registry.monitoring.promises.promise import Kind, Step
from registry.monitoring.queue_states import Count, QueueState


def judge_queue(queue: QueueState, *, total: Count | None = None) -> list[Condition]:
    """`total` counts the waiting messages of all queues that share a badge."""
    condition = partial(Condition, Kind.DEAD_LETTER_QUEUE, environment_id=queue.environment_id)
    step = Step("Open the queue", queue.path)
    doubt = f"{queue.doubt_text}, so there may be more. {queue.trouble}".strip() if queue.is_overdue else ""
    # Only the first problem of a row shows its detail.
    place = f"{queue.place} ({queue.doubt.label.lower()})" if queue.doubt and queue.is_overdue else queue.place
    conditions = []
    if queue.waiting:
        label = capfirst((total or queue.waiting).name("dead letter"))
        title = capfirst(f"{queue.waiting.name('dead letter')} in {place}")
        conditions.append(condition(Level.ATTENTION, label, title, doubt, step, since=queue.waits_since))
    for remark in queue.remarks:
        detail = doubt if doubt and not conditions else remark.detail
        remark_step = Step("Open the redrive" if remark.is_redrive else "Open the queue", remark.path)
        title = capfirst(f"{remark.text}, in {place}")
        conditions.append(condition(Level.ATTENTION, capfirst(remark.label), title, detail, remark_step))
    if queue.is_overdue and not conditions:
        conditions.append(condition(Level.NOT_KNOWN, NOT_KNOWN, queue.doubt_text, queue.trouble, step))
    return conditions
