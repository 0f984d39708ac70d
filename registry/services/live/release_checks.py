"""Checks whether a version can be released in an environment, or an integration retired, and gives the reasons."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import timedelta
from typing import Literal

from django.db.models import Q, QuerySet, Sum
from django.utils import timezone

from registry.errors import Conflict
from registry.models import (
    Alert,
    DeadLetterSource,
    Environment,
    GroupHour,
    InstanceReport,
    Integration,
    Override,
    Review,
    Revision,
    ScenarioResult,
    SyntheticCheck,
)
from registry.models.versions import Version
from registry.services.live import board, releases

State = Literal["passed", "failed", "not_checked"]
HOUR = timedelta(hours=1)
MAX_NAMED = 5

_NOT_CLOSED = {"open", "half_open", "forced_open"}


@dataclass(frozen=True, slots=True)
class Check:
    """One check and its result. It is not checked if nothing is known, for example if no instance reports."""

    name: str
    state: State
    text: str
    fix: str = ""


def is_possible(checks: list[Check]) -> bool:
    """Whether no check failed."""
    return all(each.state != "failed" for each in checks)


def of_release(integration: Integration, revision: Revision, environment: Environment) -> list[Check]:
    """Check whether a version can be released in an environment."""
    checks = [
        _required(
            "approval",
            lambda: releases.require_releasable(integration, revision),
            f"Version {revision.version} is approved.",
        )
    ]
    source = environment.promoted_from
    if source is not None:
        checks += [
            _required(
                "promotion",
                lambda: releases.require_served_before(revision, environment),
                f"Version {revision.version} was served in {source.name}.",
            ),
            _instances(integration, revision, source),
        ]
    return [
        *checks,
        _tests(revision),
        _circuit_breakers(integration, environment),
        _alerts(integration, environment),
        _synthetic_checks(integration, environment),
        _dead_letters(integration, environment),
        _override(integration, environment),
    ]


def of_retirement(integration: Integration) -> list[Check]:
    """Check whether an integration can be retired."""
    return [
        _required(
            "state", lambda: releases.require_not_retired(integration), f"{integration.name} is not retired yet."
        ),
        _review(integration),
        _use(integration),
        _open_messages(integration),
    ]


def _required(name: str, require: Callable[[], None], passed: str) -> Check:
    """Use the same conditions and messages as the operation itself."""
    try:
        require()
    except Conflict as refused:
        return Check(name, "failed", refused.message, refused.fix)
    return Check(name, "passed", passed)


def _instances(integration: Integration, revision: Revision, source: Environment) -> Check:
    """Check that the instances in the previous environment accepted the version."""
    release = releases.in_force(integration, source)
    if release is None or release.revision_id != revision.pk:
        return Check("instances", "not_checked", f"{source.name} does not serve {revision.version} now.")
    uptake = board.of([release]).get((integration.pk, source.pk), board.Uptake())
    others = sum(uptake.counts.get(state, 0) for state in ("refused", "differs", "behind"))
    if others:
        text = f"{others:,} of {uptake.total:,} instances in {source.name} do not use {revision.version}."
        return Check("instances", "failed", text, "See which ones, and why, under Live settings.")
    if not uptake.counts.get("on"):
        return Check("instances", "not_checked", f"No instance in {source.name} reports its settings.")
    text = f"All instances that report in {source.name} use {revision.version}."
    return Check("instances", "passed", text)


def _tests(revision: Revision) -> Check:
    """Check the results of the version's scenarios and Pact files that CI reported."""
    results = ScenarioResult.objects.of_version(Version(revision.version, revision))
    outcomes = dict(results.values_list("scenario", "outcome"))
    failed = sorted(title for title, outcome in outcomes.items() if outcome == ScenarioResult.Outcome.FAILED)
    if failed:
        text = f"Failed tests of {revision.version}: {', '.join(failed[:MAX_NAMED])}."
        return Check("tests", "failed", text, "Fix the service, or change the design record.")
    if not outcomes:
        return Check("tests", "not_checked", f"No test results were reported for {revision.version}.")
    return Check("tests", "passed", f"All reported tests of {revision.version} passed.")


