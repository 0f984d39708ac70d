"""Finds what suggests that a disruption is planned: a forced breaker, or a silence."""

from collections.abc import Sequence

from registry.models import Integration
from registry.services.monitoring.disruptions.courses import Course
from registry.services.monitoring.promises.evidence import load_evidence


def add_explanations(courses: Sequence[Course]) -> None:
    for environment in {course.sign.environment for course in courses}:
        own_courses = [course for course in courses if course.sign.environment == environment]
        keys = {course.sign.integration.pk for course in own_courses if course.sign.integration}
        by_id = load_evidence(Integration.objects.filter(pk__in=keys).select_related("in_force"), environment)
        for course in own_courses:
            evidence = by_id.get(course.sign.integration.pk) if course.sign.integration else None
            if evidence is None:
                continue
            served = evidence.release.settings["contracts"].get(course.sign.event_data.get("contract"), {})
            if served.get("circuit_breaker", {}).get("forced") == "open" and (override := evidence.release.override):
                course.explanations.append(f"An override holds it open: {override.reason.removesuffix('.')}.")
            if ends := [alert.routing.silenced_until for alert in evidence.alerts if alert.routing.silenced_until]:
                course.explanations.append(f"A silence mutes alerts of it until {max(ends):%-d %B, %H:%M} UTC.")
