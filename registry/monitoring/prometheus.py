"""Reads the current values of an integration's metrics from the Prometheus server that PROMETHEUS_URL names."""

import hashlib
import logging
import math
from collections.abc import Sequence
from contextlib import suppress

from django.conf import settings
from django.core.cache import cache
from redis.exceptions import RedisError

from registry.design.alerts.listing import NAME
from registry.monitoring import promql
from registry.monitoring.rendering.subject import match_service_metrics

log = logging.getLogger(__name__)

CACHE_SECONDS = 15
Values = dict[tuple[str, str], float]
"""By the name of the metric and the environment's slug."""


def fetch_current_values(slug: str, names: Sequence[str]) -> Values | None:
    """Return the highest current value of an integration's metrics in each environment. None without a Prometheus.

    Raises ServerError.
    """
    metric_names = sorted({name for name in names if NAME.fullmatch(name)})
    if not settings.PROMETHEUS_URL:
        return None
    if not metric_names:
        return {}
    query = f'max by (__name__, environment) ({{__name__=~"{"|".join(metric_names)}", {match_service_metrics(slug)}}})'
    cache_key = f"prometheus-values-{hashlib.sha256(query.encode()).hexdigest()}"
    try:
        cached_values: Values | None = cache.get(cache_key)
        if cached_values is not None:
            return cached_values
    except RedisError:
        log.warning("values of Prometheus are not cached: the cache does not respond")
    values = {
        (labels.get("__name__", ""), labels.get("environment", "")): value
        for labels, value in promql.query_prometheus(query)
        if not math.isnan(value)
    }
    with suppress(RedisError):
        cache.set(cache_key, values, CACHE_SECONDS)
    return values
