"""How the alerts of two versions differ."""

from collections.abc import Iterator

from .routes import Plan, format_receivers


def list_alert_changes(old: Plan, new: Plan, environment: str, *, can_page: bool) -> Iterator[str]:
    """Yield a sentence for each alert that is added, removed or changed in an environment."""
    before, after = (_describe_alerts(plan, environment, can_page=can_page) for plan in (old, new))
    for key in before | after:
        if key not in after:
            yield f"Removed: {before[key]}."
        elif key not in before:
            yield f"New: {after[key]}."
        elif before[key] != after[key]:
            yield f"{before[key]} becomes: {after[key]}."


def _describe_alerts(plan: Plan, environment: str, *, can_page: bool) -> dict[tuple[str, str], str]:
    descriptions = {}
    for alert in plan.alerts:
        if alert.applies_in(environment):
            receivers = format_receivers(plan.list_receivers(alert, can_page=can_page))
            key = alert.key, dict(alert.scope).get("contract", "")
            descriptions[key] = f"{alert.label} ({alert.severity}, for {receivers})"
    return descriptions
