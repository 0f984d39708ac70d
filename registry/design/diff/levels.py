"""Computes the effects of changed agreements: service levels, alerts, and who has to sign."""

from collections import defaultdict
from collections.abc import Iterator

from ..alerts.routes import format_receivers, plan_alerts
from ..record import DesignRecord, base
from ..record.durations import format_ms
from ..record.monitoring import Metric
from ..record.parties import Party
from .consequence import (
    Consequence,
    compare_choice,
    compare_duration,
    compare_quantity,
    compare_text,
    format_names,
)
from .matching import partition

LEVELS = "Service levels"
ALERTS = "Alerts"


def assess_levels(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    """Compare the overview, service levels and parties."""
    for field in ("criticality", "type"):
        before, after = getattr(old.overview, field), getattr(new.overview, field)
        yield from compare_choice("Overview", field, before, after, path=f"overview.{field}")
    yield from compare_duration(
        LEVELS, "maximum recovery time (RTO)", old.sla.rto, new.sla.rto, path="sla.rto", if_longer="worse"
    )
    yield from compare_duration(
        LEVELS, "maximum data loss (RPO)", old.sla.rpo, new.sla.rpo, path="sla.rpo", if_longer="worse"
    )
    levels = old.sla.latency_p99_ms, new.sla.latency_p99_ms
    yield from compare_quantity(
        LEVELS,
        "99 of 100 calls are done within",
        *levels,
        formatter=format_ms,
        path="sla.latency_p99_ms",
        if_higher="worse",
    )
    yield from _assess_availability(old.sla.availability_percent, new.sla.availability_percent)
    failing = _to_number(old.sla.error_rate_percent), _to_number(new.sla.error_rate_percent)
    yield from compare_quantity(
        LEVELS,
        "maximum error rate",
        *failing,
        formatter=_format_percent,
        path="sla.error_rate_percent",
        if_higher="worse",
    )
    yield from compare_text(
        LEVELS, "support hours", old.sla.support_hours, new.sla.support_hours, path="sla.support_hours"
    )
    for side in ("consumer", "provider"):
        yield from _assess_signers(side, old.parties, new.parties)


def _assess_availability(old: str | None, new: str | None) -> Iterator[Consequence]:
    """Compare availability as allowed downtime, which is easier to understand than a percentage."""
    # One percent of a day is 864,000 ms.
    downtimes = [None if percent is None else (100 - float(percent)) * 30 * 864_000 for percent in (old, new)]
    what = "maximum downtime in 30 days"
    path = "sla.availability_percent"
    yield from compare_quantity(
        LEVELS, what, *downtimes, formatter=lambda ms: format_ms(round(ms)), path=path, if_higher="worse"
    )


def _assess_signers(side: str, old: tuple[Party, ...], new: tuple[Party, ...]) -> Iterator[Consequence]:
    for field, what in (("system", f"systems on the {side}'s side"), ("team", f"team whose lead signs for the {side}")):
        before, after = (
            sorted({getattr(party, field) for party in parties if party.role == side} - {None})
            for parties in (old, new)
        )
        if before != after:
            yield Consequence(
                "Parties", what, format_names(before) or "no one", format_names(after) or "no one", path="parties"
            )


def assess_alerts(old: DesignRecord, new: DesignRecord, slug: str) -> Iterator[Consequence]:
    """Yield the alerts that are raised earlier or later, and changes of their recipients."""
    matched, added, removed = partition(old.monitoring.metrics, new.monitoring.metrics)
    if added := [metric for metric in added if metric.threshold is not None]:
        yield Consequence(ALERTS, f"now raised on {_format_metric_names(added)}", path="monitoring.metrics")
    if removed := [metric for metric in removed if metric.threshold is not None]:
        yield Consequence(
            ALERTS, f"no longer raised on {_format_metric_names(removed)}", verdict="worse", path="monitoring.metrics"
        )
    for before, after, step in matched:
        if before != after:
            yield from _assess_metric(before, after, f"monitoring.metrics{step}")
    yield from _assess_routes(old, new, slug)
    yield from _assess_sampling(old, new)


def _format_metric_names(metrics: list[Metric]) -> str:
    return format_names(metric.name or "?" for metric in metrics)


def _assess_metric(old: Metric, new: Metric, path: str) -> Iterator[Consequence]:
    name = new.name or "An unnamed metric"
    if old.condition == new.condition:
        yield from compare_quantity(
            name,
            f"alert when {new.condition}",
            _to_number(old.threshold),
            _to_number(new.threshold),
            formatter=lambda threshold: f"{threshold:,g} {new.unit or ''}".strip(),
            path=f"{path}.threshold",
            note=_describe_threshold_shift(old, new),
        )
    else:
        yield Consequence(name, "alert when", _format_condition(old), _format_condition(new), path=f"{path}.condition")
    timing_note = _describe_delay_shift(old, new)
    yield from compare_duration(
        name, "the alert waits for", old.lasting, new.lasting, path=f"{path}.lasting", note=timing_note
    )
    yield from compare_choice(name, "severity of the alert", old.severity, new.severity, path=f"{path}.severity")


def _describe_threshold_shift(old: Metric, new: Metric) -> str:
    before, after = _to_number(old.threshold), _to_number(new.threshold)
    if before is None or after is None or new.condition not in ("above", "below"):
        return ""
    return "fires earlier" if (after < before) == (new.condition == "above") else "fires later"


def _describe_delay_shift(old: Metric, new: Metric) -> str:
    old_seconds, new_seconds = (base.to_seconds(metric.lasting or "PT0S") for metric in (old, new))
    if old_seconds == new_seconds:
        return ""
    return "fires earlier" if new_seconds < old_seconds else "fires later"


def _format_condition(metric: Metric) -> str:
    is_complete = metric.condition and metric.threshold is not None
    return f"{metric.condition} {metric.threshold} {metric.unit or ''}".strip() if is_complete else "never"


def _assess_routes(old: DesignRecord, new: DesignRecord, slug: str) -> Iterator[Consequence]:
    """Compare who gets each alert. Alerts with the same change share a sentence."""
    old_plan, new_plan = plan_alerts(old, slug), plan_alerts(new, slug)
    old_receivers = {alert.key: old_plan.list_receivers(alert) for alert in old_plan.alerts}
    for old_metric, new_metric, _ in partition(old.monitoring.metrics, new.monitoring.metrics)[0]:
        if new_metric.name and old_metric.name in old_receivers:
            old_receivers.setdefault(new_metric.name, old_receivers[old_metric.name])
    labels_by_change = defaultdict(list)
    for alert in new_plan.alerts:
        before, after = old_receivers.get(alert.key), new_plan.list_receivers(alert)
        if before != after:
            old_names = "" if before is None else format_receivers(before)
            is_lost = set(after) < set(before or ())
            labels_by_change[old_names, format_receivers(after), is_lost].append(f"“{alert.label}”")
    for (old_names, new_names, is_lost), labels in labels_by_change.items():
        yield Consequence(
            ALERTS,
            f"{format_names(labels)} {'is' if len(labels) == 1 else 'are'} meant for",
            old_names,
            new_names,
            verdict="worse" if is_lost else "neutral",
            path="monitoring.alert_routes",
        )


def _assess_sampling(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    before, after = (
        {sampling.environment: sampling.percent for sampling in side.monitoring.tracing.sampling} for side in (old, new)
    )
    for environment in dict.fromkeys([*before, *after]):
        shares = _to_number(before.get(environment)), _to_number(after.get(environment))
        path = "monitoring.tracing.sampling"
        yield from compare_quantity(
            "Tracing", f"calls traced in {environment}", *shares, formatter=_format_percent, path=path
        )


def _to_number(text: str | None) -> float | None:
    return None if text is None else float(text)


def _format_percent(number: float) -> str:
    return f"{number:g} %"
