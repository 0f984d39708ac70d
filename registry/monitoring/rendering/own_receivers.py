"""Finds the company's own receivers to which the registry's alerts continue, also before any rule is loaded."""

from collections.abc import Collection, Iterable, Iterator, Mapping

from .alertmanager import REGISTRY
from .routing_tree import LoadedRoute, Matcher, group_by_parent, is_matched

Candidates = Mapping[str, Collection[str]]
"""The values that each label of an alert can have."""
_FREE_LABELS = ("integration", "metric", "contract")
"""The labels that can have any value."""
_SIGNED_PREFIXES = ("pagerduty: ", "slack: ", "email: ", "webhook: ")


def is_own(route: LoadedRoute) -> bool:
    """Whether the route leads to a receiver that the company wrote itself. The root doesn't count.

    The root gets none of the alerts, because the registry's route has matched them.
    """
    is_generated = route.receiver == REGISTRY or any(prefix in route.receiver for prefix in _SIGNED_PREFIXES)
    return bool(route.path) and route.has_destination and not is_generated


def find_own_receivers(routes: Iterable[LoadedRoute], candidates: Candidates) -> set[str]:
    root, children = group_by_parent(routes)

    def descend(parent: LoadedRoute) -> Iterator[LoadedRoute]:
        is_always_taken = False
        for child in children[tuple(parent.path)]:
            outcomes = [_list_outcomes(matcher, candidates) for matcher in child.matchers]
            if all(map(any, outcomes)):
                yield from descend(child)
            if all(map(all, outcomes)):
                is_always_taken = True
                if not child.continues:
                    break
        if not is_always_taken:
            yield parent

    return {route.receiver for route in descend(root) if is_own(route)}


def _list_outcomes(matcher: Matcher, candidates: Candidates) -> set[bool]:
    """Return what the matcher can answer for the registry's alerts: True, False or both."""
    label, _, text = matcher
    if label not in _FREE_LABELS:
        return {is_matched([matcher], {label: candidate}) for candidate in candidates.get(label) or [""]}
    return {is_matched([matcher], {label: "any"})} if text in ("", ".+", ".*") else {True, False}
