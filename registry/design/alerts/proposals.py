"""Guesses what the condition of a route means. The editor shows the guess as ticks, which a person has to confirm."""

import re
from collections.abc import Sequence
from decimal import Decimal

from ..quantities.times import get_unit_seconds
from .conditions import read_condition
from .listing import Alert
from .routes import SEVERITIES, STOP_WORDS, split_words
from .signals import CUSTOM, MISSING_DATA, MISSING_FILE, REFUSED_CALLS, SIGNALS, SYNTHETIC_CHECK, Signal

_ERRORS, _LATENCY, _BREAKER = SIGNALS["error_rate"], SIGNALS["latency_p99_ms"], SIGNALS["circuit_open"]
_SYNONYMS = (
    (r"(?:not|isn't|doesn't|stops) (?:available|reachable|respond\w*|answer\w*)", "down"),
    (r"(?:failed|failing|poison|rejected|undeliverable|unprocessable) (?:message|event)s?", "dlq"),
    (r"(?:message|event)s? (?:(?:that|are|has|have|processing) )?fail\w*", "dlq"),
    (r"response times?|slows? down", "latency"),
    (r"(?:no|missing) (?:data|metrics|reports)|data (?:is )?missing", "silent"),
    (r"fails?|5xx|timeouts?", "failed"),
    (r"(?:or|and) (?:above|higher|worse|up)", "upwards"),
    (r"(?:or|and) (?:more|less|longer)", ""),
)
_EXCEPTION = re.compile(r"\b(?:except|excluding|but not|but|other than|apart from|besides|without|unless|not|non)\b")
_SEPARATOR = re.compile(r"\b(?:and|or|nor)\b|[;&+]|,(?!\d)|/(?!min)")
_OUTAGE_WORDS = frozenset({"down", "outage", "outages", "unavailable", "unreachable", "offline"})
_BUDGET_WORDS = frozenset({"budget", "burn", "slo", "sla", "availability"})
_GENERAL_WORDS = STOP_WORDS | {
    "all", "any", "anything", "every", "everything", "else", "other", "others", "always", "default", "alert", "alerts",
    "alarm", "alarms", "problem", "problems", "incident", "incidents", "this", "an", "on", "with", "only", "when",
    "that", "fires", "goes", "wrong", "something", "severity", "priority", "production", "upwards", *SEVERITIES,
}  # fmt: skip
_CLEAR_WORDS = {
    **{signal: signal.words for signal in (_LATENCY, _BREAKER, SIGNALS["dlq_depth"], SIGNALS["consumer_lag"])},
    REFUSED_CALLS: REFUSED_CALLS.words,
    MISSING_DATA: frozenset({"silent", "silence"}),
    SYNTHETIC_CHECK: frozenset({"synthetic", "check", "checks", "probe"}),
}
_AMOUNT = r"(?P<number>\d{1,12}(?:[.,]\d{1,6}){0,3})\s*(?P<unit>%|[a-z]*)"
_PERIOD = re.compile(rf"\b(?P<word>for|after|in|within)\s+(?:more than |longer than |at least |over |> ?)?{_AMOUNT}")
_LIMIT = re.compile(rf"(?<![\w.,])(?!(?:401|403|429)\b){_AMOUNT}")
_DIRECTIONS = {
    "above": re.compile(r"[>≥]|\b(?:above|over|exceed\w*|(?:more|higher|slower|longer) than)\b"),
    "below": re.compile(r"[<≤]|\b(?:below|under|(?:less|fewer|lower) than)\b"),
}


def propose_alerts(condition: str, alerts: Sequence[Alert], slug: str) -> list[Alert]:
    """Return the alerts that the words mean. Words that name none of them propose none."""
    if meaning := read_condition(condition, alerts):
        return meaning.alerts
    clauses, exceptions = _split_clauses(condition)
    meant = set() if clauses else set(alerts)
    for clause in clauses:
        meant.update(_read_clause(clause, alerts, slug))
    for clause in exceptions:
        if split_words(clause) - _GENERAL_WORDS or split_words(clause).intersection(SEVERITIES):
            meant.difference_update(_read_clause(clause, alerts, slug))
    return [alert for alert in alerts if alert in meant]


def _split_clauses(condition: str) -> tuple[list[str], list[str]]:
    """Return what the words include, and what they except."""
    text = condition.lower().replace("’", "'")
    for pattern, synonym in _SYNONYMS:
        text = re.sub(rf"\b(?:{pattern})\b", synonym, text)
    included, *excepted = _EXCEPTION.split(text)
    return _split_enumeration(included), _split_enumeration(";".join(excepted))


