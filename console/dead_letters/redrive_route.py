"""The picture of a redrive, before and after it starts: its queue, its destination and the consumer."""

from dataclasses import dataclass

from registry.dead_letters.redrives.jobs import Progress
from registry.dead_letters.redrives.plan import Plan
from registry.dead_letters.redrives.round_trip import RoundTrip
from registry.design.quantities.plurals import format_count
from registry.models import DeadLetterSource, RedriveJob

UNNAMED_CONSUMER = "Its consumer"


@dataclass(frozen=True, slots=True)
class Stop:
    name: str
    note: str
    tone: str = ""
    """"warn" where messages wait, "bad" where they fail, and "good" where all are known to be processed."""


def plan_route(source: DeadLetterSource, plan: Plan, trip: RoundTrip | None) -> list[Stop]:
    consumer = Stop(UNNAMED_CONSUMER, "")
    # A queue's name is all that some brokers know of its consumer.
    if trip and len(trip.consumers) == 1 and not plan.audience.is_queue:
        [name] = trip.consumers
        if name and not plan.audience.unreached and not plan.audience.has_no_reader:
            consumer = Stop(name, "where they failed" if trip.examined == plan.sending else "where the newest failed")
    if plan.audience.others:
        consumer = Stop("Its consumers", "see below")
    return [
        Stop(source.place, format_count(plan.sending, "message"), "warn"),
        Stop(plan.topic, source.broker.get_kind_display()),
        consumer,
    ]


def trace_route(job: RedriveJob, progress: Progress) -> list[Stop]:
    unsent_count = progress.waiting + progress.cancelled + progress.refused
    notes = [f"{unsent_count:,} not sent"] if unsent_count else []
    if progress.came_back:
        notes.append(f"{progress.came_back:,} came back")
    source_tone = "warn" if notes else ""
    taken_count = progress.processed + progress.stayed_away + progress.acknowledged + progress.came_back
    consumer_tone = "good" if progress.total and progress.processed == progress.total else ""
    return [
        Stop(job.source.place, ", ".join(notes), "bad" if progress.came_back else source_tone),
        Stop(", ".join(job.topics), f"{progress.sent:,} sent"),
        Stop(UNNAMED_CONSUMER, f"{taken_count:,} known to be taken", consumer_tone),
    ]
