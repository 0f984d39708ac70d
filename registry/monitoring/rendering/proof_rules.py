"""The rules that prove the others: series that say what is loaded, and the rule of test alerts."""

import hashlib
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from registry.design.alerts.signals import CUSTOM

from .subject import ObservedCalls, Subject, restore_environment
from .variants import Variant
from .writing import escape_template

LOADED_RULES = "integration:rules:evaluated_at"
"""Its value is the time, because the series of replaced rules linger for five minutes after a restart."""
TEST_METRIC = "registry_test_alert"
TEST_LABEL = "registry_test"
TEST_LABELS = ("integration", "environment", "metric", "severity", "team", TEST_LABEL)
TEST_ALERT = CUSTOM.alert
"""Test alerts reuse an existing name, because routes match by name, and changing one gives its incidents new keys."""
PROOF_LABELS = {"__name__", "integration", "only_in", "rollout", "rules_of", "hashes", "outlines", "telemetry_hash"}
_COMPARISON = re.compile(r"([<>]=?|[=!]=) *(-?\d+(?:\.\d+)?(?:e[-+]?\d+)?)")


def list_proof_rules(
    subject: Subject, variants: Sequence[Variant], alert_rules: Sequence[Sequence[dict[str, Any]]]
) -> Iterator[dict[str, Any]]:
    """`alert_rules` has the rules of each variant's alerts."""
    for variant, rules in zip(variants, alert_rules, strict=True):
        # Not `environment`, which many servers add to all their series.
        labels = {"integration": subject.slug, "only_in": variant.environment, "rollout": variant.labels.get("rollout")}
        labels["rules_of"] = variant.subject.version
        labels["hashes"] = " ".join(variant.plan.hash_alert(alert) for alert in variant.alerts)
        labels["outlines"] = " ".join(
            hash_outline(alert.name, rule["expr"], alert.for_seconds or 0, rule["labels"])
            for alert, rule in zip(variant.alerts, rules, strict=True)
        )
        labels["telemetry_hash"] = hash_telemetry(subject.observed)
        labels = {name: text for name, text in labels.items() if text}
        yield {"record": LOADED_RULES, "expr": "vector(time())", "labels": labels}
    if variants[0].plan.routes:
        yield _build_test_rule(subject)


def hash_outline(name: str, expression: str, wait_s: float, labels: Mapping[str, str]) -> str:
    """Hash what people edit in a rule. Servers reformat its expression, so only the comparisons with numbers count."""
    comparisons = [(operator, float(number)) for operator, number in _COMPARISON.findall(expression)]
    outline = name, comparisons, float(wait_s), labels.get("metric"), labels.get("severity")
    return hashlib.sha256(ascii(outline).encode()).hexdigest()[:6]


def hash_telemetry(observed: Sequence[ObservedCalls]) -> str:
    """Return a hash of where the rules look for calls, or nothing if they only read the SDKs' reports."""
    places = [
        (calls.environment, calls.contract, calls.source.name, calls.source.label_filter, calls.selectors)
        for calls in observed
    ]
    return hashlib.sha256(ascii(places).encode()).hexdigest()[:8] if places else ""


def _build_test_rule(subject: Subject) -> dict[str, Any]:
    tests = restore_environment(TEST_METRIC + subject.registry_selector)
    return {
        "alert": TEST_ALERT,
        "expr": f"max by ({', '.join(TEST_LABELS)}) ({tests})",
        "labels": {"integration": subject.slug},
        "annotations": {
            "summary": f"Test alert of {escape_template(subject.name)}: nothing is broken",
            "description": "Someone is checking who gets the alert about {{ $labels.metric }}. It ends by itself.",
            "problem": subject.get_page_url("alerts/"),
        },
    }
