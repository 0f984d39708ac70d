"""The judges of what must show without a worker: calls, firing alerts and overrides.

`path` is the page that a condition links to.
"""

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from registry.design.alerts.listing import ERROR_ALERTS
from registry.models import Alert
from registry.models.monitoring.conditions import Level
from registry.models.monitoring.health import Health
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.promise import Kind, Step
from registry.support.page_paths import build_path
from registry.telemetry.current import Proof, Reading


def judge_contract(reading: Reading, path: str, now: datetime) -> Condition | None:
    """A contract has one condition. An open breaker outweighs what its calls show."""
    if reading.open_breakers:
        return _build_condition(reading, path, Level.BROKEN, reading.reason)
    return judge_calls(reading, path, now)


def judge_calls(reading: Reading, path: str, now: datetime) -> Condition | None:
    if reading.proof == Proof.FAILS:
        level = Level.BROKEN if reading.has_broken_calls else Level.ATTENTION
        return _build_condition(reading, path, level, _explain_failure(reading))
    if reading.may_hide_outage(now.timestamp()):
        condition = _build_condition(reading, path, Level.NOT_KNOWN, reading.reason)
        title = f"It isn't known whether calls of {reading.contract} work"
        return replace(condition, label="Health not known", title=title)
    return None


def _explain_failure(reading: Reading) -> str:
    if reading.has_broken_calls:
        return reading.reason
    if reading.lacks_successes and reading.declined:
        return "The provider declines them, such as with 400. Check the requests and the URL."
    if reading.lacks_successes:
        return "Check the URL, and the provider's routes."
    detail = f"Counted {reading.period}."
    if reading.signed_percent is not None:
        detail += f" At most {reading.signed_percent:g} % are signed."
    if reading.is_failing and reading.has_recovered:
        detail += " The latest calls are better."
    return detail


def _build_condition(reading: Reading, path: str, level: Level, detail: str) -> Condition:
    return Condition(
        Kind.CALLS,
        level,
        reading.label,
        f"{reading.contract}: {reading.sentence}",
        detail,
        Step("See the calls", f"{path}#health"),
        environment_id=reading.environment_id,
        subject=reading.contract,
        since=datetime.fromtimestamp(reading.failing_since_s, UTC) if reading.failing_since_s else None,
    )


def judge_alert(alert: Alert, readings: list[Reading], path: str) -> Condition:
    calls = Health([reading for reading in readings if alert.environment_id in (None, reading.environment_id)]).total
    # Alertmanager takes minutes to end an alert.
    is_outlived = alert.name in ERROR_ALERTS and calls and calls.calls and not calls.failed and not calls.doubt
    is_urgent = alert.is_urgent and not is_outlived
    return Condition(
        Kind.FIRING_ALERT,
        Level.BROKEN if is_urgent else Level.ATTENTION,
        "Alert fires",
        f"An alert fires: {alert.title}",
        alert.describe(),
        Step("See the alert", path),
        environment_id=alert.environment_id,
        since=alert.started_at,
    )


def judge_override(override: Mapping[str, Any], integration_slug: str) -> Condition:
    contracts = override["patch"].get("contracts", {})
    patches = contracts.values()
    effect = "replaces signed values"
    if any(patch.get("circuit_breaker", {}).get("forced") == "open" for patch in patches):
        effect = "holds the breaker open"
    elif any(patch.get("retry", {}).get("max_retries") == 0 for patch in patches):
        effect = "stops retries"
    return Condition(
        Kind.OVERRIDE,
        Level.ATTENTION,
        "Overridden",
        f"An override {effect} until {datetime.fromisoformat(override['expires_at']):%-d %B, %H:%M} UTC",
        f"{override['reason'].removesuffix('.')}.",
        Step("See the override", build_path("override", integration_slug, override["id"])),
        environment_id=override["environment_id"],
        subject=next(iter(contracts)) if len(contracts) == 1 else "",
        since=datetime.fromisoformat(override["begun_at"]),
    )
