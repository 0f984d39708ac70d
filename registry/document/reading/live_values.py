"""Finds the values of a record that are live with another value: after an override or an edit."""

import operator
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from django.db.models import F

from registry.delivery.document import compile_settings
from registry.design.phrases import join_words
from registry.design.record import DesignRecord, labels
from registry.design.record.contracts import Contract
from registry.design.record.operation_policies import is_found_by_name
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS
from registry.design.record.protocols import has_own_scheme
from registry.design.record.websockets import CONNECTION_FIELDS
from registry.models import Environment, Integration, Release

Path = tuple[str, ...]
_WAIT_SETTINGS = ("max_retries", "strategy", "base_delay_ms", "multiplier", "max_delay_ms")


@dataclass(frozen=True, slots=True)
class LiveDifferences:
    sentences: dict[str, str] = field(default_factory=dict)
    """By the address of a value, such as "live in Production: 0"."""
    behind: dict[str, list[Environment]] = field(default_factory=dict)
    """The environments in which each older version is live. Values that only differ for that reason get no sentence."""


def load_differences(integration: Integration, record: DesignRecord, content_hash: str) -> LiveDifferences:
    if integration.in_force_id is None or integration.state == Integration.State.RETIRED:
        return LiveDifferences()
    in_force = Release.objects.filter(integration=integration).in_force().select_related("environment")
    served = in_force.annotate(major=F("revision__major"), minor=F("revision__minor"))
    releases = [release for release in served if release.content_hash != content_hash or release.override_id]
    is_in_force_served = any(release.revision_id == integration.in_force_id for release in served)
    behind: dict[str, list[Environment]] = {}
    environments: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    for release in releases:
        slug = release.environment.slug
        designed = compile_settings(record, slug)
        paths = _select_differing(dict(_iter_paths(record, slug)), release.settings, designed)
        if release.revision_id != integration.in_force_id and release.content_hash != content_hash:
            version = "{major}.{minor}".format_map(vars(release))
            behind.setdefault(version, []).append(release.environment)
            # An older version is live here. Only mark what an override has changed, and, while the version in force is
            # live nowhere, what differs between that and the shown record.
            marked: dict[str, Path] = {}
            if release.override_id:
                marked |= _select_differing(paths, release.settings, compile_settings(release.revision.record, slug))
            if not is_in_force_served and integration.in_force:
                marked |= _select_differing(paths, compile_settings(integration.in_force.record, slug), designed)
            paths = marked
        for address, path in paths.items():
            environments[address][_format(path[-1], _look_up(release.settings, path))].append(release.environment.name)
    sentences = {
        address: ";\n".join(f"is currently {text} in {join_words(names)}" for text, names in by_text.items())
        for address, by_text in environments.items()
    }
    return LiveDifferences(sentences, behind)


def _select_differing(paths: dict[str, Path], served: Any, designed: Any) -> dict[str, Path]:
    """Return the paths at which two sets of settings differ, unless `served` lacks the contract or topic."""
    differing = {}
    for address, path in paths.items():
        is_served = path[0] == "tracing" or _look_up(served, path[:2]) is not None
        if not is_served or _look_up(served, path) == _look_up(designed, path):
            continue
        if path[-1] != "delays_ms" or _has_own_delays(
            _look_up(served, path[:-1]) or {}, _look_up(designed, path[:-1]) or {}
        ):
            differing[address] = path
    return differing


def _has_own_delays(served: dict[str, Any], designed: dict[str, Any]) -> bool:
    """Whether the delays differ by more than follows from another marked value, such as fewer retries."""
    if all(served.get(name) == designed.get(name) for name in _WAIT_SETTINGS):
        return True
    if "base_delay_ms" in designed and designed.get("strategy") != "explicit":
        return False
    return any(map(operator.ne, served.get("delays_ms", ()), designed.get("delays_ms", ()), strict=False))


def _format(name: str, live: Any) -> str:
    if live is None:
        return "not set"
    if name == "forced":
        return f"forced {live}"
    return labels.format_setting(name, live)


def _look_up(settings: Any, path: Path) -> Any:
    for step in path:
        if isinstance(settings, list):
            settings = next((row for row in settings if step in (row.get("name"), row.get("status"))), None)
        elif settings is not None:
            settings = settings.get(step)
    return settings


def _iter_paths(record: DesignRecord, environment: str) -> Iterator[tuple[str, Path]]:
    """Yield the address of each live value, with its path in the settings."""
    for index, contract in enumerate(record.contracts):
        for address, path in _iter_contract_paths(contract, environment):
            yield f"contracts.{index}.{address}", ("contracts", contract.name or "", *path)
    for index, topic in enumerate(record.topics):
        for name in ("broker", "kind", "key", "dead_letter"):
            yield f"topics.{index}.{name}", ("topics", topic.name or "", name)
        for name in type(topic.retry).model_fields:
            yield f"topics.{index}.retry.{name}", ("topics", topic.name or "", "retry", name)
    for topic in record.topics[:1]:
        yield "deduplication.window", ("topics", topic.name or "", "deduplication_window")
    for index, ordering in enumerate(record.ordering):
        yield f"ordering.{index}.guarantee", ("topics", ordering.topic or "", "ordering")
        yield f"ordering.{index}.scope", ("topics", ordering.topic or "", "ordering_scope")
    yield "monitoring.tracing.headers", ("tracing", "headers")
    for index, sampling in enumerate(record.monitoring.tracing.sampling):
        if sampling.environment == environment:
            yield f"monitoring.tracing.sampling.{index}.percent", ("tracing", "sampling_percent")


def _iter_contract_paths(contract: Contract, environment: str) -> Iterator[tuple[str, Path]]:
    for name in ("protocol", "consumer", "provider", "idempotent", "idempotency_header"):
        yield name, (name,)
    for index, base_url in enumerate(contract.base_urls):
        if base_url.environment == environment:
            yield (
                f"base_urls.{index}.url",
                ("connection", "url") if has_own_scheme(base_url.url or "") else ("endpoint",),
            )
    for name in CONNECTION_FIELDS:
        yield f"definition.{name}", ("connection", name)
    for index, close_code in enumerate(contract.definition.close_codes):
        yield f"definition.close_codes.{index}.action", ("connection", "close_codes", close_code.code or "")
    applied_errors = contract.applied_errors
    for index, error in enumerate(contract.errors):
        if error in applied_errors:
            yield f"errors.{index}.action", ("errors", error.status or "", "action")
    yield "policy.circuit_breaker", ("circuit_breaker", "forced")
    for part_name, part in LIVE_PARTS.items():
        for name in part.model_fields:
            yield f"{_find_source(contract, environment, part_name, name)}.{part_name}.{name}", (part_name, name)
    for index, policy in enumerate(contract.policy.operations):
        operations_path = ("graphql", "operations") if is_found_by_name(contract, policy) else ("operations",)
        address, path = f"policy.operations.{index}", (*operations_path, policy.operation or "")
        yield f"{address}.idempotent", (*path, "idempotent")
        for part_name in OPERATION_PARTS:
            for name in getattr(policy, part_name).model_dump(exclude_defaults=True):
                yield f"{address}.{part_name}.{name}", (*path, part_name, name)


def _find_source(contract: Contract, environment: str, part_name: str, name: str) -> str:
    """Return the policy from which an environment gets this setting."""
    for index, policy in enumerate(contract.policy.environments):
        if policy.environment == environment and getattr(getattr(policy, part_name), name) not in (None, ()):
            return f"policy.environments.{index}"
    return "policy"
