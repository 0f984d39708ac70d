"""Checks whether a version can be released in an environment, and gives the reasons.

With `requires_results`, some checks that would only be "not checked" fail, such as tests without a result.
"""

from collections import defaultdict
from dataclasses import dataclass, replace

from django.utils import timezone

from registry.design.phrases import join_words
from registry.models import Environment, Integration, LivePeriod, Revision
from registry.monitoring import call_results
from registry.monitoring.gates.call_proofs import Calls
from registry.monitoring.gates.checks import Check, check_requirement, is_possible
from registry.monitoring.gates.health_checks import check_health
from registry.monitoring.promises.promise import State
from registry.monitoring.promises.situation import Situation, load_row
from registry.monitoring.promises.testing import judge_result
from registry.releases import board, effective_results, pact_status, releases
from registry.releases.plans import notes, obstacles, risks
from registry.releases.plans.loading import load_plan
from registry.releases.plans.plan import Plan
from registry.releases.plans.risks import list_missing_urls
from registry.releases.plans.state import Action, EnvironmentState, Step
from registry.telemetry.current import Proof

RENAMED_TEST_ADVICE = (
    "A renamed or deleted test stays failed, because it may belong to another shard. "
    "Dismiss it under Test results, or with the API's failed-tests/dismiss."
)


@dataclass(frozen=True, slots=True)
class Verdict:
    checks: list[Check]
    warnings: list[str]
    """What goes wrong in an environment, but doesn't speak against the version."""
    proof: Proof = Proof.NOT_PROVEN


@dataclass(frozen=True, slots=True)
class Place:
    """What one environment says."""

    proof: Proof
    checks: list[Check]
    trouble: list[Check]
    """The failed checks of another version that is live there."""
    is_measured: bool
    """Whether calls of the version's contracts are measured there."""


def check_release(integration: Integration, revision: Revision, environment: Environment) -> list[Check]:
    return check_plan(plan_publishing(integration, revision, environment)).checks


def plan_publishing(integration: Integration, revision: Revision, environment: Environment) -> Plan:
    return load_plan(integration, Step(action=Action.PUBLISH, environment=environment, revision=revision))


def check_plan(plan: Plan, *, requires_results: bool = False) -> Verdict:
    integration, revision = plan.state.integration, plan.revision
    assert revision is not None
    approval = check_requirement(
        "approval",
        lambda: obstacles.require_releasable(integration, revision),
        f"Version {revision.version} is approved.",
    )
    health = _judge_health(plan, revision, requires_results=requires_results)
    checks = [
        approval,
        *_check_promotion(plan, revision),
        _check_tests(integration, revision, requires_results=requires_results),
        *health.checks,
        _check_override(plan),
        _check_rollbacks(plan, health.proof),
        _check_contracts(plan),
    ]
    return replace(health, checks=checks)


def list_url_warnings(plan: Plan) -> list[str]:
    assert plan.revision is not None
    names = list_missing_urls(plan.revision, plan.environment)
    return [notes.describe_missing_url(name, plan.environment) for name in names]


def _judge_health(plan: Plan, revision: Revision, *, requires_results: bool) -> Verdict:
    """Judge the version in the previous environment and in the target, and the target's own trouble."""
    source = plan.state.get_source(plan.environment)
    previous = _judge_place(plan, source, revision, requires_results=requires_results) if source else None
    target = _judge_place(plan, plan.before, revision, requires_results=requires_results)
    places = [previous, target] if previous else [target]
    proofs = {place.proof for place in places}
    proof = next((proof for proof in (Proof.FAILS, Proof.WORKS) if proof in proofs), Proof.NOT_PROVEN)
    checks = [check for place in places for check in place.checks]
    warnings = []
    if proof == Proof.NOT_PROVEN:
        is_required = requires_results and previous is not None and previous.is_measured
        checks = [_check_unproven(revision, is_required=is_required), *checks, *target.trouble]
    else:
        warnings = [f"Trouble in {plan.environment.name}. {own.text}" for own in target.trouble]
    # Programs look a check up by its name, so each name is there once.
    checks_by_name = defaultdict(list)
    for check in checks:
        checks_by_name[check.name].append(check)
    return Verdict([_merge_checks(named) for named in checks_by_name.values()], warnings, proof)


