"""The demo's live settings: manual releases, an override, a scheduled release and reports of instances."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from typing import Any

from django.utils import timezone

from registry.demo import files
from registry.demo.clock import set_clock_back
from registry.models import Environment, Integration, Person, Release, System
from registry.releases import instances, overrides, releases, schedules
from registry.releases.instances import Breaker, Counters, IntegrationReport, Refusal


def load_live_state(people: dict[str, Person]) -> None:
    """Create everything that follows the approvals."""
    config, approver, on_call = files.load_live_config(), people["zoe"], people["ops"]
    for entry in config["published"]:
        integration, environment = _find(entry)
        revision = integration.in_force
        if "version" in entry:
            major, minor = entry["version"].split(".")
            revision = integration.revisions.get(major=major, minor=minor)
        assert revision is not None
        with set_clock_back(timedelta(hours=entry["hours_ago"])):
            releases.publish(revision, environment, by=approver, reason=entry["reason"])
    for entry in config["scheduled"]:
        integration, environment = _find(entry)
        assert integration.in_force is not None
        due_at = timezone.now().replace(minute=0, second=0, microsecond=0) + timedelta(hours=entry["in_hours"])
        schedules.schedule(integration.in_force, environment, due_at=due_at, by=approver, reason=entry["reason"])
    for entry in config["overrides"]:
        integration, environment = _find(entry)
        arguments = {name: entry[name] for name in ("patch", "reason", "minutes")}
        age = timedelta(hours=entry["hours_ago"])
        with set_clock_back(age):
            override = overrides.begin(integration, environment, **arguments, by=on_call)
        if "ended" in entry:
            with set_clock_back(age - timedelta(minutes=entry["minutes"] / 2)):
                overrides.end(override, by=on_call, note=entry["ended"])


def _find(entry: dict[str, Any]) -> tuple[Integration, Environment]:
    integration = Integration.objects.select_related("in_force").get(slug=entry["integration"])
    return integration, Environment.objects.select_related("promoted_from").get(slug=entry["environment"])


def report_instances(config: dict[str, Any]) -> None:
    now = timezone.now()
    for entry in config["instances"]:
        arguments = {
            "system": System.objects.get(slug=entry["system"]),
            "environment": Environment.objects.get(slug=entry["environment"]),
            "instance": entry["name"],
            "sdk": entry["sdk"],
        }
        at = now - timedelta(minutes=entry.get("minutes_ago", 0))
        reports = {
            slug: _build_report(slug, entry["environment"], report_config)
            for slug, report_config in entry["integrations"].items()
        }
        traffic = config["traffic"]
        if entry["name"] == traffic["instance"]:
            slug, contract = traffic["integration"], traffic["contract"]
            started_at = now - timedelta(minutes=60)
            for ago, counters in _iter_hour_totals(traffic):
                traffic_report = IntegrationReport(release=reports[slug].release, counters={contract: counters})
                reported_at = now - timedelta(minutes=ago)
                instances.report(
                    **arguments, started_at=started_at, integrations={slug: traffic_report}, now=reported_at
                )
                breakers = {contract: Breaker("half_open", now - timedelta(minutes=2))}
                reports[slug] = replace(reports[slug], breakers=breakers, counters=traffic_report.counters)
        else:
            started_at = at - timedelta(hours=5)
        instances.report(**arguments, started_at=started_at, integrations=reports, now=at)


def _build_report(slug: str, environment: str, report_config: dict[str, Any]) -> IntegrationReport:
    """Return the report of an instance: the current release, the one `behind` releases before it, or none."""
    if report_config.get("release") == "none":
        return IntegrationReport()
    release_history = Release.objects.filter(integration__slug=slug, environment__slug=environment).order_by("-number")
    used_release, newest = release_history[report_config.get("behind", 0)], release_history[0]
    refusal = Refusal(newest.number, report_config["refused"]) if "refused" in report_config else None
    return IntegrationReport(used_release.number, used_release.content_hash, used_release.released_at, refusal)


def _iter_hour_totals(traffic: dict[str, Any]) -> Iterator[tuple[int, Counters]]:
    """Yield the totals at the end of each minute, with how many minutes ago that was."""
    failing, calls, failures, retries, rejected = traffic["failing"], 0, 0, 0, 0
    for minute in range(60):
        minute_calls = traffic["calls"][minute % len(traffic["calls"])]
        minute_failures = (
            minute_calls * failing["percent"] // 100
            if failing["from"] <= minute <= failing["to"]
            else minute_calls // 90
        )
        calls, failures, retries = calls + minute_calls, failures + minute_failures, retries + minute_failures * 2
        rejected += minute_failures // 2 if minute_failures > minute_calls // 2 else 0
        # The figures are made up. They only have to look plausible in a chart.
        yield 59 - minute, Counters(calls, failures, retries, rejected, failures // 4)
