"""Tells formatted text in a field from a document that may have masked fields of its own. Pure functions."""

import html
import re
from collections.abc import Set

_TAGS = frozenset(
    """
    !doctype a abbr article b blockquote body br caption center code col colgroup dd del div dl dt em figcaption figure
    font footer h1 h2 h3 h4 h5 h6 head header hr html i img ins li link main mark meta ol p pre q s section small span
    strike strong style sub sup table tbody td tfoot th thead title tr u ul
    """.split()  # noqa: SIM905
)
_TAG_NAME = re.compile(r"<(?!!--)/?([^\s/<>]+)")
_TAG = re.compile(r"<[^<>]*>")


def is_plain(text: str, field_names: Set[str]) -> bool:
    """Whether a text has only HTML's own elements, and none of these names as an element, attribute or key."""
    tags = {name.lower() for name in _TAG_NAME.findall(text)}
    if not text.lstrip().startswith("<") or not tags <= _TAGS:
        return False
    name = "|".join(map(re.escape, field_names))
    use_as_field = rf"""<(?:\w{{1,50}}:)?(?:{name})[\s/>]|\b(?:{name})\s{{0,20}}=|["'](?:{name})\\?["']"""
    return re.search(use_as_field, html.unescape(text), re.IGNORECASE) is None


def strip_tags(text: str) -> str:
    return _TAG.sub("", text)
