"""The settings that a client may ignore. A client names those that it obeys in `X-Settings-Features`."""

from collections.abc import Collection, Iterable, Mapping
from typing import Any

ROLLOUTS, GRANTS, GRAPHQL = "rollouts", "grants", "graphql"
LAST_REPORT = "last-report"
"""Not a setting: a process that ends normally names it in its last report."""
MESSAGE_RETRIES = "message-retries"
"""The instance obeys the retries of topics."""
WHOLE_CALLS, REFUSED_CALLS, NOT_FOUND_CALLS = "whole-calls", "refused-calls", "not-found-calls"
CREDENTIAL_FAILURES, CONSUMER_STATE = "credential-failures", "consumer-state"
"""Not settings: with these five, the SDKs of release 0.12.0 ask whether the registry takes those parts of a report."""
GRAPHQL_ALWAYS = "graphql-always"
"""The instance reads GraphQL wherever that is the protocol. With only "graphql", it needs `retries_only_queries`."""
SETTINGS = {
    "operations": ("operations", "operation policies"),
    "retry-budget": ("retry_budget.share_percent", "the retry budget"),
    "consecutive-failures": ("circuit_breaker.consecutive_failures", "consecutive failures"),
    "slow-calls": ("circuit_breaker.slow_calls_percent", "slow calls"),
    "concurrent-calls": ("rate_limit.max_concurrent_calls", "the concurrency limit"),
    "shared-limits": ("rate_limit.shared_by_instances", "shared limits"),
    "calendar-day": ("rate_limit.quota_time_zone", "the quota's calendar day"),
    GRAPHQL: ("graphql.retries_only_queries", "the reading of GraphQL queries and errors"),
    "graphql-codes": ("graphql.caller_error_codes", "the codes of the caller's mistakes"),
}
"""For each feature, the setting that needs it and its name in a sentence."""


def parse_features(header: str) -> frozenset[str]:
    """Return the known features in a header."""
    names = frozenset(name.strip() for name in header.split(","))
    reporting = {LAST_REPORT, WHOLE_CALLS, REFUSED_CALLS, NOT_FOUND_CALLS, CREDENTIAL_FAILURES, CONSUMER_STATE}
    return names & {ROLLOUTS, GRANTS, MESSAGE_RETRIES, GRAPHQL_ALWAYS, *reporting, *SETTINGS}


def has_newer_settings(settings: Mapping[str, Any]) -> bool:
    contracts = settings["contracts"].values()
    if any(map(_needs_graphql_always, contracts)):
        return True
    return any(any(_is_stated(contract, path) for contract in contracts) for path, _ in SETTINGS.values())


def list_ignored(
    settings: Mapping[str, Any], system: str, features: list[str], retrying_systems: Collection[str]
) -> list[str]:
    """Return the features that these settings need, and that a client of this system with these features lacks.

    `retrying_systems` read a topic with retries.
    """
    contracts = [contract for contract in settings["contracts"].values() if contract.get("consumer", system) == system]
    ignored = []
    for feature, (path, _) in SETTINGS.items():
        is_ignored = feature not in features and any(_is_stated(contract, path) for contract in contracts)
        if feature == GRAPHQL and GRAPHQL_ALWAYS not in features:
            is_ignored = is_ignored or any(map(_needs_graphql_always, contracts))
        if is_ignored:
            ignored.append(feature)
    if system in retrying_systems and MESSAGE_RETRIES not in features:
        ignored.append(MESSAGE_RETRIES)
    return ignored


def name_settings(features: Iterable[str]) -> list[str]:
    return ["the retries of messages" if feature == MESSAGE_RETRIES else SETTINGS[feature][1] for feature in features]


def _needs_graphql_always(contract: Mapping[str, Any]) -> bool:
    return contract.get("protocol") == "graphql" and not _is_stated(contract, "graphql.retries_only_queries")


def _is_stated(contract: Mapping[str, Any], path: str) -> bool:
    part, _, name = path.partition(".")
    return bool(contract.get(part, {}).get(name) if name else contract.get(part))
