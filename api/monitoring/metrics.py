"""The endpoint that Prometheus scrapes, and who may read it."""

import hmac
import ipaddress
from collections.abc import Iterator

from django.conf import settings
from django.db import DatabaseError
from django.http import HttpRequest, HttpResponse
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, Metric, generate_latest

from api.bearer import parse_token
from api.monitoring.breakers import BreakerCollector
from api.monitoring.gauges import ContentCollector
from api.monitoring.own_state import BackupCollector, ProcessCollector
from api.monitoring.request_metrics import render_request_metrics
from api.monitoring.traffic import TrafficCollector
from api.problems import problem_response, read_only
from registry.monitoring.rendering.subject import OWN_ENVIRONMENT
from registry.operations import server_probes
from registry.support import origin

PROXY_HEADERS = ("Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP")


class Contents(CollectorRegistry):
    """The metrics from the database. Each label `environment` is repeated under a name that no scrape job uses."""

    def collect(self) -> Iterator[Metric]:
        for family in super().collect():
            for sample in family.samples:
                if "environment" in sample.labels:
                    sample.labels[OWN_ENVIRONMENT] = sample.labels["environment"]
            yield family


# Without `auto_describe`, registering a collector doesn't query the database.
CONTENTS = Contents(auto_describe=False)
CONTENTS.register(ContentCollector())
CONTENTS.register(TrafficCollector())
CONTENTS.register(BreakerCollector())
CONTENTS.register(BackupCollector())


@read_only
def metrics(request: HttpRequest) -> HttpResponse:
    """Return all metrics, if the caller may read them."""
    if not _may_see(request):
        fix = "Scrape from this machine, send `Authorization: Bearer <METRICS_TOKEN>`, or set METRICS_OPEN=1."
        return problem_response(request, "not-allowed", "You are not allowed to read the metrics.", fix=fix)
    # Metrics are most needed while the database is down, so the others don't wait for it.
    content_text = _render_contents()
    processes = CollectorRegistry(auto_describe=False)
    processes.register(ProcessCollector(is_database_up=bool(content_text)))
    text = render_request_metrics() + generate_latest(processes) + content_text
    return HttpResponse(text, content_type=CONTENT_TYPE_LATEST, headers={"Cache-Control": "no-store"})


def _render_contents() -> bytes:
    """Return the metrics from the database, or nothing if it doesn't answer."""
    if server_probes.find_database_error():
        return b""
    try:
        return generate_latest(CONTENTS)
    except DatabaseError:
        return b""


def _may_see(request: HttpRequest) -> bool:
    if settings.METRICS_OPEN:
        return True
    if settings.METRICS_TOKEN:
        token = parse_token(request.headers.get("Authorization", ""))
        return hmac.compare_digest(token.encode(errors="replace"), settings.METRICS_TOKEN.encode())
    return _is_local(request)


def _is_local(request: HttpRequest) -> bool:
    """Return whether the request comes from this machine, without a proxy."""
    if any(header in request.headers for header in PROXY_HEADERS):
        return False
    ip = origin.current.get().ip
    return bool(ip) and ipaddress.ip_address(ip).is_loopback
