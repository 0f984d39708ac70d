"""Says in a few words what an edit of a draft was about.

A change has a `place`, and what was there `before` and `after` it. None means that it didn't exist.
"""

from collections.abc import Iterable

from registry.design.writing.drafts import Change, is_about_item
from registry.document.nodes import Node


def list_changed_nodes(changes: Iterable[Change], *roots: Node) -> list[Node]:
    """Return what the changes of a draft are about, without what is inside an added or deleted item.

    Each is taken from the first of `roots` that has it. Otherwise the nearest part around it stands for it.
    """
    nodes = []
    for change in _list_outermost(changes):
        candidates = [root.find_nearest_by_id(change["place"]) for root in roots]
        nodes.append(max(candidates, key=lambda node: len(node.id)))
    return nodes


def _list_outermost(changes: Iterable[Change]) -> list[Change]:
    outermost = []
    whole_items: tuple[str, ...] = ()
    for change in changes:
        if change["place"].startswith(whole_items):
            continue
        outermost.append(change)
        if is_about_item(change) and None in (change["before"], change["after"]):
            whole_items += (f"{change['place']}.",)
    return outermost


def name_changes(changes: list[Change], *roots: Node) -> str:
    """Name the first of an edit's changes, and count the others."""
    first, *others = _list_outermost(changes)
    [node] = list_changed_nodes([first], *roots)
    name = node.full_name
    if is_about_item(first):
        if node.id != first["place"]:
            name += _find_key(changes, first["place"], node)
        if first["before"] is None:
            name += " added"
        elif first["after"] is None:
            name += " deleted"
        else:
            name += " moved"
    if others:
        name += f", and {len(others)} more"
    return name


def _find_key(changes: list[Change], place: str, items: Node) -> str:
    """An item that is gone has its name among the changes."""
    for change in changes:
        side = change["before"] or change["after"]
        if side and change["place"] == f"{place}.{items.spec.inner.KEY}":
            return f", {side[0]}"
    return ", an item"