def _circuit_breakers(integration: Integration, environment: Environment) -> Check:
    found = board.breakers(integration, environment)
    if not found:
        text = f"No instance in {environment.name} reports its circuit breakers."
        return Check("circuit_breakers", "not_checked", text)
    opened = [contract for contract, breakers in found.items() if {each.state for each in breakers} & _NOT_CLOSED]
    if opened:
        text = f"Open circuit breakers in {environment.name}: {', '.join(opened)}."
        return Check("circuit_breakers", "failed", text, "Wait until the provider responds again.")
    return Check("circuit_breakers", "passed", f"All circuit breakers in {environment.name} are closed.")


def _alerts(integration: Integration, environment: Environment) -> Check:
    found = Alert.objects.filter(integration=integration)
    firing = found.firing().filter(Q(environment=environment) | Q(environment__isnull=True))
    names = list(dict.fromkeys(firing.values_list("name", flat=True)[:MAX_NAMED]))
    if names:
        return Check("alerts", "failed", f"Firing alerts: {', '.join(names)}.", "Resolve them first.")
    if not found.exists():
        return Check("alerts", "not_checked", "Alertmanager has not reported any alerts of this integration.")
    return Check("alerts", "passed", f"No alerts are firing in {environment.name}.")


def _synthetic_checks(integration: Integration, environment: Environment) -> Check:
    running = SyntheticCheck.objects.running().filter(integration=integration, environment=environment)
    outcomes = dict(running.exclude(outcome="").values_list("contract", "outcome"))
    failed = [contract for contract, outcome in outcomes.items() if outcome == SyntheticCheck.Outcome.FAILED]
    if failed:
        text = f"Failing checks in {environment.name}: {', '.join(sorted(failed)[:MAX_NAMED])}."
        return Check("synthetic_checks", "failed", text, "See why under Monitoring.")
    if not outcomes:
        return Check("synthetic_checks", "not_checked", f"No synthetic checks run in {environment.name}.")
    return Check("synthetic_checks", "passed", f"All synthetic checks in {environment.name} pass.")


def _dead_letters(integration: Integration, environment: Environment) -> Check:
    """Check that no messages failed in the last two hours."""
    sources = _sources(integration).filter(broker__environment=environment)
    if not sources.exists():
        text = f"No dead-letter source is read in {environment.name}."
        return Check("dead_letters", "not_checked", text)
    since = timezone.now().replace(minute=0, second=0, microsecond=0) - HOUR
    hours = GroupHour.objects.filter(group__source__in=sources, hour__gte=since)
    failed = hours.aggregate(letters=Sum("letters"))["letters"] or 0
    if failed:
        text = f"Messages that failed in {environment.name} in the last two hours: {failed:,}."
        return Check("dead_letters", "failed", text, "Fix the cause first.")
    return Check("dead_letters", "passed", f"No messages failed in {environment.name} in the last two hours.")


def _override(integration: Integration, environment: Environment) -> Check:
    running = Override.objects.running().filter(integration=integration, environment=environment)
    found = running.select_related("begun_by").first()
    if found is None:
        return Check("override", "passed", f"No override is active in {environment.name}.")
    text = f"{found.begun_by.name} overrides {environment.name} until {found.expires_at:%d %B, %H:%M} UTC."
    return Check("override", "failed", text, "End the override, or wait until it ends.")


def _review(integration: Integration) -> Check:
    if Review.objects.open().filter(integration=integration).exists():
        return Check("review", "failed", "A version is in review.", "Withdraw the review first.")
    return Check("review", "passed", "No version is in review.")


def _use(integration: Integration) -> Check:
    since = timezone.now() - HOUR
    count = InstanceReport.objects.filter(integration=integration, reported_at__gte=since).count()
    if count:
        text = f"Instances that reported in the last hour that they use its settings: {count:,}."
        return Check("instances", "failed", text, "Stop using it in these services first.")
    return Check("instances", "not_checked", "No instance reported in the last hour. Not all services report.")


def _open_messages(integration: Integration) -> Check:
    sources = _sources(integration)
    if not sources.exists():
        return Check("dead_letters", "not_checked", "No dead-letter source is read.")
    if sources.filter(open_since__isnull=False).exists():
        return Check("dead_letters", "failed", "Some of its dead letters are open.", "Redrive or archive them first.")
    return Check("dead_letters", "passed", "None of its dead letters are open.")


def _sources(integration: Integration) -> QuerySet[DeadLetterSource]:
    """Return the active sources whose messages are read, not only counted."""
    found = DeadLetterSource.objects.active().filter(integration=integration)
    return found.exclude(mode=DeadLetterSource.Mode.COUNTS)
