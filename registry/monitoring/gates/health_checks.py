"""Words the conditions of one environment as checks of a release. Pages show the same conditions (ADR 69)."""

from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from django.db.models import Sum
from django.utils import timezone

from registry.design.phrases import join_words
from registry.design.record.derived_values import list_other_queues
from registry.models import Alert, DeadLetterGroup, Environment, GroupHour, Integration, SyntheticCheck
from registry.models.monitoring.alerts import REPEATED_WITHIN
from registry.models.monitoring.health_points import round_down
from registry.models.monitoring.messages import MessageHour
from registry.monitoring import alerting_tokens
from registry.monitoring.gates.checks import Check, is_possible
from registry.monitoring.promises.promise import State
from registry.monitoring.promises.situation import Situation
from registry.monitoring.promises.testing import judge_check, name_check_problem
from registry.monitoring.queue_states import QueueState
from registry.monitoring.server_readings import explain_unread, load_servers
from registry.releases.plans.plan import build_overlay
from registry.releases.plans.state import EnvironmentState
from registry.telemetry.current import Doubt, Proof, Reading

HOUR = timedelta(hours=1)


@dataclass(frozen=True, slots=True)
class HealthChecks:
    checks: list[Check]
    doubts: list[Check]
    """What stops a release because it isn't known, so that it says nothing against a version."""
    has_evidence: bool
    """Whether something other than calls has worked. The lack of alerts may only mean that nothing ran."""


def check_health(
    integration: Integration,
    current: EnvironmentState,
    situation: Situation,
    *,
    live_since: datetime | None = None,
    requires_results: bool = False,
) -> HealthChecks:
    """Check the present state of an environment. Leave out the dead letters from before `live_since`."""
    environment = current.environment
    running = list(SyntheticCheck.objects.running().filter(integration=integration, environment=environment))
    synthetic = _check_synthetic_checks(running, environment)
    doubts = _check_doubts(situation.readings, environment)
    if requires_results and running and synthetic.state == "not_checked":
        doubts.append(replace(synthetic, state="failed", fix="See the check on the integration's overview."))
    dead_letters = _check_dead_letters([queue for queue in situation.queues if queue.is_read], current, live_since)
    if is_possible([dead_letters]):
        dead_letters = _check_reported_dead_letters(integration, environment, live_since) or dead_letters
    checks = [
        _check_circuit_breakers(situation.readings, current),
        *_check_unsigned_calls(situation.readings, current),
        *_check_sampled_calls(situation.readings, environment),
        _check_alerts(situation.alerts, integration, environment),
        synthetic,
        dead_letters,
    ]
    has_run = synthetic.state == "passed" and _has_run_since(running, live_since)
    has_processed = dead_letters.state == "passed" and _has_processed_messages(integration, environment, live_since)
    return HealthChecks(checks, doubts, has_run or has_processed)


def _has_run_since(running: list[SyntheticCheck], live_since: datetime | None) -> bool:
    run_times = [check.checked_at for check in running if check.checked_at]
    return live_since is None or any(checked_at >= live_since for checked_at in run_times)


def _has_processed_messages(integration: Integration, environment: Environment, live_since: datetime | None) -> bool:
    hours = MessageHour.objects.filter(integration=integration, environment=environment, processed__gt=0)
    return hours.filter(reported_at__gte=_find_message_window_start(live_since)).exists()


def _check_circuit_breakers(readings: list[Reading], current: EnvironmentState) -> Check:
    """Fail for open breakers, and for idle ones: half open and without calls, they last saw failures."""
    name = current.environment.name
    if not any(reading.breakers for reading in readings):
        return Check(
            "circuit_breakers", "not_checked", f"No instance in {name} reports its circuit breakers.", applies=False
        )
    contracts = sorted(reading.contract for reading in readings if reading.open_breakers or reading.idle_breakers)
    if not contracts:
        return Check("circuit_breakers", "passed", f"All circuit breakers in {name} are closed.")
    fix, forced = "Wait until the provider responds again.", build_overlay(current).forced
    if all(forced.get(contract) == "open" for contract in contracts):
        fix = "An override forces them open. End it first."
    return Check("circuit_breakers", "failed", f"Open circuit breakers in {name}: {', '.join(contracts)}.", fix)


def _check_unsigned_calls(readings: list[Reading], current: EnvironmentState) -> list[Check]:
    """Fail for failing calls of a contract that the served version lacks, which a service may still make."""
    names = {contract.name for contract in current.revision.record.contracts} if current.revision else set()
    failing = [reading for reading in readings if reading.contract not in names and reading.proof == Proof.FAILS]
    fix = "Change the service, or keep that contract in the design."
    return [
        Check("observed_errors", "failed", reading.describe_in(current.environment.name), fix) for reading in failing
    ]


