"""Queues that get dead letters. Only their counts are read."""

from collections.abc import Collection
from datetime import timedelta

from django.utils import timezone
from django.utils.text import capfirst

from registry.design.phrases import format_count
from registry.models import DeadLetterSource, DisruptionWatch
from registry.monitoring import queue_states
from registry.monitoring.disruptions.symptoms import Kind, State, Symptom
from registry.monitoring.queue_counts import QUEUE
from registry.notifications import kinds
from registry.support.page_paths import build_path


def read_symptoms(keys: Collection[str], watch: DisruptionWatch) -> list[Symptom]:
    """Compare each queue's count with that of the last run, and put the new counts into `watch.counts`."""
    sources = DeadLetterSource.objects.active().filter(broker__environment__is_production=True)
    earlier_counts, watch.counts = watch.counts, {}
    arrivals = {int(key): 0 for key in keys}
    for row in sources.values("pk", "mode", "depth", "harvested", "read_through_at", "consented_at"):
        count = None
        if row["mode"] == DeadLetterSource.Mode.COUNTS:
            count = row["depth"]
        elif row["read_through_at"] and row["consented_at"] and row["read_through_at"] >= row["consented_at"]:
            count = row["harvested"]
        if count is None:
            continue
        # The first whole count in each mode is what the queue held before.
        counter = f"{row['pk']}/{row['mode']}"
        watch.counts[counter] = count
        if count > earlier_counts.get(counter, count):
            arrivals[row["pk"]] = count - earlier_counts[counter]
    sources = sources.filter(pk__in=arrivals).annotate(queue=QUEUE)
    sources = sources.select_related("integration", "team", "broker__environment")
    return [_build_symptom(source, arrivals[source.pk]) for source in sources.defer("integration__search_text")]


def _build_symptom(source: DeadLetterSource, arrived_count: int) -> Symptom:
    queue = queue_states.parse(vars(source)["queue"])
    arrival = f"{format_count(arrived_count, 'dead letter')} arrived."
    sentences = [arrival, *(f"{capfirst(note)}." for note in [queue.waiting_text, *queue.list_notes()] if note)]
    if queue.remarks:
        # E-mails are sent in batches, and someone may decide meanwhile.
        sentences.append(f"As of {timezone.now():%H:%M} UTC.")
    state = State.UNCLEAR
    if arrived_count:
        state = State.FAILING
    elif not queue.needs_attention and not queue.is_overdue:
        state = State.CALM
    return Symptom(
        key=str(source.pk),
        state=state,
        observed_at=source.looked_at,
        environment=source.broker.environment,
        group=f"source/{source.pk}",
        group_name=source.place,
        name=f"{source.owner.name}, {source.place}",
        problem=arrival,
        latest_problem=" ".join(sentences),
        page=build_path("source", source.pk),
        integration=source.integration,
        team_slug=source.team.slug if source.team else "",
        event_subject=f"{source.owner_subject}/{source.broker.environment.slug}/source/{source.pk}",
        event_data={"source": source.place},
    )


KIND = Kind(
    name="queues",
    read=read_symptoms,
    title="Dead letters",
    failure_kind=kinds.LETTERS_ARRIVED,
    forgotten_after=timedelta(hours=1),
)