def _judge_place(plan: Plan, current: EnvironmentState, revision: Revision, *, requires_results: bool) -> Place:
    integration, environment = plan.state.integration, current.environment
    situation = Situation(load_row(integration, environment))
    calls = Calls(environment, situation.readings, call_results.load(integration, environment, situation.readings))
    period = LivePeriod.objects.filter(revision=revision, environment=environment).order_by("pk").last()
    live_since = period.started_at if period and not period.ended_at else None
    health = check_health(integration, current, situation, live_since=live_since, requires_results=requires_results)
    own_calls = calls.check_version(revision, period, plan.before.revision)
    checks = [own_calls] if own_calls else []
    works = own_calls.state == "passed" if own_calls else bool(live_since and health.has_evidence)
    if live_since:
        checks += health.checks
    proof = Proof.WORKS if works else Proof.NOT_PROVEN
    if not is_possible(checks):
        proof = Proof.FAILS
    trouble = []
    if live_since:
        checks += health.doubts
    else:
        trouble = [check for check in (*health.checks, *health.doubts) if check.state == "failed"]
        trouble += calls.check_last_failures(current.revision)
        text = f"{revision.version} is not live in {environment.name}."
        checks += [Check(check.name, "not_checked", text, applies=False) for check in health.checks]
    return Place(proof, checks, trouble, is_measured=own_calls is not None)


def _check_unproven(revision: Revision, *, is_required: bool) -> Check:
    text = f"Nothing shows yet that {revision.version} works."
    if is_required:
        return Check("observed_calls", "failed", text, "Make calls with it in the previous environment.")
    return Check("observed_calls", "not_checked", text)


def _merge_checks(checks: list[Check]) -> Check:
    """Keep what says most: failures, or else passes, or else what is set up."""
    failures = [check for check in checks if check.state == "failed"]
    passes = [check for check in checks if check.state == "passed"]
    deciding = failures or passes or [check for check in checks if check.applies] or checks
    return replace(deciding[0], text=" ".join(dict.fromkeys(check.text for check in deciding)))


def _check_promotion(plan: Plan, revision: Revision) -> list[Check]:
    previous = plan.state.get_source(plan.environment)
    if previous is None:
        return []
    promotion = check_requirement(
        "promotion",
        lambda: obstacles.require_served_before(plan.state, revision, plan.environment),
        f"Version {revision.version} was live in {previous.environment.name}.",
    )
    instances = _check_instances(plan.state.integration, revision, previous.environment)
    if plan.undone_rollbacks and promotion.state == "passed":
        # Having been served there doesn't speak for a version that was rolled back.
        return [instances]
    return [promotion, instances]


def _check_instances(integration: Integration, revision: Revision, source: Environment) -> Check:
    """Check that the instances in the previous environment accepted the version."""
    release = releases.get_in_force(integration, source)
    if release is None or release.revision_id != revision.pk:
        return Check("instances", "not_checked", f"{revision.version} is not live in {source.name} now.")
    uptake = board.count_uptake([release]).get((integration.pk, source.pk), board.Uptake())
    others = sum(uptake.counts.get(state, 0) for state in ("refused", "differs", "behind"))
    if others:
        text = f"{others:,} of {uptake.total:,} instances in {source.name} do not use {revision.version}."
        return Check("instances", "failed", text, "See which ones, and why, under Live settings.")
    if not uptake.counts.get("on"):
        return Check("instances", "not_checked", f"No instance in {source.name} reports its settings.", applies=False)
    text = f"All instances that report in {source.name} use {revision.version}."
    return Check("instances", "passed", text)


