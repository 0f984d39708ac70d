"""Says in a few words what has changed at one place of a compared document."""

import re

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString
from django.utils.text import Truncator

from registry.document.compared_nodes import ComparedNode
from registry.document.comparing import marking, table_rows
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.wording import format_value

MAX_TEXT_LENGTH = 120
MAX_WORDING_LENGTH = 1_000
"""An author vouches for these words, so the list quotes more of them."""
_TASK = re.compile(r"^([\s>]*(?:[-*+]|\d+[.)]) +)\[([ xX])\] +(.*)", re.MULTILINE)
_OWN_SETTINGS = ("contracts.*.policy.environments.*", "contracts.*.policy.operations.*")


def describe_difference(node: Node, view: DocumentView) -> SafeString:
    if node.moved_from and str(node.moved_from) == str(node.numbers[-1]):
        return escape("other rows have moved around it")
    if node.moved_from:
        return escape(f"moved from place {node.moved_from} to {node.numbers[-1]}")
    if node.pattern == "contracts.*.base_urls.*" and node["url"].is_stated:
        return marking.mark_change(node["url"], view)
    if node.pattern in ("answers.*", "notes.*") and node.stored.about and node.stored.text:
        words = Truncator(node.stored.text).chars(MAX_TEXT_LENGTH)
        return marking.mark_texts("", words) if node.change == "added" else marking.mark_texts(words, "")
    if node.pattern in _OWN_SETTINGS:
        return escape(_describe_own_settings(node, view))
    if not node.is_value:
        return escape(node.change)
    if node.spec.name == "about" and isinstance(node, ComparedNode) and node.followed_address:
        return escape("kept")
    if node.spec.name == "sha256":
        return escape("another file")
    old, new = marking.format_sides(node, view)
    if node.spec.language == "markdown" and (rows := table_rows.describe(old, new, view.comparing_budget)):
        return rows
    if node.spec.language == "markdown" and (ticks := _describe_ticks(old, new)):
        return escape(ticks)
    is_url = node.spec.meaning.address_of or node.spec.name == "url"
    if node.spec.kind != "code" and (is_url or max(len(old), len(new)) <= MAX_TEXT_LENGTH):
        return marking.mark_change(node, view)
    if old and new and node.spec.kind == "code" and node.spec.language != "markdown":
        return escape("changed")
    if old and new:
        return _quote_changed_words(old, new, MAX_WORDING_LENGTH if node.spec.is_wording else MAX_TEXT_LENGTH)
    return marking.mark_texts(Truncator(old).chars(60), Truncator(new).chars(60))


def _describe_ticks(old: str, new: str) -> str:
    """Name the tasks that were ticked or unticked, if nothing else has changed."""
    if _TASK.sub(r"\1[ ] \3", old) != _TASK.sub(r"\1[ ] \3", new):
        return ""
    changes = []
    for (_, old_tick, _), (_, new_tick, title) in zip(_TASK.findall(old), _TASK.findall(new), strict=True):
        if old_tick.isspace() != new_tick.isspace():
            verb = "unticked" if new_tick.isspace() else "ticked"
            changes.append(f"{verb} “{Truncator(title).chars(MAX_TEXT_LENGTH)}”")
    return ", ".join(changes)


def _describe_own_settings(node: Node, view: DocumentView) -> str:
    values = [value for value in node.walk_block() if value.is_value and value.stored not in (None, ())]
    texts = [
        f"{value.label} {format_value(value, view.names)}" for value in values if value.spec.name != node.stored.KEY
    ]
    return f"{node.change} ({', '.join(texts)})" if texts else node.change


def _quote_changed_words(old: str, new: str, max_length: int) -> SafeString:
    """Quote a long text only where it differs, if that is one short passage."""
    old_words, new_words = old.split(), new.split()
    start, end = marking.count_equal_ends(old_words, new_words)
    removed, added = (" ".join(words[start : len(words) - end]) for words in (old_words, new_words))
    if not 0 < max(len(removed), len(added)) <= max_length:
        return escape("changed")
    lead = " ".join(new_words[:start][-3:])
    return format_html("… {} {} …", lead[-40:], marking.mark_texts(removed, added))
