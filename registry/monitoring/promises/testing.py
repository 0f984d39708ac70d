"""Whether the signed synthetic checks run, and the scenarios and pacts pass."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.record import DesignRecord
from registry.design.synthetic_requests import get_trigger, list_environments
from registry.exporting import pact
from registry.models import Environment, ScenarioResult, SyntheticCheck
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.releases.effective_results import MAX_RESULT_AGE, EffectiveResult


def check_synthetic_checks(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    slug = evidence.environment.slug
    names = list(evidence.checks)
    if _promises_checks(record, evidence.environment):
        names += [
            contract.name for contract in record.contracts if contract.name and list_environments(contract, [slug])
        ]
    for name in dict.fromkeys(names):
        sentence = f"Synthetic check of {name}, {get_trigger(record, slug).lower()}"
        promise = partial(
            Promise, Kind.SYNTHETIC_CHECK, "testing.environments", sentence, name=f"Synthetic check of {name}"
        )
        check = evidence.checks.get(name)
        # That page offers the form to those who may start a check.
        details = Step("See the check", f"{evidence.build_path('integration')}&show=checks#checks")
        if check is None:
            yield promise(State.NOT_SET_UP, "No check was started", details)
        else:
            state, text = judge_check(check, now)
            yield promise(
                state,
                text,
                details,
                "Synthetic check",
                check.checked_at,
                title=name_check_problem(check, now),
                subject=name,
                is_broken=state == State.FAILS,
            )


def _promises_checks(record: DesignRecord, environment: Environment) -> bool:
    """Whether the record promises synthetic checks in this environment.

    In production, any scheduled test counts. Elsewhere it may be a nightly CI run, so its purpose must say "synthetic".
    """
    for entry in record.testing.environments:
        if entry.name == environment.slug:
            is_scheduled = environment.is_production and entry.trigger == get_trigger(record, environment.slug)
            return is_scheduled or "synthetic" in (entry.purpose or "").lower()
    return False


def judge_check(check: SyntheticCheck, now: datetime) -> tuple[State, str]:
    if check.is_paused:
        return State.NOT_KNOWN, "Paused: not in the live version"
    if check.lacks_credentials:
        return State.NOT_KNOWN, check.detail.removesuffix(".")
    if not check.outcome:
        return State.NOT_KNOWN, "No run yet"
    if not check.has_run_lately(now):
        return State.NOT_KNOWN, "No recent run"
    if check.outcome == SyntheticCheck.Outcome.FAILED:
        return State.FAILS, check.detail.removesuffix(".")
    return State.HOLDS, ""


def name_check_problem(check: SyntheticCheck, now: datetime) -> str:
    """Return the title of the check's problem, or "". A failure doesn't end because the next run is missed."""
    if check.is_paused or check.outcome != SyntheticCheck.Outcome.FAILED:
        return ""
    verb = "fails" if check.has_run_lately(now) else "failed, and hasn't run since"
    return f"The check of {check.contract} {verb}"


def check_results(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    promises = {}
    # A pact can have a result although the record names no broker. Scenarios replace their entries below.
    for title in (*pact.list_titles(record), *evidence.results):
        promises[title] = partial(Promise, Kind.PACT, "testing.pact", title)
    for scenario in record.testing.scenarios:
        if scenario.title:
            promises[scenario.title] = partial(Promise, Kind.SCENARIO, "testing.scenarios", f"Test “{scenario.title}”")
    report = Step("Send results from CI", evidence.build_path("report-results"))
    details = Step("See the results", report.path)
    for title, promise in promises.items():
        effective = evidence.results.get(title)
        if effective is None:
            yield promise(State.NOT_SET_UP, "No result was reported", report)
            continue
        reporter = effective.result.system or effective.result.person
        reported = partial(
            promise, source=reporter.name if reporter else "Test results", observed_at=effective.tested_at
        )
        state, text = judge_result(effective, now)
        needs_run = state == State.NOT_KNOWN and text != effective.doubt
        problem = f"A test fails: {title}" if state == State.FAILS else ""
        yield reported(state, text, report if needs_run else details, title=problem)


def judge_result(effective: EffectiveResult, now: datetime) -> tuple[State, str]:
    if effective.result.outcome == ScenarioResult.Outcome.FAILED:
        return State.FAILS, effective.result.detail or "The last run failed"
    if not effective.is_current:
        return State.NOT_KNOWN, "Not run since the design changed"
    if effective.doubt:
        return State.NOT_KNOWN, effective.doubt
    if effective.is_old(now):
        return State.NOT_KNOWN, f"Not run for over {MAX_RESULT_AGE.days} days"
    return State.HOLDS, ""
