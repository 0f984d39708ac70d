"""Reads the routes that an Alertmanager has loaded, and finds the receivers of an alert that doesn't fire yet."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import yaml

Matcher = Sequence[str]
"""A label, an operator and a value."""
_MATCHER = re.compile(r'("(?:[^"\\]|\\.)*"|[^=!~]+)(=~|!~|!=|=)(".*")', re.DOTALL)
_SLUGS = re.compile(r"(?:[a-z0-9_-]|\[\.\])+(?:\|(?:[a-z0-9_-]|\[\.\])+)*")


class UnknownPattern(Exception):
    """Only Go understands this regular expression."""


class LoadedRoute(NamedTuple):
    """One route without its children, so that the routes of each integration can be stored apart."""

    path: list[int]
    """Its position among its siblings, after those of its ancestors."""
    matchers: list[Matcher]
    receiver: str
    has_destination: bool
    continues: bool
    has_quiet_hours: bool


def parse_routes(configuration: str) -> dict[str, list[LoadedRoute]]:
    """Return the routes by the slug of the integration that they are limited to. All others have the key ""."""
    document = yaml.load(configuration, yaml.CSafeLoader)
    with_destination = set()
    for receiver in document["receivers"]:
        if any(name.endswith("_configs") for name in receiver):
            with_destination.add(receiver["name"])
    routes_by_slug = defaultdict(list)

    def add(route: dict[str, Any], path: list[int], inherited_receiver: str, slugs: list[str]) -> None:
        matchers = list(_read_matchers(route))
        receiver = route.get("receiver") or inherited_receiver
        has_quiet_hours = bool(route.get("mute_time_intervals") or route.get("active_time_intervals"))
        continues = bool(route.get("continue"))
        slugs = _find_slugs(matchers) or slugs
        for slug in slugs:
            loaded = LoadedRoute(path, matchers, receiver, receiver in with_destination, continues, has_quiet_hours)
            routes_by_slug[slug].append(loaded)
        for position, child in enumerate(route.get("routes") or ()):
            add(child, [*path, position], receiver, slugs)

    add(document["route"], [], "", [""])
    return dict(routes_by_slug)


def _read_matchers(route: dict[str, Any]) -> Iterator[Matcher]:
    for field, operator in (("match", "="), ("match_re", "=~")):
        for label, text in (route.get(field) or {}).items():
            yield [str(label), operator, str(text)]
    for line in route.get("matchers") or ():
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


def find_routes(routes: Iterable[LoadedRoute], labels: Mapping[str, str]) -> list[LoadedRoute]:
    """Return the routes at which an alert ends. Raises UnknownPattern."""
    root, *others = sorted(routes, key=lambda route: route.path)
    children = defaultdict(list)
    for route in others:
        children[tuple(route.path[:-1])].append(route)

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


def _match_pattern(pattern: str, text: str) -> bool:
    # Python would misread a POSIX class, and could take very long for a repeated group with a repetition in it.
    if "[:" in pattern or re.search(r"[*+}][^()]*\)+[*+{]", pattern):
        raise UnknownPattern(pattern)
    try:
        return re.fullmatch(pattern, text) is not None
    except re.error:
        raise UnknownPattern(pattern) from None
