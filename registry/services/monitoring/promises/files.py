"""Whether the last file arrived by its signed deadline."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.record import DesignRecord
from registry.services.monitoring.files.punctuality import FileHistory, Outcome
from registry.services.monitoring.promises.evidence import Evidence
from registry.services.monitoring.promises.promise import Kind, Promise, State, Step

STATES = {Outcome.IN_TIME: State.HOLDS, Outcome.LATE: State.FAILS, Outcome.MISSING: State.FAILS}


def check_deadlines(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    for history in evidence.files:
        if history.terms.deadline:
            yield _judge(history, evidence)


def _judge(history: FileHistory, evidence: Evidence) -> Promise:
    terms, path = history.terms, f"{evidence.build_path('integration')}#deliveries"
    pointer = f"contracts[{terms.contract}].definition.deadline"
    promise = partial(
        Promise, Kind.FILE, pointer, f"Each scheduled file arrives by {terms.deadline} ({terms.contract})"
    )
    if not history.due_files:
        step = Step("See the design", evidence.build_path("design"))
        return promise(State.NOT_KNOWN, "The delivery days can't be determined from the schedule", step)
    if not history.has_source:
        return promise(State.NOT_SET_UP, "No deliveries have been reported", Step("Track deliveries", path))
    settled = [due_file for due_file in history.due_files if due_file.outcome != Outcome.AWAITED]
    last = (settled or history.due_files)[-1]
    judged = partial(
        promise,
        STATES.get(last.outcome, State.NOT_KNOWN),
        history.describe(last),
        Step("See the deliveries", path),
        subject=terms.contract,
        since=last.due_at,
        is_broken=last.outcome == Outcome.MISSING,
    )
    if last.outcome == Outcome.MISSING:
        judged = partial(judged, title=f"A file of {terms.contract} is missing")
    if last.arrival:
        return judged(last.arrival.source, last.arrival.at)
    if history.listed_at:
        return judged("Folder check", history.listed_at)
    return judged("Last report", history.last_arrivals[0].at if history.last_arrivals else None)
