"""Whether the results of an integration's pacts can be relied on before a release."""

from collections.abc import Container
from contextlib import suppress

from django.core.cache import cache
from redis.exceptions import RedisError

from registry.exporting.pact import list_titles
from registry.models import Integration, Revision

PROBLEM_SECONDS = 3_600
"""How long a problem is remembered. Brokers are read every 15 minutes."""


def remember_problem(integration: Integration, problem: str) -> None:
    with suppress(RedisError):
        cache.set(_build_problem_key(integration), problem, PROBLEM_SECONDS)


def find_problem(integration: Integration) -> str:
    """Return why the broker of the version in force could not be read the last time, or an empty string."""
    try:
        return str(cache.get(_build_problem_key(integration), ""))
    except RedisError:
        return ""


def explain_doubt(integration: Integration, revision: Revision, reported_titles: Container[str]) -> str:
    """Return why the pacts of a version that names a broker can't be called verified, or ""."""
    if not revision.record.testing.pact.broker_url:
        return ""
    if unverified := [title for title in list_titles(revision.record) if title not in reported_titles]:
        return f"Not verified: {', '.join(unverified)}."
    if revision.pk == integration.in_force_id and (problem := find_problem(integration)):
        return f"The Pact broker has no current result. {problem}"
    return ""


def _build_problem_key(integration: Integration) -> str:
    return f"pact-broker:problem:{integration.in_force_id}"
