"""Plain words for an alert that Alertmanager knows by the name of its rule."""

import re

from ..phrases import upper_first
from .listing import BURN_RATES
from .signals import CUSTOM, MISSING_DATA, MISSING_FILE, REFUSED_CALLS, SIGNALS, SYNTHETIC_CHECK

_BUDGET_SPEEDS = ("very fast", "fast", "slowly")
TITLES = {
    SIGNALS["requests_total"].alert: "The number of calls is unusual",
    SIGNALS["error_rate"].alert: "Too many calls fail",
    SIGNALS["latency_p99_ms"].alert: "Calls are too slow",
    SIGNALS["circuit_open"].alert: "A circuit breaker is open",
    SIGNALS["dlq_depth"].alert: "Dead letters are waiting",
    SIGNALS["consumer_lag"].alert: "A consumer is falling behind",
    REFUSED_CALLS.alert: "Too many calls are refused",
    MISSING_DATA.alert: "No caller reports",
    MISSING_FILE.alert: "A file is missing",
    SYNTHETIC_CHECK.alert: "A synthetic check fails",
    CUSTOM.alert: "A metric is past its limit",
} | {
    f"IntegrationErrorBudget{window}": f"The error budget is running out {speed}"
    for (_, window, _, _), speed in zip(BURN_RATES, _BUDGET_SPEEDS, strict=True)
}
_OWN_SUMMARY = re.compile(r".+?: (?P<observation>.+) \([\w-]*\)")
_REVERSED_CONDITION = re.compile(r" (below \d|equals 0\b)")
_WORD = re.compile(r"[A-Z]{2,}s(?![a-z])|[A-Z]+(?![a-z])(?:\d+(?![a-z\d]))?|\d+[a-z]*|[A-Z]?[a-z]+")


def build_title(rule_name: str, summary: str) -> str:
    if rule_name not in TITLES:
        return _split_into_words(rule_name) or "An alert without a name"
    # A design may alert on a low error rate or a closed breaker, for which the usual title would be false.
    if rule_name != SIGNALS["requests_total"].alert and _REVERSED_CONDITION.search(summary):
        return TITLES[CUSTOM.alert]
    return TITLES[rule_name]


def shorten_summary(rule_name: str, summary: str) -> str:
    """Remove the integration and the environment, which the registry's own rules add for pagers."""
    if summary == rule_name:
        return ""
    own_summary = _OWN_SUMMARY.fullmatch(summary)
    if rule_name not in TITLES or not own_summary:
        return summary
    observation = own_summary["observation"]
    if rule_name == CUSTOM.alert:
        return observation
    return upper_first(observation)


def _split_into_words(rule_name: str) -> str:
    """Turn "KubeAPIErrorsHigh" into "Kube API errors high". A name that someone wrote as text stays as it is."""
    if not re.fullmatch(r"\w+", rule_name, re.ASCII):
        return rule_name
    words = []
    for word in _WORD.findall(rule_name):
        is_abbreviation = word[:2].isupper()
        words.append(word if is_abbreviation else word.lower())
    text = " ".join(words)
    return upper_first(text)
