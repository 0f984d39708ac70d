"""Reads the current values of an integration's metrics from the Prometheus server that PROMETHEUS_URL names."""

import hashlib
import json
import logging
import math
from collections.abc import Sequence
from contextlib import suppress
from urllib.parse import urlencode

import httpcore
from django.conf import settings
from django.core.cache import cache
from redis.exceptions import RedisError

from registry.formats.monitoring.alerts import NAME
from registry.formats.monitoring.subject import match_service_metrics
from registry.outgoing import outgoing_http

log = logging.getLogger(__name__)

TIMEOUT_S = 2.0
CACHE_SECONDS = 15
Values = dict[tuple[str, str], float]
"""By the name of the metric and the environment's slug."""


class PrometheusError(Exception):
    """Prometheus did not return values."""


def fetch_current_values(slug: str, names: Sequence[str]) -> Values | None:
    """Return the highest current value of an integration's metrics in each environment. None without a Prometheus.

    Raises PrometheusError.
    """
    metric_names = sorted({name for name in names if NAME.fullmatch(name)})
    if not settings.PROMETHEUS_URL:
        return None
    if not metric_names:
        return {}
    query = f'max by (__name__, environment) ({{__name__=~"{"|".join(metric_names)}", {match_service_metrics(slug)}}})'
    cache_key = f"prometheus-{hashlib.sha256(query.encode()).hexdigest()}"
    try:
        if (text := cache.get(cache_key)) is not None:
            return _parse_values(text)
    except RedisError:
        log.warning("values of Prometheus are not cached: the cache does not respond")
    text = _run_query(query)
    values = _parse_values(text)
    with suppress(RedisError):
        cache.set(cache_key, text, CACHE_SECONDS)
    return values


def _run_query(query: str) -> str:
    url = f"{settings.PROMETHEUS_URL.rstrip('/')}/api/v1/query"
    headers: dict[bytes | str, bytes | str] = {"Content-Type": "application/x-www-form-urlencoded"}
    if settings.PROMETHEUS_TOKEN:
        headers["Authorization"] = f"Bearer {settings.PROMETHEUS_TOKEN}"
    timeouts = dict.fromkeys(("connect", "read", "write", "pool"), TIMEOUT_S)
    body = urlencode({"query": query}).encode()
    try:
        with outgoing_http.open_configured_pool(url) as pool:
            response = pool.request("POST", url, headers=headers, content=body, extensions={"timeout": timeouts})
    except (httpcore.UnsupportedProtocol, TypeError, ValueError):  # httpcore raises TypeError for other than ASCII
        raise PrometheusError("PROMETHEUS_URL is not an address such as http://prometheus.example.com:9090.") from None
    except (httpcore.NetworkError, httpcore.TimeoutException, httpcore.ProtocolError) as error:
        raise PrometheusError(f"Prometheus does not respond ({type(error).__name__}).") from None
    except OSError as error:
        raise PrometheusError(f"Prometheus does not respond ({error}).") from None
    if response.status != 200:
        raise PrometheusError(f"Prometheus responded {response.status}.")
    return response.content.decode(errors="replace")


def _parse_values(text: str) -> Values:
    try:
        values: Values = {}
        for series in json.loads(text)["data"]["result"]:
            value = float(series["value"][1])
            if not math.isnan(value):
                values[series["metric"]["__name__"], series["metric"].get("environment", "")] = value
    except (ValueError, KeyError, TypeError, IndexError, AttributeError):
        raise PrometheusError("Prometheus returned something else than values.") from None
    return values
