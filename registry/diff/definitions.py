"""Computes the effects of changed definitions: .proto files, GraphQL schemas, and JSON Schemas of bodies."""

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import cast, get_args

from ..definitions import graphql_effects, proto, schema_effects
from ..definitions.effects import Effect
from ..definitions.proto.effects import list_effects as proto_effects
from ..record import pointers
from .changes import Change
from .consequence import Consequence, Verdict

MAX_EFFECTS = 40
"""The maximum number of effects that are listed for one definition. The verdict uses all of them."""
_ITEM = r"\[(?:\\.|[^\]\\])*\]"
_SCHEMAS: tuple[tuple[str, schema_effects.ChangedSide], ...] = (
    (rf"contracts{_ITEM}\.operations{_ITEM}\.request_schema", "read"),
    (rf"contracts{_ITEM}\.operations{_ITEM}\.responses{_ITEM}\.body_schema", "written"),
    (rf"contracts{_ITEM}\.definition\.frames{_ITEM}\.body_schema", "kept"),
    (rf"events{_ITEM}\.data_schema", "kept"),
)
"""The direction of each definition: providers read requests and write responses, and events in topics are read by both
old and new consumers.
"""
_FIELD_LABELS = {"request_schema": "request", "body_schema": "body", "data_schema": "data"}


def list_effects(change: Change) -> list[Effect] | None:
    """Return the effects, or None if the change affects no definition or adds or removes a whole source."""
    side = next((schema_side for pattern, schema_side in _SCHEMAS if re.fullmatch(pattern, change.path)), None)
    if side == "written" and change.kind == "added":
        return []
    if side and change.kind in ("added", "removed"):
        return [Effect(f"the schema was {change.kind}, so there is nothing to compare it with", is_compared=False)]
    if change.kind != "changed" or not (side or change.path.endswith((".proto", ".graphql"))):
        return None
    if not change.is_weighed:
        return [Effect("the changed sources of this version are too long together", is_compared=False)]
    source_effects = _compare_sources(side or change.language, change.before, change.after)
    if source_effects is None:
        return [Effect("one of the two versions is not valid", is_compared=False)]
    return source_effects


@lru_cache(maxsize=256)
def _compare_sources(kind: str, before: str, after: str) -> list[Effect] | None:
    """Cached, because a shared schema is copied into many operations, and pages ask several times for each change."""
    if kind == "graphql":
        return graphql_effects.list_effects(before, after)
    if kind in get_args(schema_effects.ChangedSide):
        return schema_effects.list_effects(before, after, cast("schema_effects.ChangedSide", kind))
    old, new = proto.read(before).file, proto.read(after).file
    return None if old is None or new is None else proto_effects(old, new)


def list_not_compared(change: Change) -> list[str]:
    """Return what was left out when the change was judged."""
    return [effect.what for effect in list_effects(change) or () if not effect.is_compared]


def assess_definitions(changes: Iterable[Change]) -> Iterator[Consequence]:
    """Yield the effects in the order of the changes. Of a long list, harmless effects are left out first."""
    for change in changes:
        all_effects = list_effects(change)
        if not all_effects:
            continue
        about, where = _describe_place(change.path)
        for effect in _shorten(all_effects):
            what = effect.what if effect.is_compared else f"not compared: {effect.what}"
            verdict: Verdict = "worse" if effect.is_breaking else "neutral"
            yield Consequence(about, f"{where}: {what}" if where else what, verdict=verdict, path=change.path)


def _shorten(all_effects: list[Effect]) -> list[Effect]:
    if len(all_effects) <= MAX_EFFECTS:
        return all_effects
    by_importance = sorted(all_effects, key=lambda effect: (not effect.is_breaking, effect.is_compared))
    rest = by_importance[MAX_EFFECTS - 1 :]
    summary = Effect(f"and {len(rest):,} more differences", any(effect.is_breaking for effect in rest))
    return [*by_importance[: MAX_EFFECTS - 1], summary]


def _describe_place(path: str) -> tuple[str, str]:
    """Return the contract or event, and the definition in it: the names of its items and the body."""
    steps = pointers.split(path)
    names = [step.strip("[]") for step in steps if step.startswith("[")]
    words = [*names[1:], *filter(None, [_FIELD_LABELS.get(steps[-1], "")])]
    return names[0], " ".join(words)
