"""Reads the condition of a route. It is only understood if known phrases account for every character of it.

So no list of negations is needed: “except”, “außer” and “!” are simply part of no phrase.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from ..quantities.times import get_unit_seconds
from .listing import Alert
from .routes import SEVERITIES
from .signals import CUSTOM, MISSING_DATA, MISSING_FILE, REFUSED_CALLS, SIGNALS, SYNTHETIC_CHECK

_BREAKER = SIGNALS["circuit_open"]
_NAMES = {
    SIGNALS["requests_total"]: r"requests|request rate|traffic|throughput",
    SIGNALS["error_rate"]: r"errors?|failures?|(?:error|failure) rate|(?:failed|failing) calls",
    SIGNALS["latency_p99_ms"]: r"latency(?: p99)?|p99(?: latency)?|slow calls",
    _BREAKER: r"(?:open )?(?:circuit breakers?|circuit|breakers?)(?: (?:is )?open| opens)?",
    SIGNALS["dlq_depth"]: r"dlq(?: depth)?|dead[ -]?letters?(?: queue(?: depth)?)?",
    SIGNALS["consumer_lag"]: r"(?:consumer )?lag|backlog",
    REFUSED_CALLS: r"refused calls",
    MISSING_DATA: r"missing data",
    MISSING_FILE: r"missing files?",
    SYNTHETIC_CHECK: r"synthetic checks?(?: fails)?",
}
_BUDGET = "error budget"
_DIRECTIONS = {"high": "above", "low": "below", "<": "below", "below": "below", "under": "below"}
_DIRECTIONS |= dict.fromkeys((">", "above", "over", "exceeds"), "above")
_NUMBER = r"\d{1,3}(?:,\d{3}){1,3}|\d{1,12}(?:\.\d{1,6})?"
_SEPARATOR = re.compile(r",(?!\d)|;|\bor\b|\band\b")
_EVERYTHING = re.compile(r"(?:(?:all|any|every)(?: alerts?)?|alerts|anything|everything)(?: of this integration)?")
_SEVERITY = re.compile(rf"(?:(?:all|any|only) )?({'|'.join(SEVERITIES)})(?: severity)?(?: alerts?)?(?: only)?")
_KIND = re.compile(
    r"(?:(?P<adjective>high|low) )?(?P<name>.+?)(?: alerts?)?"
    r"(?: ?(?P<direction>[<>]|\b(?:above|over|exceeds|below|under)\b) ?"
    rf"(?:(?:the )?threshold|(?P<limit>{_NUMBER}) ?(?P<unit>%|[a-z]*)))?"
    rf"(?: for (?P<delay>{_NUMBER}) ?(?P<delay_unit>[a-z]+))?"
)


@dataclass(frozen=True, slots=True)
class Meaning:
    """The alerts that the words of a condition name."""

    alerts: list[Alert]
    misquoted: Alert | None = None
    """One of `alerts` to which the words give another threshold, direction or delay than it has."""


def read_condition(condition: str, alerts: Sequence[Alert]) -> Meaning | None:
    """Return the alerts that the words name, or None unless all of them are understood."""
    text = " ".join(condition.lower().split()).removesuffix(".")
    clauses = [clause.strip() for clause in _SEPARATOR.split(text) if clause.strip()]
    if not clauses:
        return None
    if _EVERYTHING.fullmatch(text):
        return Meaning(list(alerts))
    severities = [match[1] for match in map(_SEVERITY.fullmatch, clauses) if match]
    if len(severities) == len(clauses):
        return Meaning([alert for alert in alerts if alert.severity in severities])

    meant: set[Alert] = set()
    misquoted = None
    for clause in clauses:
        phrase = _KIND.fullmatch(clause)
        # "Errors > 5 % and latency > 1 s" may mean both at once.
        if phrase is None or (phrase["direction"] and " and " in text):
            return None
        named = _select_named(phrase, alerts)
        if named is None:
            return None
        fitting = [alert for alert in named if _is_quoted_rightly(phrase, alert)]
        if named and not fitting:
            misquoted = misquoted or named[0]
        meant.update(fitting or named)
    return Meaning([alert for alert in alerts if alert in meant], misquoted)


def _select_named(phrase: re.Match[str], alerts: Sequence[Alert]) -> list[Alert] | None:
    """Return None for an unknown name. A known one may have no alert in this record."""
    name = phrase["name"]
    if by_key := [alert for alert in alerts if name in (alert.key.lower(), alert.key.lower().replace("_", " "))]:
        return by_key
    if name == _BUDGET:
        return [alert for alert in alerts if alert.is_about_budget]
    for signal, pattern in _NAMES.items():
        if re.fullmatch(pattern, name):
            named = [alert for alert in alerts if alert.signal is signal]
            if phrase["limit"] or phrase["delay"]:
                # The alerts of the error budget have thresholds of their own.
                return [alert for alert in named if not alert.is_about_budget]
            return named
    return None


def _is_quoted_rightly(phrase: re.Match[str], alert: Alert) -> bool:
    """Whether the direction, the delay and the threshold in the words are those of the alert, where they are given."""
    if alert.signal is _BREAKER and "open" in phrase["name"].split() and not alert.is_open_breaker:
        return False
    for word in (phrase["adjective"], phrase["direction"]):
        if word and _DIRECTIONS[word] != alert.condition:
            return False
    if phrase["delay"]:
        unit_seconds = get_unit_seconds(phrase["delay_unit"])
        if unit_seconds is None or _parse_number(phrase["delay"]) != alert.for_seconds / unit_seconds:
            return False
    if not phrase["limit"]:
        return True
    unit = phrase["unit"]
    if unit and not alert.signal.units and (alert.signal is CUSTOM or unit != "messages"):
        return False
    factor = alert.signal.get_factor(unit)
    return factor is not None and _parse_number(phrase["limit"]) * factor == alert.threshold


def _parse_number(digits: str) -> Decimal:
    return Decimal(digits.replace(",", ""))
