"""Says which items of two lists are the same, when a file is merged into a record."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Sequence

from registry.design.change_sets.apis import identify_route
from registry.design.record.base import Part
from registry.design.record.contracts import BaseUrl, Operation


def pair_items(left: Sequence[Part], right: Sequence[Part]) -> dict[int, int]:
    """Map the position of each item in `left` to that of the same item in `right`."""
    left_traits, right_traits = list(map(_list_traits, left)), list(map(_list_traits, right))
    waiting = defaultdict(list)
    for position, traits in enumerate(right_traits):
        waiting[traits].append(position)
    pairs = {}
    for position, traits in enumerate(left_traits):
        if waiting[traits]:
            pairs[position] = waiting[traits].pop(0)
    for rank in range(2):
        paired = set(pairs.values())
        candidates = _index_unique([traits[rank] for traits in right_traits])
        for trait, position in _index_unique([traits[rank] for traits in left_traits]).items():
            if position not in pairs and trait in candidates and candidates[trait] not in paired:
                pairs[position] = candidates[trait]
    return pairs


def _list_traits(part: Part) -> tuple[Hashable, Hashable]:
    """Return the two traits that identify an item, the stronger first. One is enough if no other item shares it."""
    if isinstance(part, Operation):
        # People rename operations, and providers move them.
        return identify_route(part), part.name
    if isinstance(part, BaseUrl):
        return (part.url or "").rstrip("/"), part.environment
    return part.full_key or part, part.item_key


def _index_unique(traits: list[Hashable]) -> dict[Hashable, int]:
    counts = Counter(traits)
    return {trait: position for position, trait in enumerate(traits) if trait and counts[trait] == 1}
