"""Reads the routes that an Alertmanager has loaded, and finds the receivers of an alert that doesn't fire yet."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

import re2

from .alertmanager import REGISTRY

Matcher = Sequence[str]
"""A label, an operator and a value."""
_MATCHER = re.compile(r'("(?:[^"\\]|\\.)*"|[^=!~]+)(=~|!~|!=|=)(".*")', re.DOTALL)
_SLUGS = re.compile(r"(?:[a-z0-9_-]|\[\.\])+(?:\|(?:[a-z0-9_-]|\[\.\])+)*")


class UnknownPattern(Exception):
    """Go accepts this regular expression, but RE2 doesn't."""


class LoadedRoute(NamedTuple):
    """One route without its children, so that the routes of each integration can be stored apart."""

    path: list[int]
    """Its position among its siblings, after those of its ancestors."""
    matchers: list[Matcher]
    receiver: str
    has_destination: bool
    """Whether its receiver notifies anybody."""
    continues: bool
    has_quiet_hours: bool


def parse_routes(configuration: dict[str, Any]) -> dict[str, list[LoadedRoute]]:
    """Return the routes by the slug of the integration that they are limited to. All others have the key ""."""
    with_destination, renamed = set(), {}
    for receiver in configuration["receivers"]:
        if any(name.endswith("_configs") for name in receiver):
            with_destination.add(receiver["name"])
        if _is_registry(receiver):
            renamed[receiver["name"]] = REGISTRY
    routes_by_slug = defaultdict(list)

    def add(route: dict[str, Any], path: list[int], inherited_receiver: str, slugs: list[str]) -> None:
        matchers = list(read_matchers(route))
        receiver = route.get("receiver") or inherited_receiver
        has_quiet_hours = bool(route.get("mute_time_intervals") or route.get("active_time_intervals"))
        continues = bool(route.get("continue"))
        slugs = _find_slugs(matchers) or slugs
        name = renamed.get(receiver, receiver)
        for slug in slugs:
            loaded = LoadedRoute(path, matchers, name, receiver in with_destination, continues, has_quiet_hours)
            routes_by_slug[slug].append(loaded)
        for position, child in enumerate(route.get("routes") or ()):
            add(child, [*path, position], receiver, slugs)

    add(configuration["route"], [], "", [""])
    return dict(routes_by_slug)


def _is_registry(receiver: dict[str, Any]) -> bool:
    urls = [webhook.get("url") or "" for webhook in receiver.get("webhook_configs") or ()]
    return receiver["name"].rpartition("/")[2] == REGISTRY or any(url.endswith("/api/v1/alerts") for url in urls)


def list_hidden_webhooks(configuration: dict[str, Any]) -> Iterator[str]:
    """Yield the receivers that may be the registry under another name. Alertmanager hides their URLs since 0.26."""
    for receiver in configuration["receivers"]:
        for webhook in receiver.get("webhook_configs") or ():
            if "authorization" in (webhook.get("http_config") or {}) and "://" not in (webhook.get("url") or ""):
                yield receiver["name"]


def read_matchers(route: dict[str, Any], prefix: str = "") -> Iterator[Matcher]:
    for field, operator in (("match", "="), ("match_re", "=~")):
        for label, text in (route.get(prefix + field) or {}).items():
            yield [str(label), operator, str(text)]
    for line in route.get(prefix + "matchers") or ():
        match = _MATCHER.fullmatch(line)
        if match is None:
            raise ValueError(line)
        yield [match[1].strip('"'), match[2], json.loads(match[3], strict=False)]


def _find_slugs(matchers: Iterable[Matcher]) -> list[str]:
    for label, operator, text in matchers:
        if label == "integration" and operator == "=" and text:
            return [text]
        if label == "integration" and operator == "=~" and _SLUGS.fullmatch(text):
            return sorted(set(text.replace("[.]", ".").split("|")))
    return []


def group_by_parent(routes: Iterable[LoadedRoute]) -> tuple[LoadedRoute, dict[tuple[int, ...], list[LoadedRoute]]]:
    """Return the root, and the children of each path."""
    root, *others = sorted(routes, key=lambda route: route.path)
    children = defaultdict(list)
    for route in others:
        children[tuple(route.path[:-1])].append(route)
    return root, children


def find_routes(routes: Iterable[LoadedRoute], labels: Mapping[str, str]) -> list[LoadedRoute]:
    """Return the routes at which an alert ends. Raises UnknownPattern."""
    root, children = group_by_parent(routes)

    def descend(parent: LoadedRoute) -> list[LoadedRoute]:
        ends = []
        for child in children[tuple(parent.path)]:
            if is_matched(child.matchers, labels):
                ends += descend(child)
                if not child.continues:
                    break
        return ends or [parent]

    return descend(root)


def is_matched(matchers: Iterable[Matcher], labels: Mapping[str, str]) -> bool:
    for label, operator, text in matchers:
        actual = labels.get(label, "")
        is_equal = _match_pattern(text, actual) if "~" in operator else text == actual
        if is_equal == operator.startswith("!"):
            return False
    return True


@lru_cache(maxsize=4_096)
def _match_pattern(pattern: str, text: str) -> bool:
    try:
        return re2.fullmatch(pattern, text) is not None
    except re2.error:
        raise UnknownPattern(f"The registry can't evaluate Alertmanager's pattern {pattern}.") from None
