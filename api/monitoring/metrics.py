"""The endpoint that Prometheus scrapes, and who may read it."""

import hmac
import ipaddress

from django.conf import settings
from django.db import DatabaseError
from django.http import HttpRequest, HttpResponse
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, generate_latest

from api.bearer import parse_token
from api.monitoring.breakers import BreakerCollector
from api.monitoring.gauges import ContentCollector
from api.monitoring.request_metrics import render_request_metrics
from api.monitoring.traffic import TrafficCollector
from api.problems import problem_response, read_only
from registry.support import origin

PROXY_HEADERS = ("Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP")

# Without `auto_describe`, registering a collector doesn't query the database.
CONTENTS = CollectorRegistry(auto_describe=False)
CONTENTS.register(ContentCollector())
CONTENTS.register(TrafficCollector())
CONTENTS.register(BreakerCollector())


@read_only
def metrics(request: HttpRequest) -> HttpResponse:
    """Return all metrics, if the caller may read them."""
    if not _may_see(request):
        fix = "Scrape from this machine, send `Authorization: Bearer <METRICS_TOKEN>`, or set METRICS_OPEN=1."
        return problem_response(request, "not-allowed", "You are not allowed to read the metrics.", fix=fix)
    text = render_request_metrics()
    try:
        text += generate_latest(CONTENTS)
    except DatabaseError:
        # Request metrics are especially useful while the database is unavailable, so return them anyway.
        text += b"# Metrics about the contents of the registry are missing, because the database does not answer\n"
    return HttpResponse(text, content_type=CONTENT_TYPE_LATEST, headers={"Cache-Control": "no-store"})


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
