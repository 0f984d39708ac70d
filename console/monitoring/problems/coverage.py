"""What the list of problems can't know, so that a short list isn't mistaken for good news.

`source` is the name of the list that is shown. The survey is the run of the rules that compare all integrations.
"""

from datetime import timedelta
from typing import Any

import redis
from django.conf import settings
from django.utils import timezone

from console.monitoring.problems.tabs import UNTIDY_LISTS
from registry.demo import switchboard
from registry.demo.access_file import build_url
from registry.models import Environment, LivePeriod, Person, RuleReading, Survey, TelemetryServer

SURVEY_TAKES = timedelta(minutes=3)


def describe(source: str, environments: list[Environment], *, by: Person) -> dict[str, Any]:
    """Return what may be missing from this list.

    `environments` come with their telemetry servers, which external people don't see.
    """
    if source in UNTIDY_LISTS:
        return _describe_survey()
    if by.is_restricted:
        return {}
    servers = [place.telemetry_server for place in environments if hasattr(place, "telemetry_server")]
    doubtful_servers = [server for server in servers if _is_doubtful(server)]
    demo_note = ""
    if settings.IS_DEMO:
        demo_note = _load_demo_note()
        doubtful_servers = [server for server in doubtful_servers if not _is_demo_starting(server, demo_note)]
    return {
        "doubtful_servers": doubtful_servers,
        "unobserved": [place for place in environments if not hasattr(place, "telemetry_server")],
        "demo_note": demo_note,
    }


def _describe_survey() -> dict[str, Any]:
    """Return the survey, and whether it is overdue.

    The check for conflicts follows each release within a minute, so it is only named when it is overdue.
    """
    survey = Survey.objects.first()
    if survey is None:
        return {"is_survey_overdue": True}
    released_at = LivePeriod.objects.order_by("-id").values_list("started_at", flat=True).first()
    if released_at is None or (survey.covers and released_at <= survey.covers):
        return {"survey": survey}
    return {"survey": survey, "is_survey_overdue": released_at < timezone.now() - SURVEY_TAKES}


def _is_doubtful(server: TelemetryServer) -> bool:
    """Return whether the server's calls may be incomplete.

    A Prometheus that never counted calls, but scrapes the registry, is connected for its alerts.
    """
    if server.state == "empty" and not server.label_filter and not server.pairs.exists():
        return not RuleReading.objects.filter(server=server, scrapes_registry=True).exists()
    return server.state != "working" or bool(server.past)


def _is_demo_starting(server: TelemetryServer, demo_note: str) -> bool:
    """The demo's own Prometheus begins empty, and has no past that could be missing."""
    if server.label_filter != switchboard.LABEL_FILTER:
        return False
    return demo_note == switchboard.STARTING or server.state == "working"


def _load_demo_note() -> str:
    try:
        with redis.Redis.from_url(build_url(), socket_connect_timeout=2, socket_timeout=2) as client:
            return str((switchboard.load_status(client) or {}).get("prometheus", switchboard.STARTING))
    except redis.RedisError:
        return ""
