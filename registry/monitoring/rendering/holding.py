"""Keeps alerts firing while the registry is down. Their data comes from it, so they would end as if all were well."""

from registry.design.alerts.listing import Alert
from registry.design.alerts.signals import CUSTOM, MISSING_DATA

from . import observed_rules
from .conditions import list_matchers
from .subject import Subject
from .variants import Variant

REGISTRY_UP = "registry_database_up"
REGISTRY_DOWN = "integration:registry:down"
AFTER_RETURN = "3m"
"""Instances have to report again, and a rate needs two scrapes."""


def build_registry_down(subject: Subject) -> str:
    """Return the expression of a series that exists while the registry is down.

    The series renews itself, so it lasts as long as the outage. It never begins if the registry wasn't scraped.
    """
    was_scraped = f"last_over_time({REGISTRY_UP}[10m]) or {REGISTRY_DOWN}{subject.selector}"
    return f"absent({REGISTRY_UP} == 1) and on () ({was_scraped})"


def hold_while_down(variant: Variant, alert: Alert, expression: str) -> str:
    """Return the expression, extended so that a firing alert goes on while the registry is down.

    A held alert has the value -1, so that its text can leave the figure out.
    """
    subject = variant.subject
    if alert.signal in (CUSTOM, MISSING_DATA):
        return expression
    # An alert with a job is about a metric that a service exports itself.
    labels = {"alertname": alert.name, "metric": alert.metric, "severity": alert.severity, "alertstate": "firing"}
    labels |= {"job": "", "rollout": variant.labels.get("rollout", "")}
    selector = subject.select(*(f'{name}="{text}"' for name, text in labels.items()), *list_matchers(alert))
    is_down = f'last_over_time({REGISTRY_DOWN}{{integration="{subject.slug}"}}[{AFTER_RETURN}])'
    still_firing = f"-1 * max by (environment, contract) (ALERTS{selector}) and on () {is_down}"
    if subject.observed and alert.is_about_calls:
        still_firing += f" unless on (environment) {observed_rules.CALLS}{subject.selector}"
    return f"({expression}) or on (environment, contract) ({still_firing})"
