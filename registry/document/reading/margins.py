"""The margin of a block: live values, findings and verdicts."""

from collections import Counter

from django.utils.html import format_html_join
from django.utils.safestring import SafeString

from registry.design.record import documents
from registry.design.record.findings import Finding, Severity
from registry.design.record.policy import LIMITS_BY_ACTION
from registry.design.rules.completeness import ABSENCE_RULES
from registry.design.writing.identities import is_within
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.reading.canvas import Canvas
from registry.document.reading.drawing import Drawing
from registry.monitoring.promises.promise import Promise, State

_COUNTED_AS = {
    Severity.ERROR: ("error", "Must fix"),
    Severity.WARNING: ("error", "Must fix"),
    Severity.HINT: ("hint", "Could add"),
}


def render_margin(canvas: Canvas) -> SafeString:
    drawing = canvas.drawing
    view, address = drawing.view, drawing.node.address
    if drawing.node in view.folded_contracts:
        return _count_remarks(view, address)
    # A finding that a value is missing isn't repeated beside its blank, unless it is a warning. For an error, the place
    # is listed in `needed`.
    findings, needed = [], []
    lacks_events = False
    for node, finding in _list_findings(drawing):
        is_empty_table = node in canvas.tables and not node.children and view.is_draft
        is_blank = is_empty_table or node.address in canvas.blank_addresses or _follows_blank(node, canvas)
        is_about_blank = finding.code in ABSENCE_RULES and is_blank
        # An event can name a topic too, so a draft without events gets one remark that offers both. A finding of the
        # checklist is only a hint that something isn't stated yet.
        if finding.code == "topics-missing" and not finding.is_checklist and view.is_draft and not view.record.events:
            lacks_events = True
        elif not is_about_blank or finding.severity == Severity.WARNING:
            findings.append((node, finding))
        elif finding.severity == Severity.ERROR:
            needed.append(node)
    remarks = {
        "live_values": drawing.live_values,
        "behind": address == "overview" and view.environments_behind,
        "contacts": address == "parties" and view.changed_contacts,
        "promises": _list_promises(view, drawing.node),
        "lacks_results": not view.promises_by_block and _lacks_results(view, drawing.node),
        "tested_at": address == "testing.scenarios" and view.shared_test_time,
        "findings": findings,
        "needed": needed,
        "lacks_events": lacks_events,
        "verdicts": view.verdicts_by_block.get(address),
        # What was measured about a contract's settings, such as how long its calls take.
        "estimates": drawing.node.contract and view.estimates_by_block.get(address),
    }
    if not any(remarks.values()):
        return SafeString()
    return view.render_remarks(drawing.context | remarks)


def _list_promises(view: DocumentView, block: Node) -> list[tuple[Node, Promise]]:
    """A block that shows its test results needs no remark that they passed."""
    promises = view.promises_by_block.get(block.address, [])
    if promises and block.block.has_test_results and view.scenario_results:
        return [(node, promise) for node, promise in promises if promise.state != State.HOLDS]
    return promises


def _follows_blank(node: Node, canvas: Canvas) -> bool:
    """Whether something else has to be filled in first: the limit of an action, or any value of an empty block."""
    if node.parent and node.spec.name in LIMITS_BY_ACTION:
        return node.parent[LIMITS_BY_ACTION[node.spec.name]].address in canvas.blank_addresses
    return bool(canvas.blank_addresses) and not canvas.drawing.node.is_stated


def _lacks_results(view: DocumentView, block: Node) -> bool:
    if not block.block.has_test_results or not documents.dump(block.stored):
        return False
    return view.scenario_results == {}


def _list_findings(drawing: Drawing) -> list[tuple[Node, Finding]]:
    """Return a block's findings. A form adds the repairable ones of its follower, a block that has to fit its values:
    timeouts follow retries.
    """
    by_block, address = drawing.view.findings_by_block, drawing.node.address
    findings = by_block.get(address, [])
    if drawing.form and (follower := drawing.node.block.find_follower(drawing.node)):
        return findings + [(node, finding) for node, finding in by_block.get(follower.address, []) if finding.repair]
    return findings


def _count_remarks(view: DocumentView, contract_address: str) -> SafeString:
    counts: Counter[tuple[str, str]] = Counter()
    for address, findings in view.findings_by_block.items():
        if is_within(address, contract_address):
            counts.update(_COUNTED_AS[finding.severity] for _, finding in findings)
    for address in view.live_values:
        if is_within(address, contract_address):
            counts["live", "Live differences"] += 1
    remarks = [(kind, label, count) for (kind, label), count in sorted(counts.items())]
    return format_html_join(" ", '<span class="remark is-{} is-count" tabindex="-1">{}: {}</span>', remarks)
