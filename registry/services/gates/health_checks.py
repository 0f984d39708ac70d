"""Words the conditions of one environment as checks of a release. Pages show the same conditions (ADR 69)."""

from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from django.db.models import Sum
from django.utils import timezone

from registry.design.quantities.plurals import join_words
from registry.design.record.derived_values import list_other_queues
from registry.models import Alert, DeadLetterGroup, Environment, GroupHour, Integration, Revision, SyntheticCheck
from registry.models.live.instances import REPORT_EVERY_SECONDS
from registry.models.monitoring import minutes
from registry.models.monitoring.alerts import REPEATED_WITHIN
from registry.models.monitoring.health import Health
from registry.models.monitoring.health_points import round_down
from registry.models.monitoring.messages import MessageHour
from registry.services import alerting_tokens
from registry.services.gates.checks import Check, is_possible
from registry.services.live.plans.plan import build_overlay
from registry.services.live.plans.state import EnvironmentState
from registry.services.monitoring.promises.live import judge_calls
from registry.services.monitoring.promises.promise import State
from registry.services.monitoring.promises.situation import Situation, load_row
from registry.services.monitoring.promises.testing import judge_check, name_check_problem
from registry.services.monitoring.queue_states import QueueState
from registry.services.server_readings import explain_unread, load_servers
from registry.telemetry.current import SDK, Proof, Reading
from registry.telemetry.reported import read_last_calls

SECOND = timedelta(seconds=1)
HOUR = timedelta(hours=1)
REMEMBERED = 2 * HOUR
"""How long the last calls of a version speak against it."""
CALL_AGAIN = "Those were its last calls. Fix their cause, and make calls that work."
EARLY = "The calls that were counted in {} may be from before this version went live. Ask again in two minutes."


@dataclass(frozen=True, slots=True)
class HealthChecks:
    environment: Environment
    checks: list[Check]
    has_evidence: bool
    """Whether something has failed or worked. A closed breaker or the lack of alerts may only mean that nothing ran."""

    @property
    def failures(self) -> list[Check]:
        return [check for check in self.checks if check.state == "failed"]


def check_health(
    integration: Integration,
    current: EnvironmentState,
    revision: Revision,
    *,
    live_since: datetime | None = None,
    requires_results: bool = False,
) -> HealthChecks:
    """Judge an environment by the error rate that `revision` allows. Leave out what ended before `live_since`."""
    environment = current.environment
    situation = Situation(load_row(integration, environment, since=live_since))
    running = list(SyntheticCheck.objects.running().filter(integration=integration, environment=environment))
    errors = _check_calls(situation.readings, revision, environment)
    if live_since and is_possible(errors) and _may_include_predecessor(situation.readings, live_since):
        errors = _check_calls(_load_own_readings(integration, environment, live_since), revision, environment)
        errors = errors or [Check("observed_errors", "not_checked", EARLY.format(environment.name))]
    if live_since and is_possible(errors):
        last_readings = _load_last_readings(integration, environment, live_since, situation.readings)
        last_errors = _check_calls(last_readings, revision, environment)
        errors = errors if is_possible(last_errors) else [replace(last_errors[0], fix=CALL_AGAIN)]
    synthetic = _check_synthetic_checks(running, environment, requires_results=requires_results)
    dead_letters = _check_dead_letters([queue for queue in situation.queues if queue.is_read], current, live_since)
    if is_possible([dead_letters]):
        dead_letters = _check_reported_dead_letters(integration, environment, live_since) or dead_letters
    checks = [
        _check_circuit_breakers(situation.readings, current),
        *errors,
        _check_alerts(situation.alerts, integration, environment),
        synthetic,
        dead_letters,
    ]
    has_evidence = (
        not is_possible(checks)
        or any(check.state == "passed" for check in errors)
        or (synthetic.state == "passed" and _has_run_since(running, live_since))
        or (dead_letters.state == "passed" and _has_processed_messages(integration, environment, live_since))
    )
    return HealthChecks(environment, checks, has_evidence)


def _may_include_predecessor(readings: list[Reading], live_since: datetime) -> bool:
    return any(reading.calls and reading.starts_at < live_since for reading in readings)


def _load_own_readings(integration: Integration, environment: Environment, live_since: datetime) -> list[Reading]:
    """Return the calls that were certainly made with the version. A report has the calls since the report before it."""
    first_minute = round_down(live_since + timedelta(seconds=REPORT_EVERY_SECONDS), 60) + timedelta(minutes=1)
    readings = Situation(load_row(integration, environment, since=first_minute)).readings
    return [reading for reading in readings if reading.doubt or (reading.calls and reading.starts_at >= live_since)]


def _load_last_readings(
    integration: Integration, environment: Environment, live_since: datetime, current: list[Reading]
) -> list[Reading]:
    """Return the last calls of the contracts that have none now, as after a test run. Silence repairs nothing."""
    first_minute = round_down(max(live_since, timezone.now() - REMEMBERED), 60)
    called = {reading.contract for reading in current if reading.calls}
    readings = []
    for contract, own in minutes.load(integration.pk, environment.pk, after=first_minute - SECOND).items():
        if contract not in called and (reading := read_last_calls(own)):
            readings.append(replace(reading, contract=contract))
    return readings


