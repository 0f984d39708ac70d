"""Draws the policies that only keep unlisted writes from being retried as one line. An import may add 200 of them.

Such a policy is a guard. An unlisted write is one that the API has, and the contract's operations don't.
"""

from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.phrases import format_count
from registry.design.record.operation_policies import guards_unlisted_write
from registry.document.comparing import folding
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.reading.rendering import render_with_paragraphs


def render_operation_policies(view: DocumentView, policies: Node) -> SafeString:
    html = SafeString()
    guards = []
    for policy in policies:
        if _is_plain_guard(view, policy):
            guards.append(policy)
        else:
            html += render_with_paragraphs(view, policy)
    unchanged = [guard for guard in guards if folding.is_folded(view, guard)]
    if unchanged:
        html += SafeString("<folded>Unlisted writes</folded>")
    added = [guard for guard in guards if guard.change == "added"]
    others = [guard for guard in guards if guard not in unchanged and guard not in added]
    return html + _render_line(view, others, is_added=False) + _render_line(view, added, is_added=True)


def _is_plain_guard(view: DocumentView, policy: Node) -> bool:
    """A policy stays in sight if someone has edited it, is editing it, or has something to say about it."""
    assert policy.contract
    if policy.change not in ("", "added") or not guards_unlisted_write(policy.contract.stored, policy.stored):
        return False
    if view.form and view.form.node.address == policy.address:
        return False
    if policy.address in view.addresses_with_remarks or policy.address in view.findings_by_block:
        return False
    has_live_value = any(address.startswith(f"{policy.address}.") for address in view.live_values)
    return not has_live_value and policy not in view.placed_notes.by_block


def _render_line(view: DocumentView, guards: list[Node], *, is_added: bool) -> SafeString:
    if not guards:
        return SafeString()
    paths = format_count(len(guards), "path")
    sentence = f"{'Added: unlisted' if is_added else 'Unlisted'} writes on {paths} are never retried."
    if view.is_on_paper:
        return format_html("<p>{}</p>", sentence)
    return format_html(
        '<details class="fold"{}><summary>{}</summary>{}</details>',
        SafeString(' tabindex="-1" data-change' if is_added else ""),
        sentence,
        SafeString("".join(render_with_paragraphs(view, guard) for guard in guards)),
    )
