"""Finds what suggests that a disruption is planned: a forced breaker, or a silence."""

from collections.abc import Sequence

from registry.models import Integration
from registry.monitoring.disruptions.tracking import TrackedDisruption
from registry.monitoring.promises.evidence import load_evidence


def add_explanations(disruptions: Sequence[TrackedDisruption]) -> None:
    for environment in {disruption.symptom.environment for disruption in disruptions}:
        own_disruptions = [disruption for disruption in disruptions if disruption.symptom.environment == environment]
        keys = {disruption.symptom.integration.pk for disruption in own_disruptions if disruption.symptom.integration}
        by_id = load_evidence(Integration.objects.filter(pk__in=keys).select_related("in_force"), environment)
        for disruption in own_disruptions:
            evidence = by_id.get(disruption.symptom.integration.pk) if disruption.symptom.integration else None
            if evidence is None:
                continue
            served = evidence.release.settings["contracts"].get(disruption.symptom.event_data.get("contract"), {})
            if served.get("circuit_breaker", {}).get("forced") == "open" and (override := evidence.release.override):
                disruption.explanations.append(f"An override holds it open: {override.reason.removesuffix('.')}.")
            if ends := [alert.routing.silenced_until for alert in evidence.alerts if alert.routing.silenced_until]:
                disruption.explanations.append(f"A silence mutes alerts of it until {max(ends):%-d %B, %H:%M} UTC.")