def _check_sampled_calls(readings: list[Reading], environment: Environment) -> list[Check]:
    sampled = [reading for reading in readings if reading.doubt == Doubt.SAMPLED]
    return [Check("observed_errors", "not_checked", reading.describe_in(environment.name)) for reading in sampled]


def _check_doubts(readings: list[Reading], environment: Environment) -> list[Check]:
    for reading in readings:
        if reading.may_hide_outage(timezone.now().timestamp()) and reading.proof != Proof.FAILS:
            text = reading.describe_in(environment.name)
            return [Check("observed_errors", "failed", text, "See Problems, and fix the calls or their telemetry.")]
    return []


def _check_alerts(firing: list[Alert], integration: Integration, environment: Environment) -> Check:
    heard_since = timezone.now() - REPEATED_WITHIN
    if names := dict.fromkeys(alert.name for alert in firing if alert.is_reported and alert.seen_at >= heard_since):
        text = f"Firing alerts in {environment.name}: {', '.join(names)}."
        return Check("alerts", "failed", text, "Resolve them first.")
    if names := dict.fromkeys(alert.name for alert in firing):
        text = f"Alertmanager has alerts that its webhook didn't report, so they don't count: {', '.join(names)}."
        return Check("alerts", "not_checked", text)
    if not Alert.objects.filter(integration=integration).from_webhook().exists():
        return Check(
            "alerts", "not_checked", "Alertmanager has not reported any alerts of this integration.", applies=False
        )
    if problems := alerting_tokens.list_problems(alerting_tokens.Purpose.REPORTING):
        return Check("alerts", "not_checked", problems[0])
    servers = load_servers(environment)
    for name, server in (("Prometheus", servers.prometheus), ("Alertmanager", servers.alertmanager)):
        if server and (doubt := explain_unread(name, server, timezone.now())):
            return Check("alerts", "not_checked", doubt)
    return Check("alerts", "passed", f"No alerts are firing in {environment.name}.")


def _check_synthetic_checks(running: list[SyntheticCheck], environment: Environment) -> Check:
    now = timezone.now()
    if not running:
        return Check(
            "synthetic_checks", "not_checked", f"No synthetic checks run in {environment.name}.", applies=False
        )
    if contracts := sorted(check.contract for check in running if name_check_problem(check, now)):
        text = f"Failing checks in {environment.name}: {', '.join(contracts)}."
        return Check("synthetic_checks", "failed", text, "See why on the integration's overview.")
    for check in running:
        state, reason = judge_check(check, now)
        if state != State.HOLDS:
            text = f"Not known for {check.contract} in {environment.name}. {reason}."
            return Check("synthetic_checks", "not_checked", text)
    return Check("synthetic_checks", "passed", f"All synthetic checks in {environment.name} pass.")


def _check_dead_letters(queues: list[QueueState], current: EnvironmentState, live_since: datetime | None) -> Check:
    """A version answers for the messages that failed lately, whether or not they still wait."""
    environment, served = current.environment, current.revision
    if not queues:
        return Check(
            "dead_letters", "not_checked", f"No dead-letter source is read in {environment.name}.", applies=False
        )
    since = _find_message_window_start(live_since)
    first_hour = round_down(since, HOUR.seconds)
    groups = DeadLetterGroup.objects.filter(source__in=[queue.source_id for queue in queues], last_at__gte=since)
    hours = GroupHour.objects.filter(group__in=groups, hour__gte=first_hour)
    if failed_count := hours.aggregate(letters=Sum("letters"))["letters"]:
        text = f"Messages that failed in {environment.name} since {first_hour:%H:%M} UTC: {failed_count:,}."
        return Check("dead_letters", "failed", text, "Fix the cause first.")
    if doubt := next((queue.doubt_text for queue in queues if queue.doubt), ""):
        return Check("dead_letters", "not_checked", f"{doubt}.")
    text = f"No messages failed in {environment.name} since {since:%H:%M} UTC."
    if served and (unread := list_other_queues(served.record, [queue.place for queue in queues])):
        text += f" That leaves out {join_words(unread)}, which no source reads."
    return Check("dead_letters", "passed", text)


def _check_reported_dead_letters(
    integration: Integration, environment: Environment, live_since: datetime | None
) -> Check | None:
    """The SDKs count their dead letters, whether or not a source reads the queue."""
    hours = MessageHour.objects.filter(integration=integration, environment=environment)
    last_hour = hours.filter(dead_at__gte=_find_message_window_start(live_since)).order_by("dead_at").last()
    if last_hour is None:
        return None
    text = (
        f"Consumers of {last_hour.topic} in {environment.name} reported dead letters at {last_hour.dead_at:%H:%M} UTC."
    )
    return Check("dead_letters", "failed", text, "Fix the cause first.")


def _find_message_window_start(live_since: datetime | None) -> datetime:
    """Messages are counted by the hour, so the window is this clock hour and the previous one."""
    previous_hour = round_down(timezone.now(), HOUR.seconds) - HOUR
    return max(previous_hour, live_since or previous_hour)
