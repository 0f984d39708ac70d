"""Reads which inputs of alerts a Prometheus has. It takes one query, for any number of integrations."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable
from itertools import chain
from typing import Any

from registry.design.alerts.listing import NAME
from registry.design.alerts.signals import find_signal
from registry.monitoring import designs
from registry.monitoring.alerting.evidence import Input
from registry.monitoring.rendering.inputs import INPUTS, OWN_NAME
from registry.monitoring.rendering.subject import OWN_ENVIRONMENT
from registry.telemetry.readings import Series


def fetch_inputs(
    query: Callable[[str], list[Series]], slugs: Collection[str], external_environment: str
) -> dict[str, set[Input]]:
    """Return the inputs of each of these integrations."""
    readers = defaultdict(set)
    for slug, name in designs.iter_alerting_metrics():
        if NAME.fullmatch(name) and (OWN_NAME,) in INPUTS[find_signal(name)]:
            readers[name].add(slug)
            readers[f"{name}_bucket"].add(slug)
    names = set(readers).union(*chain.from_iterable(INPUTS.values())) - {OWN_NAME}
    selector = f'{{__name__=~"{"|".join(sorted(names))}"}}'
    environments = {environment.slug for environment in designs.load_environments()}
    inputs = defaultdict(set)
    for labels, _ in query(f"count by (__name__, integration, environment, {OWN_ENVIRONMENT}, contract) ({selector})"):
        name = labels.get("__name__", "")
        environment = labels.get(OWN_ENVIRONMENT) or labels.get("environment", external_environment)
        series = Input(name, environment if environment in environments else "", labels.get("contract", ""))
        for slug in [labels["integration"]] if "integration" in labels else readers[name]:
            inputs[slug].add(series)
    return {slug: inputs[slug] for slug in slugs}


def add_lost(present: set[Input], stored: Iterable[Iterable[Any]]) -> list[Input]:
    """Remember each metric that an environment once had, which tells a lost input from one that was never set up."""
    # The first two fields are the metric and the environment.
    lost = {Input._make(entry)[:2] for entry in stored} - {series[:2] for series in present}
    return sorted([*present, *(Input(metric, environment, "", is_present=False) for metric, environment in lost)])