def _has_run_since(running: list[SyntheticCheck], live_since: datetime | None) -> bool:
    run_times = [check.checked_at for check in running if check.checked_at]
    return live_since is None or any(checked_at >= live_since for checked_at in run_times)


def _has_processed_messages(integration: Integration, environment: Environment, live_since: datetime | None) -> bool:
    hours = MessageHour.objects.filter(integration=integration, environment=environment, processed__gt=0)
    return hours.filter(reported_at__gte=_find_message_window_start(live_since)).exists()


def _check_circuit_breakers(readings: list[Reading], current: EnvironmentState) -> Check:
    """An idle breaker is no outage, but the last that it saw was failures."""
    name = current.environment.name
    if not any(reading.breakers for reading in readings):
        return Check("circuit_breakers", "not_checked", f"No instance in {name} reports its circuit breakers.")
    contracts = sorted(reading.contract for reading in readings if reading.open_breakers or reading.idle_breakers)
    if not contracts:
        return Check("circuit_breakers", "passed", f"All circuit breakers in {name} are closed.")
    fix, forced = "Wait until the provider responds again.", build_overlay(current).forced
    if all(forced.get(contract) == "open" for contract in contracts):
        fix = "An override forces them open. End it first."
    return Check("circuit_breakers", "failed", f"Open circuit breakers in {name}: {', '.join(contracts)}.", fix)


def _check_calls(readings: list[Reading], revision: Revision, environment: Environment) -> list[Check]:
    """There is no such check if no SDK counts calls and telemetry never had them."""
    stated_percent = revision.record.sla.error_rate_percent
    signed_percent = None if stated_percent is None else float(stated_percent)
    readings = [replace(reading, signed_percent=signed_percent) for reading in readings]
    readings = [reading for reading in readings if reading.calls or reading.doubt or reading.source != SDK]
    for reading in readings:
        if judge_calls(reading, "", timezone.now()):
            fix = "See Problems, and fix the calls or their telemetry."
            return [Check("observed_errors", "failed", _describe_reading(reading, environment), fix)]
    for reading in readings:
        text = _describe_reading(reading, environment)
        if reading.doubt:
            return [Check("observed_errors", "not_checked", text)]
        if reading.calls and reading.proof != Proof.WORKS:
            return [Check("observed_errors", "not_checked", f"{text} Too few calls succeed to say that they work.")]
    total = Health(readings).total
    if total is None:
        return []
    if not total.calls:
        return [Check("observed_errors", "not_checked", f"No calls in {environment.name} were counted lately.")]
    return [Check("observed_errors", "passed", _describe_reading(total, environment))]


def _describe_reading(reading: Reading, environment: Environment) -> str:
    if not reading.is_known:
        return f"Not known for {reading.contract} in {environment.name}. {reading.reason}"
    return f"{reading.source}: {reading.sentence} in {environment.name} {reading.period}. {reading.reason}".strip()


def _check_alerts(firing: list[Alert], integration: Integration, environment: Environment) -> Check:
    heard_since = timezone.now() - REPEATED_WITHIN
    if names := dict.fromkeys(alert.name for alert in firing if alert.is_reported and alert.seen_at >= heard_since):
        text = f"Firing alerts in {environment.name}: {', '.join(names)}."
        return Check("alerts", "failed", text, "Resolve them first.")
    if names := dict.fromkeys(alert.name for alert in firing):
        text = f"Alertmanager has alerts that its webhook didn't report, so they don't count: {', '.join(names)}."
        return Check("alerts", "not_checked", text)
    if not Alert.objects.filter(integration=integration).from_webhook().exists():
        return Check("alerts", "not_checked", "Alertmanager has not reported any alerts of this integration.")
    if problems := alerting_tokens.list_problems(alerting_tokens.Purpose.REPORTING):
        return Check("alerts", "not_checked", problems[0])
    servers = load_servers(environment)
    for name, server in (("Prometheus", servers.prometheus), ("Alertmanager", servers.alertmanager)):
        if server and (doubt := explain_unread(name, server, timezone.now())):
            return Check("alerts", "not_checked", doubt)
    return Check("alerts", "passed", f"No alerts are firing in {environment.name}.")


def _check_synthetic_checks(
    running: list[SyntheticCheck], environment: Environment, *, requires_results: bool
) -> Check:
    now = timezone.now()
    if not running:
        return Check("synthetic_checks", "not_checked", f"No synthetic checks run in {environment.name}.")
    if contracts := sorted(check.contract for check in running if name_check_problem(check, now)):
        text = f"Failing checks in {environment.name}: {', '.join(contracts)}."
        return Check("synthetic_checks", "failed", text, "See why on the integration's overview.")
    for check in running:
        state, reason = judge_check(check, now)
        if state != State.HOLDS:
            text = f"Not known for {check.contract} in {environment.name}. {reason}."
            if requires_results:
                return Check("synthetic_checks", "failed", text, "See the check on the integration's overview.")
            return Check("synthetic_checks", "not_checked", text)
    return Check("synthetic_checks", "passed", f"All synthetic checks in {environment.name} pass.")


def _check_dead_letters(queues: list[QueueState], current: EnvironmentState, live_since: datetime | None) -> Check:
    """A version answers for the messages that failed lately, whether or not they still wait."""
    environment, served = current.environment, current.revision
    if not queues:
        return Check("dead_letters", "not_checked", f"No dead-letter source is read in {environment.name}.")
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
