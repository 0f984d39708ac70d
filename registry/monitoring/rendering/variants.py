"""Which version's alerts apply in which environment.

Production's rules and routes keep their labels and matchers whatever other environments serve. Prometheus would
otherwise forget that an alert fires, and PagerDuty would open a second incident.
"""

from dataclasses import dataclass, replace

from registry.design.alerts.listing import Alert
from registry.design.alerts.routes import Plan

from .subject import Subject, build_plan, match_none_of


@dataclass(frozen=True, slots=True)
class Variant:
    """The alerts of one version."""

    subject: Subject
    plan: Plan
    alerts: tuple[Alert, ...]
    environment: str = ""
    """Empty for production, and all environments with the same alerts."""
    is_rolled_out: bool = False
    """If so, `alerts` are only those that the environment's other version lacks."""

    @property
    def labels(self) -> dict[str, str]:
        """What tells its alerts from those of other variants."""
        labels = {"environment": self.environment} if self.environment else {}
        if self.is_rolled_out:
            labels["rollout"] = self.subject.version
        return labels

    def build_alert_labels(self, alert: Alert) -> dict[str, str]:
        """Return the labels that a rule adds to those of its time series."""
        subject = self.subject
        labels = {"integration": subject.slug, "severity": alert.severity, "team": subject.team, "metric": alert.metric}
        labels |= dict(alert.scope) | self.labels
        return {name: text for name, text in labels.items() if text}


def list_variants(subject: Subject) -> list[Variant]:
    """Return production's variant, then those of environments that differ from it, then those of rollouts."""
    main = subject.as_served_in(subject.production)
    main_plan = build_plan(main)
    others = []
    for environment in subject.environments:
        served = subject.as_served_in(environment.slug)
        if served.version != main.version:
            variant = _build_variant(served, environment.slug)
            if _summarize(served, variant.plan) != _summarize(main, main_plan):
                others.append(variant)
    excluded = [variant.environment for variant in others]
    if excluded:
        main = replace(main, environment_matchers=(match_none_of("environment", excluded),))
    alerts = tuple(alert for alert in main_plan.alerts if dict(alert.scope).get("environment") not in excluded)
    variants = [Variant(main, main_plan, alerts), *others]
    return variants + _list_rollouts(subject, variants)


def select_variants(variants: list[Variant], environment: str) -> list[Variant]:
    """Return the variant that applies in an environment, and then that of its rollout."""
    own = [variant for variant in variants if variant.environment == environment]
    if all(variant.is_rolled_out for variant in own):
        return [variants[0], *own]
    return own


def _list_rollouts(subject: Subject, variants: list[Variant]) -> list[Variant]:
    rollouts = []
    for served in subject.served:
        if not served.is_rolled_out:
            continue
        [previous] = select_variants(variants, served.environment)
        known_hashes = {previous.plan.hash_alert(alert) for alert in previous.alerts}
        variant = _build_variant(replace(subject, version=served.version, record=served.record), served.environment)
        new_alerts = tuple(alert for alert in variant.alerts if variant.plan.hash_alert(alert) not in known_hashes)
        if new_alerts:
            rollouts.append(replace(variant, alerts=new_alerts, is_rolled_out=True))
    return rollouts


def _build_variant(subject: Subject, environment: str) -> Variant:
    plan = build_plan(subject)
    alerts = tuple(alert for alert in plan.alerts if alert.applies_in(environment))
    return Variant(subject.limit_to(environment), plan, alerts, environment)


def _summarize(subject: Subject, plan: Plan) -> tuple[object, ...]:
    hashes = {plan.hash_alert(alert) for alert in plan.alerts}
    return hashes, [route.escalation for route in plan.routes], subject.team, subject.providers
