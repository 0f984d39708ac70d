"""Recording and alerting rules for Prometheus, in one group per integration."""

from collections.abc import Callable, Iterable, Iterator

from .alerts import BUDGET, Alert, error_ratios, recorded
from .outages import build_expression
from .routes import Plan, plan
from .subject import Subject
from .writing import comment, template, yaml_text


def prometheus_rules(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    yield "groups:\n"
    is_empty = True
    for subject in subjects:
        is_empty = False
        yield "".join(_group(subject))
    if is_empty:
        yield "  []\n"


def _group(subject: Subject) -> Iterator[str]:
    made = plan(subject)
    yield comment(f"{subject.name}, version {subject.version}", "  ")
    yield from (comment(str(each), "  ") for each in made.left_out)
    # Prometheus requires different labels for rules of the same name.
    added = {"labels": {"integration": subject.slug}}
    computed = [*recorded(subject), *error_ratios(subject)]
    rules = [{"record": name, "expr": expression} | added for name, expression in computed]
    yield f'  - name: "{subject.slug}"\n'
    if not rules and not made.alerts:
        yield "    rules: []\n"
        return
    yield "    rules:\n"
    if rules:
        yield yaml_text(rules, "      ")
    for alert in made.alerts:
        lasting = {"for": f"{alert.lasting}s"} if alert.lasting else {}
        told = annotations(subject, made, alert, environment="{{ $labels.environment }}", escape=template)
        rule = {"alert": alert.name, "expr": build_expression(subject, made, alert), **lasting}
        yield yaml_text([{**rule, "labels": labels(subject, alert), "annotations": told}], "      ")


def labels(subject: Subject, alert: Alert) -> dict[str, str]:
    """Return the labels that a rule adds to those of its time series, such as `environment`."""
    added = {"integration": subject.slug, "severity": alert.severity, "team": subject.team, "metric": alert.metric}
    added |= dict(alert.scope)
    return {name: value for name, value in added.items() if value}


def annotations(
    subject: Subject, made: Plan, alert: Alert, *, environment: str, escape: Callable[[str], str] = str
) -> dict[str, str]:
    """Return the texts and links of an alert. In rules, the environment is a template."""
    responses = dict.fromkeys(each.escalation for each in made.routes_of(alert) if each.escalation)
    agreed = f" Agreed response: {'; '.join(responses)}." if responses else ""
    section = "overview" if alert.metric == BUDGET else "monitoring"
    meaning = escape(f"{alert.title}.{agreed}")
    return {
        "summary": f"{escape(subject.name)}: {escape(alert.meaning)} ({environment})",
        "description": meaning,
        "record": subject.page(f"?revision={subject.version}#{section}"),
        "release": subject.page(f"live/?environment={environment}"),
        "dead_letters": subject.page("dead-letters/"),
    }
