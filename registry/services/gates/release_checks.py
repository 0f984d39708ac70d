"""Checks whether a version can be released in an environment, and gives the reasons."""

from collections import defaultdict
from dataclasses import dataclass, replace

from django.utils import timezone

from registry.design.quantities.plurals import join_words
from registry.models import Environment, Integration, LivePeriod, Revision
from registry.services.gates.checks import Check, check_requirement
from registry.services.gates.health_checks import HealthChecks, check_health
from registry.services.live import board, effective_results, pact_status, releases
from registry.services.live.plans import notes, obstacles, risks
from registry.services.live.plans.loading import load_plan
from registry.services.live.plans.plan import Plan
from registry.services.live.plans.risks import list_missing_urls
from registry.services.live.plans.state import Action, Step
from registry.services.monitoring.promises.promise import State
from registry.services.monitoring.promises.testing import judge_result

RENAMED_TEST_ADVICE = (
    "A renamed or deleted test stays failed, because it may belong to another shard. "
    "Dismiss it under Test results, or with the API's failed-tests/dismiss."
)


@dataclass(frozen=True, slots=True)
class Verdict:
    checks: list[Check]
    warnings: list[str]
    """What goes wrong in an environment, but doesn't speak against the version."""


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
        _check_rollbacks(plan),
        _check_contracts(plan),
    ]
    return Verdict(checks, health.warnings)


def list_url_warnings(plan: Plan) -> list[str]:
    assert plan.revision is not None
    names = list_missing_urls(plan.revision, plan.environment)
    return [notes.describe_missing_url(name, plan.environment) for name in names]


def _judge_health(plan: Plan, revision: Revision, *, requires_results: bool) -> Verdict:
    """Judge the version where it is live. Without evidence of it, judge whatever is live in the target."""
    integration, target = plan.state.integration, plan.before
    places = _check_where_live(plan, revision, requires_results=requires_results)
    if not any(place.has_evidence for place in places):
        text = (
            f"No recent calls, messages or synthetic checks show how {revision.version} works, "
            f"so what is live in {plan.environment.name} is judged instead."
        )
        fallback = check_health(integration, target, revision, requires_results=requires_results)
        return Verdict([Check("observed_calls", "not_checked", text), *fallback.checks], [])
    warnings = []
    is_live_in_target = any(place.environment == plan.environment for place in places)
    if target.revision and not is_live_in_target:
        other = check_health(integration, target, target.revision, requires_results=requires_results)
        for failure in other.failures:
            warnings.append(f"{target.revision.version} has trouble in {plan.environment.name}. {failure.text}")
    return Verdict(_merge_places(places), warnings)


def _check_where_live(plan: Plan, revision: Revision, *, requires_results: bool) -> list[HealthChecks]:
    """Check the previous environment and the target, if they serve the version. A rollout serves it too."""
    live_since = dict(LivePeriod.objects.now().filter(revision=revision).values_list("environment", "started_at"))
    places = []
    for current in (plan.state.get_source(plan.environment), plan.before):
        if current and (since := live_since.get(current.environment.pk)):
            places.append(
                check_health(
                    plan.state.integration, current, revision, live_since=since, requires_results=requires_results
                )
            )
    return places


def _merge_places(places: list[HealthChecks]) -> list[Check]:
    """Return one check for each subject, because programs look a check up by its name."""
    checks_by_name = defaultdict(list)
    for place in places:
        for check in place.checks:
            checks_by_name[check.name].append(check)
    return [_merge_checks(checks) for checks in checks_by_name.values()]


def _merge_checks(checks: list[Check]) -> Check:
    failures = [check for check in checks if check.state == "failed"]
    passes = [check for check in checks if check.state == "passed"]
    deciding_check = (failures or passes or checks)[0]
    texts = dict.fromkeys(check.text for check in failures or checks)
    return replace(deciding_check, text=" ".join(texts))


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
        return Check("instances", "not_checked", f"No instance in {source.name} reports its settings.")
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
        return Check("tests", "not_checked", f"No test results were reported for {revision.version}.")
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


def _check_rollbacks(plan: Plan) -> Check:
    if plan.undone_rollbacks:
        text = " ".join(f"{undone}." for undone in plan.undone_rollbacks)
        return Check("rollbacks", "failed", text, "Release a version without the rolled-back values.")
    return Check("rollbacks", "passed", "This undoes no rollback.")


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
