"""Tells formatted text in a field from a document that may have masked fields of its own. Pure functions."""

import html
import re
from collections.abc import Set

_TAGS = frozenset(
    """
    !doctype a abbr article b blockquote body br button caption center code col colgroup dd del div dl dt em fieldset
    figcaption figure font footer form h1 h2 h3 h4 h5 h6 head header hr html i img input ins label legend li link main
    mark meta ol option p pre q s section select small span strike strong style sub sup table tbody td textarea tfoot
    th thead title tr u ul
    """.split()  # noqa: SIM905
)
_TAG_NAME = re.compile(r"<(?!!--)/?([^\s/<>]+)")
_TAG = re.compile(r"<[^<>]*>")
_OPENING_TAG = re.compile(r"""<(\w++)((?:[^<>"']|"[^<"]*+"|'[^<']*+')*+)>""")
_ATTRIBUTE = re.compile(r"""(?<!\S)([^\s=]++)\s*+=\s*+("[^"]*+"|'[^']*+'|\S++)""")
_IDENTIFIERS = frozenset({"class", "id", "for", "type", "role", "rel"})
"""The attributes that only identify an element. So does `name`, in the elements for which HTML defines it."""
_NAMED_TAGS = frozenset({"a", "button", "fieldset", "form", "img", "input", "meta", "select", "textarea"})


def is_plain(text: str, field_names: Set[str]) -> bool:
    """Whether a text has only HTML's own elements, and none of these names as an element, attribute or key."""
    if not text.lstrip().startswith("<") or not {name.lower() for name in _TAG_NAME.findall(text)} <= _TAGS:
        return False
    name = "|".join(map(re.escape, field_names))
    use_as_field = rf"""<(?:\w{{1,50}}:)?(?:{name})[\s/>]|\b(?:{name})\s{{0,20}}=|["'](?:{name})\\?["']"""
    content = _OPENING_TAG.sub(_remove_identifiers, text)
    return re.search(use_as_field, html.unescape(content), re.IGNORECASE) is None


def _remove_identifiers(tag: re.Match[str]) -> str:
    """In an element that holds a value, such as a filled input, they name a field. Their words stay as keys then."""
    element = tag[1].lower()
    names = {name.lower() for name, _ in _ATTRIBUTE.findall(tag[2])}
    holds_value = element in ("select", "textarea") or not names.isdisjoint(("value", "content"))

    def rewrite(attribute: re.Match[str]) -> str:
        name = attribute[1].lower()
        if name not in _IDENTIFIERS and not (name == "name" and element in _NAMED_TAGS):
            return attribute[0]
        if not holds_value:
            return ""
        return " ".join(f'"{word}"' for word in re.findall(r"[\w-]+", html.unescape(attribute[2])))

    return f"<{element}{_ATTRIBUTE.sub(rewrite, tag[2])}>"


def strip_tags(text: str) -> str:
    return _TAG.sub("", text)
