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

from registry.monitoring.alerts import NAME
from registry.monitoring.subject import match_service_metrics

log = logging.getLogger(__name__)

TIMEOUT_S = 2.0
KEPT_S = 15
Values = dict[tuple[str, str], float]
"""By the name of the metric and the environment's slug."""


class NoAnswer(Exception):
    """Prometheus did not return values."""


def current_values(slug: str, names: Sequence[str]) -> Values | None:
    """Return the highest current value of an integration's metrics in each environment. None without a Prometheus.

    Raises NoAnswer.
    """
    wanted = sorted({each for each in names if NAME.fullmatch(each)})
    if not settings.PROMETHEUS_URL:
        return None
    if not wanted:
        return {}
    query = f'max by (__name__, environment) ({{__name__=~"{"|".join(wanted)}", {match_service_metrics(slug)}}})'
    kept = f"prometheus-{hashlib.sha256(query.encode()).hexdigest()}"
    try:
        if (text := cache.get(kept)) is not None:
            return _read(text)
    except RedisError:
        log.warning("values of Prometheus are not cached: the cache does not respond")
    text = _ask(query)
    found = _read(text)
    with suppress(RedisError):
        cache.set(kept, text, KEPT_S)
    return found


def _ask(query: str) -> str:
    url = f"{settings.PROMETHEUS_URL.rstrip('/')}/api/v1/query"
    headers: dict[bytes | str, bytes | str] = {"Content-Type": "application/x-www-form-urlencoded"}
    if settings.PROMETHEUS_TOKEN:
        headers["Authorization"] = f"Bearer {settings.PROMETHEUS_TOKEN}"
    limits = dict.fromkeys(("connect", "read", "write", "pool"), TIMEOUT_S)
    body = urlencode({"query": query}).encode()
    try:
        answer = httpcore.request("POST", url, headers=headers, content=body, extensions={"timeout": limits})
    except (httpcore.UnsupportedProtocol, TypeError, ValueError):  # httpcore raises TypeError for other than ASCII
        raise NoAnswer("PROMETHEUS_URL is not an address such as http://prometheus.example.com:9090.") from None
    except (httpcore.NetworkError, httpcore.TimeoutException, httpcore.ProtocolError) as problem:
        raise NoAnswer(f"Prometheus does not respond ({type(problem).__name__}).") from None
    if answer.status != 200:
        raise NoAnswer(f"Prometheus responded {answer.status}.")
    return answer.content.decode(errors="replace")


def _read(text: str) -> Values:
    try:
        found: Values = {}
        for each in json.loads(text)["data"]["result"]:
            value = float(each["value"][1])
            if not math.isnan(value):
                found[each["metric"]["__name__"], each["metric"].get("environment", "")] = value
    except (ValueError, KeyError, TypeError, IndexError, AttributeError):
        raise NoAnswer("Prometheus returned something else than values.") from None
    return found
