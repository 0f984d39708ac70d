"""Paths to the values of a message, as its cards, the search and the header mapping spell them.

Dots lead into objects, and into JSON inside a string. Case is ignored. A list's elements have the path of the list.
"""

from collections.abc import Iterator
from typing import Any

from registry.dead_letters.brokers import Headers
from registry.dead_letters.content import masking
from registry.dead_letters.content.search_terms import ROOT

MAX_DEPTH = 100


def open_node(node: Any, depth: int) -> Any:
    """Return the JSON that a text consists of, or else the node itself. Masks open texts down to the same depth."""
    return (depth < masking.MAX_EMBEDDED_DEPTH and masking.parse_embedded(node)) or node


def find_in_headers(headers: Headers, path: str) -> Any:
    """Return the value at a whole path that begins with a header's name, such as x-failure.message, or None.

    A number picks an element of a list. Without one, the last element that has the field counts, like the last header
    of a name: libraries append the latest failure.
    """
    path = path.casefold().removeprefix(ROOT)
    for name, header in reversed(headers):
        for value in _iter_member_values(name, header, path, 0):
            if value is not None:
                return value
    return None


def _iter_member_values(name: str, member: Any, path: str, depth: int) -> Iterator[Any]:
    """Names may contain dots themselves, so the path can't be split in advance."""
    name = name.casefold()
    if path == name:
        yield member
    elif path.startswith(f"{name}."):
        yield from _iter_values(member, path.removeprefix(f"{name}."), depth)


def _iter_values(node: Any, path: str, depth: int) -> Iterator[Any]:
    if depth > MAX_DEPTH:
        return
    node = open_node(node, depth)
    if isinstance(node, dict):
        for name, member in node.items():
            yield from _iter_member_values(name, member, path, depth + 1)
    elif isinstance(node, list):
        for index, element in enumerate(node):
            yield from _iter_member_values(str(index), element, path, depth + 1)
        for element in reversed(node):
            yield from _iter_values(element, path, depth + 1)
