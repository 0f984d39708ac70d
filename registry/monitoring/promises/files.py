"""Whether the last file arrived by its signed deadline."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.definitions.due_times import NO_FURTHER_RUN
from registry.design.record import DesignRecord
from registry.file_deliveries.punctuality import FileHistory, Outcome
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step

STATES: dict[str, State] = {Outcome.IN_TIME: State.HOLDS, Outcome.LATE: State.FAILS, Outcome.MISSING: State.FAILS}


def check_deadlines(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    for history in evidence.files:
        if history.terms.timing.deadline:
            yield _judge(history, evidence)


def list_punctual_contracts(evidence: Evidence, now: datetime) -> list[str]:
    promises = check_deadlines(evidence.record, evidence, now)
    return [promise.subject for promise in promises if promise.state == State.HOLDS]


def _judge(history: FileHistory, evidence: Evidence) -> Promise:
    """Judge a contract by its deciding run. If the timetable `skips_runs`, only a day's first file is checked."""
    terms, path = history.terms, f"{evidence.build_path('integration')}#deliveries"
    pointer = f"contracts[{terms.contract}].definition.deadline"
    timetable, last = terms.timetable, history.deciding_run
    files = "The first file of each scheduled day" if timetable.skips_runs else "Each scheduled file"
    sentence = f"{files} arrives by {terms.timing.deadline} ({terms.contract})"
    subject = "The day's first file" if timetable.skips_runs else "Files"
    name = f"{subject} of {terms.contract} by {terms.timing.deadline}"
    promise = partial(Promise, Kind.FILE, pointer, sentence, name=name)
    if last is None or not (history.next_run or last.is_missed):
        step = Step("See the design", evidence.build_path("design"))
        has_calendar_ended = timetable.schedule.calendar and not timetable.obstacle
        title = f"The files of {terms.contract} are no longer checked" if has_calendar_ended else ""
        return promise(State.NOT_KNOWN, str(timetable.obstacle or NO_FURTHER_RUN), step, title=title)
    if not history.has_source:
        return promise(State.NOT_SET_UP, "No deliveries have been reported", Step("Track deliveries", path))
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
    if last.arrived_at:
        return judged(last.source, last.arrived_at)
    if history.feed.listed_at:
        return judged("Folder check", history.feed.listed_at)
    return judged("Last report", history.last_arrivals[0].at if history.last_arrivals else None)