def _check_tests(integration: Integration, revision: Revision, *, requires_results: bool) -> Check:
    """Check the results of the version's scenarios and Pact files that CI reported."""
    results = effective_results.load_results([revision])[revision.pk]
    outcomes = {title: entry.outcome for title, entry in results.items() if entry.is_current}
    states = {title: judge_result(results[title], timezone.now()) for title in outcomes}
    failed_titles = sorted(title for title, (state, _) in states.items() if state == State.FAILS)
    if failed_titles:
        text = f"Failed tests of {revision.version}: {', '.join(failed_titles)}."
        fix = "Fix the service, or change the design record."
        if any(results[title].has_failed_tests for title in failed_titles):
            fix += f" {RENAMED_TEST_ADVICE}"
        return Check("tests", "failed", text, fix)
    missing_titles = [title for title in effective_results.list_titles(revision.record) if title not in outcomes]
    if requires_results and missing_titles:
        text = f"Tests of {revision.version} without a current result: {', '.join(missing_titles)}."
        return Check("tests", "failed", text, "Run them, and report their results.")
    if doubt := pact_status.explain_doubt(integration, revision, outcomes):
        if requires_results:
            return Check("tests", "failed", doubt, "Try again once the broker can be read.")
        return Check("tests", "not_checked", f"Not known. {doubt}")
    if not outcomes:
        has_tests = bool(missing_titles)
        return Check(
            "tests", "not_checked", f"No test results were reported for {revision.version}.", applies=has_tests
        )
    if doubt := next((entry.doubt for entry in results.values() if entry.doubt), ""):
        if requires_results:
            return Check("tests", "failed", f"{doubt}.", "Run those tests again, or dismiss it under Test results.")
        return Check("tests", "not_checked", f"Not known. {doubt}.")
    if unknown := next((f"{title}: {text}" for title, (state, text) in states.items() if state != State.HOLDS), ""):
        return Check("tests", "not_checked", f"Not known. {unknown}.")
    # A failed test without a scenario isn't stored, so nothing is claimed about all tests.
    return Check("tests", "passed", f"All scenarios of {revision.version} that have a result passed.")


def _check_override(plan: Plan) -> Check:
    override, name = plan.before.override, plan.environment.name
    if override is None:
        return Check("override", "passed", f"No override is active in {name}.")
    text = f"{override.begun_by.name} overrides {name} until {override.expires_at:%d %B, %H:%M} UTC."
    if plan.after.override or plan.overridden:
        return Check("override", "failed", text, "End the override, or wait until it ends.")
    return Check("override", "passed", f"This version makes the override in {name} permanent.")


def _check_rollbacks(plan: Plan, proof: Proof) -> Check:
    """Of the values that were rolled back together, some may be innocent. Only working calls can show that."""
    text = " ".join(f"{undone}." for undone in plan.undone_rollbacks)
    if not text:
        return Check("rollbacks", "passed", "This undoes no rollback.")
    if not all(undone.is_partial for undone in plan.undone_rollbacks):
        return Check("rollbacks", "failed", text, "Release a version without the rolled-back values.")
    if proof != Proof.WORKS:
        return Check("rollbacks", "failed", f"{text} This keeps some of its values.", "First show that it works.")
    return Check("rollbacks", "passed", f"{text} This changes some of its values, and works. Confirm its release.")


def _check_contracts(plan: Plan) -> Check:
    if text := " ".join(note.headline for note in notes.describe_losses(plan)):
        return Check("contracts", "failed", text, "Keep it in the design until no service uses it.")
    contracts, _ = risks.find_dropped_names(plan.before, plan.revision) if plan.revision else (set(), set())
    if contracts and not plan.before.callers:
        text = (
            f"No instance reports in {plan.environment.name}, so {join_words(sorted(contracts))} may still be in use."
        )
        return Check("contracts", "not_checked", text)
    return Check("contracts", "passed", "This drops no contract that a reporting instance uses.")