def _split_enumeration(text: str) -> list[str]:
    return [clause for clause in _SEPARATOR.split(text) if split_words(clause)]


def _read_clause(clause: str, alerts: Sequence[Alert], slug: str) -> list[Alert]:
    names = re.findall(r"[\w:]+", clause)
    if quoted := [alert for alert in alerts if alert.key.lower() in names]:
        return quoted
    words = split_words(clause)
    if words <= _GENERAL_WORDS:
        return _select_by_severity(words, alerts)
    named = _select_by_kind(clause, alerts)
    own_words = words - _GENERAL_WORDS - split_words(slug)
    overlaps = {alert: len(own_words & split_words(alert.metric)) for alert in alerts if alert.signal is CUSTOM}
    best_overlap = max(overlaps.values(), default=0)
    named += [alert for alert, overlap in overlaps.items() if overlap and overlap == best_overlap]
    if not named and not own_words:
        return _select_by_severity(words, alerts)
    if _LIMIT.search(clause):
        return [alert for alert in named if _fits_numbers(clause, alert)] or named
    return named


def _select_by_severity(words: frozenset[str], alerts: Sequence[Alert]) -> list[Alert]:
    severities = tuple(severity for severity in SEVERITIES if severity in words) or SEVERITIES
    if "upwards" in words:
        severities = SEVERITIES[: SEVERITIES.index(severities[-1]) + 1]
    return [alert for alert in alerts if alert.severity in severities]


def _select_by_kind(clause: str, alerts: Sequence[Alert]) -> list[Alert]:
    words = split_words(clause)
    signals = _find_signals(words)
    if words & MISSING_FILE.words and any(alert.signal is MISSING_FILE for alert in alerts):
        signals.add(MISSING_FILE)
    budgets = [alert for alert in alerts if alert.is_about_budget]
    if words & _BUDGET_WORDS and signals <= {_ERRORS}:
        return budgets
    named = [alert for alert in alerts if alert.signal in signals and not alert.is_about_budget]
    has_limit = _LIMIT.search(clause) or _DIRECTIONS["above"].search(clause)
    if signals == {_ERRORS} and not (named and has_limit):
        return named + budgets
    return named


def _find_signals(words: frozenset[str]) -> set[Signal]:
    """Common words only count alone: a failed check is no error rate, and slow requests are no traffic."""
    if signals := {signal for signal, names in _CLEAR_WORDS.items() if words & names}:
        return signals
    if words & _OUTAGE_WORDS:
        return {_BREAKER, _ERRORS, SYNTHETIC_CHECK}
    for signal in (_ERRORS, SIGNALS["requests_total"]):
        if words & signal.words:
            return {signal}
    return set()


def _fits_numbers(clause: str, alert: Alert) -> bool:
    for period in _PERIOD.finditer(clause):
        is_delay = period["word"] in ("for", "after") and not alert.is_about_budget
        # "No file for 8 days" may quote the threshold of a metric that measures an age.
        is_threshold = alert.signal is CUSTOM and _to_number(period) == alert.threshold
        if is_delay and not is_threshold and _to_seconds(period) not in (None, alert.for_seconds):
            return False
    clause = _PERIOD.sub("", clause)
    limit = _LIMIT.search(clause)
    if limit is None:
        return True
    seconds = _to_seconds(limit)
    if alert.signal in (_BREAKER, SYNTHETIC_CHECK, MISSING_DATA, MISSING_FILE):
        return seconds in (None, alert.for_seconds)
    number = _to_number(limit)
    if alert.is_about_budget:
        return limit["unit"] not in ("%", "percent") or 100 * alert.threshold in (number, 100 - number)
    directions = [direction for direction, pattern in _DIRECTIONS.items() if pattern.search(clause)]
    if directions and alert.condition not in directions:
        return False
    if seconds is None:
        return number == alert.threshold
    if alert.signal is CUSTOM:
        return alert.threshold in (number, seconds, 1000 * seconds)
    return alert.signal is _LATENCY and 1000 * seconds == alert.threshold


def _to_number(amount: re.Match[str]) -> Decimal:
    """A comma before three digits groups thousands. Any other is a decimal point."""
    digits = re.sub(r",(?=\d{3}\b)", "", amount["number"]).replace(",", ".")
    if digits.count(".") > 1:
        digits = digits.replace(".", "")
    return Decimal(digits) * (1000 if amount["unit"] == "k" else 1)


def _to_seconds(amount: re.Match[str]) -> Decimal | None:
    unit_seconds = get_unit_seconds(amount["unit"])
    if not unit_seconds:
        return None
    return _to_number(amount) * unit_seconds.numerator / unit_seconds.denominator
