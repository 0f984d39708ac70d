"""The route of a redrive: its queue, its destination and the consumer."""

from dataclasses import dataclass

from registry.dead_letters.redrives.jobs import Progress
from registry.dead_letters.redrives.plan import Plan
from registry.models import RedriveJob

UNNAMED_CONSUMER = "Its consumer"


@dataclass(frozen=True, slots=True)
class Stop:
    name: str
    note: str
    tone: str = ""
    """"warn" where messages wait, "bad" where they fail, and "good" where all are known to be processed."""


def describe_route(plan: Plan) -> str:
    """`orders.dead → orders → billing`. With several destinations, say how many messages each gets."""
    parts = plan.ready_parts or [part for part in plan.parts if part.tallies]
    # Each part is the plan for one destination.
    if len(parts) > 1:
        return f"{plan.source.place} → {', '.join(f'{part.sending:,} to {part.topic}' for part in parts)}"
    names = [plan.source.place]
    for part in parts:
        names.append(part.topic)
        trip, audience = plan.trips.get(part.topic), part.audience
        # A queue's name is all that some brokers know of its consumer.
        if (
            trip
            and len(trip.consumers) == 1
            and not (audience.is_queue or audience.unreached or audience.has_no_reader)
        ):
            names += filter(None, trip.consumers)
    return " → ".join(names)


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
