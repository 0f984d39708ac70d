"""The changes of a compared document in a few words each, the riskiest first."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString
from django.utils.text import Truncator

from registry.design.diff.wording import list_links
from registry.document.compared_nodes import ComparedNode, iter_changes
from registry.document.comparing import marking, table_rows
from registry.document.document_view import DocumentView
from registry.document.nodes import Node

MAX_TEXT_LENGTH = 120
MAX_WORDING_LENGTH = 1_000
"""An author vouches for these words, so the list quotes more of them."""
_RISKS = (
    ("Where calls go", re.compile(r".*\.(base_urls|token_endpoint|definition\.location)")),
    (
        "Safety and access",
        re.compile(r".*\.(authentication|idempoten|retries_only|classification)|parties\.\*(?!\.contact)"),
    ),
    ("Live settings", re.compile(r"contracts\.\*(\.(policy|errors|name|protocol|consumer|provider)|$)")),
    ("Live settings", re.compile(r"topics|ordering|deduplication")),
    ("Operations and events", re.compile(r"contracts|events")),
)
_LINKS, _OTHER, _WORDING = "Links in texts", "Other values", "Wording"
_ORDER = [*(title for title, _ in _RISKS), _LINKS, _OTHER, _WORDING]


@dataclass(frozen=True, slots=True)
class ListedChange:
    group: str
    place: str
    anchor: str
    difference: SafeString
    followers: tuple["ListedChange", ...] = ()
    """The changes that only follow from this one, such as the references to a renamed topic."""


def list_changes(view: DocumentView) -> list[ListedChange]:
    nodes = list(_iter_listed(view.root))
    causes = _find_causes(nodes)
    followers = defaultdict(list)
    for node, cause in causes.items():
        followers[cause].append(_build_change(node, view))
    changes = [_build_change(node, view, followers[node]) for node in nodes if node not in causes]
    return sorted(changes, key=lambda change: (_ORDER.index(change.group), "prod" not in change.place.lower()))


def _build_change(node: Node, view: DocumentView, followers: Sequence[ListedChange] = ()) -> ListedChange:
    group = min([_classify(node, view), *(follower.group for follower in followers)], key=_ORDER.index)
    return ListedChange(group, name_place(node, view), _find_anchor(node), _describe(node, view), tuple(followers))


def _find_causes(nodes: list[Node]) -> dict[Node, Node]:
    """A reference follows its name, and an answer ends when its place gets a value or is removed."""
    compared = [node for node in nodes if isinstance(node, ComparedNode)]
    decisions = {node for node in compared if not node.followed_address and not node.moved_from}
    names = {node.earlier_address: node for node in decisions if node.earlier_address}
    causes: dict[Node, Node] = {}
    for node in compared:
        if name := names.get(node.followed_address or ""):
            causes[node] = name
        elif node.pattern == "answers.*" and node.change == "removed":
            for place in (node.root.find(node.stored.about or "") or node.root).walk_up():
                if place in decisions and not place.pattern.startswith("answers"):
                    causes[node] = place
    return causes


def list_address_changes(view: DocumentView) -> list[ListedChange]:
    return [change for change in list_changes(view) if change.group == _ORDER[0]]


def _iter_listed(root: Node) -> Iterator[Node]:
    for node in iter_changes(root):
        yield node
        if node.is_block and node.change == "added":
            yield from node.block.list_risky_parts(node)


def name_place(node: Node, view: DocumentView) -> str:
    if node.parent is None:
        return "The whole record"
    answer = next((row for row in node.walk_up() if row.pattern == "answers.*"), None)
    if answer and answer.stored.about:
        return node.name_pointer(answer.stored.about)
    if node.is_block or node.find_block() not in node.walk_up():
        return node.block_path
    return node.find_block().block.name_change(node, view.names)


def _classify(node: Node, view: DocumentView) -> str:
    if node.spec.is_wording:
        old, new = marking.format_sides(node, view)
        return _WORDING if list_links(old) == list_links(new) else _LINKS
    return next((title for title, pattern in _RISKS if pattern.match(node.pattern)), _OTHER)


def _find_anchor(node: Node) -> str:
    return node.fragment if node.is_value else f"block-{node.find_block().address}"


def _describe(node: Node, view: DocumentView) -> SafeString:
    if node.moved_from and str(node.moved_from) == str(node.numbers[-1]):
        return escape("other rows have moved around it")
    if node.moved_from:
        return escape(f"moved from place {node.moved_from} to {node.numbers[-1]}")
    if node.pattern == "contracts.*.base_urls.*" and node["url"].is_stated:
        return marking.mark_change(node["url"], view)
    if node.pattern in ("answers.*", "notes.*") and node.stored.about and node.stored.text:
        words = Truncator(node.stored.text).chars(MAX_TEXT_LENGTH)
        return marking.mark_texts("", words) if node.change == "added" else marking.mark_texts(words, "")
    if not node.is_value:
        return escape(node.change)
    if node.spec.name == "about" and isinstance(node, ComparedNode) and node.followed_address:
        return escape("kept")
    if node.spec.name == "sha256":
        return escape("another file")
    old, new = marking.format_sides(node, view)
    if node.spec.language == "markdown" and (rows := table_rows.describe(old, new, view.comparing_budget)):
        return rows
    is_url = node.spec.meaning.address_of or node.spec.name == "url"
    if node.spec.kind != "code" and (is_url or max(len(old), len(new)) <= MAX_TEXT_LENGTH):
        return marking.mark_change(node, view)
    if old and new and node.spec.kind == "code" and node.spec.language != "markdown":
        return escape("changed")
    if old and new:
        return _quote_changed_words(old, new, MAX_WORDING_LENGTH if node.spec.is_wording else MAX_TEXT_LENGTH)
    return marking.mark_texts(Truncator(old).chars(60), Truncator(new).chars(60))


def _quote_changed_words(old: str, new: str, max_length: int) -> SafeString:
    """Quote a long text only where it differs, if that is one short passage."""
    old_words, new_words = old.split(), new.split()
    start, end = marking.count_equal_ends(old_words, new_words)
    removed, added = (" ".join(words[start : len(words) - end]) for words in (old_words, new_words))
    if not 0 < max(len(removed), len(added)) <= max_length:
        return escape("changed")
    lead = " ".join(new_words[:start][-3:])
    return format_html("… {} {} …", lead[-40:], marking.mark_texts(removed, added))
