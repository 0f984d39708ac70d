"""The judges of what must show without a worker: calls, firing alerts and overrides."""

from collections.abc import Mapping
from datetime import UTC, datetime
from functools import partial
from typing import Any

from registry.design.alerts.listing import ERROR_ALERTS
from registry.models import Alert
from registry.models.monitoring.conditions import Level
from registry.models.monitoring.health import Health
from registry.services.monitoring.promises.condition import Condition
from registry.services.monitoring.promises.promise import Kind, Step
from registry.support.page_paths import build_path
from registry.telemetry.current import UNCOUNTED_ANSWERS, Reading


def judge_calls(reading: Reading, path: str, now: datetime) -> Condition | None:
    condition = partial(
        Condition,
        Kind.CALLS,
        step=Step("See the calls", f"{path}#health"),
        environment_id=reading.environment_id,
        subject=reading.contract,
        since=datetime.fromtimestamp(reading.failing_since_s, UTC) if reading.failing_since_s else None,
    )
    title = f"{reading.contract}: {reading.sentence}"
    if reading.is_broken:
        return condition(Level.BROKEN, reading.label, title, reading.reason)
    if reading.is_above_signed_level or (reading.signed_percent is None and reading.is_failing):
        detail = f"Counted {reading.period}."
        if reading.signed_percent is not None:
            detail += f" At most {reading.signed_percent:g} % are signed."
        if reading.is_failing and reading.has_recovered:
            detail += f" The latest calls are better. {UNCOUNTED_ANSWERS}"
        return condition(Level.ATTENTION, reading.label, title, detail)
    if reading.may_hide_outage(now.timestamp()):
        title = f"It isn't known whether calls of {reading.contract} work"
        return condition(Level.NOT_KNOWN, "Health not known", title, reading.reason)
    return None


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
