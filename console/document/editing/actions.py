"""What the document's buttons do. Each acts on the place that its edit names.

`work.root` is the draft as a tree of nodes, and `items` the node of a list. `work.outcome` collects the answer for the
page. `work.require_seen` refuses if a colleague has changed a node since the page was drawn.
"""

from collections.abc import Callable

from django.utils import timezone

from console.document.editing import adding, block_actions, history_actions, layout_pasting, pasting, texts
from console.document.editing.workspace import Workspace
from registry.authoring import revisions
from registry.catalog import entries
from registry.design.alerts.routes import plan_alerts
from registry.design.definitions import bodies, examples
from registry.design.definitions.due_times import Timing
from registry.design.definitions.timing_questions import list_questions
from registry.design.record import addresses, documents
from registry.design.record.answers import WORDS
from registry.design.record.contracts import Definition
from registry.design.record.events import Event
from registry.design.record.findings import InvalidRecord
from registry.design.record.monitoring import NO_ALERTS, AlertRoute
from registry.design.record.policy import Retry
from registry.design.skeletons.further_metrics import list_further_metrics
from registry.design.writing import error_table
from registry.design.writing.new_items import choose_free_name
from registry.document import alert_coverage, table_layouts
from registry.document.block_form import insert_row
from registry.document.blocks.listing import build_tree
from registry.document.inputs import typed_values
from registry.document.inputs.edits import TypedText
from registry.document.nodes import Node
from registry.document.pasted import UnreadableText, json_bodies
from registry.models import Team
from registry.review.traffic import load_traffic
from registry.support.errors import Conflict
from registry.support.names import derive_slug
from registry.telemetry.differences import TIMEOUTS
from registry.telemetry.timeout_proposals import list_affected


def add_item(work: Workspace) -> None:
    """Append to a list. A block comes from the line that was typed for it. Any other item begins empty."""
    items = work.require_node(work.edit.place)
    if items.spec.kind != "items" or table_layouts.is_table(items):
        raise Conflict("Nothing can be added here.", "Edit the block instead.")
    if items.is_block:
        record, omissions = adding.add_items(work.draft.record, items, work.edit.text, work.revision.integration.slug)
        work.replace_record(record, has_only_grown=True)
        work.outcome.remarks += omissions
        work.outcome.opens = True
    else:
        _insert(items, len(items.children), items.build_row())
    work.outcome.focus = work.require_node(items.id).children[-1].id


def _insert(items: Node, index: int, row: Node) -> None:
    if len(items.children) >= items.spec.max_items:
        raise Conflict(f"A list holds at most {items.spec.max_items} items.", "Split the integration in two.")
    items.set_rows([*items.children[:index], row, *items.children[index:]])


def _require_item(work: Workspace) -> tuple[Node, Node, int]:
    """Return the item with its list and its position."""
    row = work.require_node(work.edit.place)
    if row.parent is None or row.index is None:
        raise Conflict("This is not a list item.", "")
    return row, row.parent, row.index


def move_item(work: Workspace) -> None:
    row, items, index = _require_item(work)
    rows = [other for other in items if other is not row]
    if work.edit.verb == "up":
        rows.insert(max(index - 1, 0), row)
    else:
        rows.insert(index + 1, row)
    items.set_rows(rows)


def copy_item(work: Workspace) -> None:
    row, items, index = _require_item(work)
    part = row.stored
    if row.is_block:
        name = choose_free_name((part.item_key or "copy")[:95], [sibling.item_key for sibling in items.stored])
        part = part.model_copy(update={str(part.KEY): name})
    copy = items.build_row(part)
    _insert(items, index + 1, copy)
    work.outcome.focus, work.outcome.opens = copy.id, row.is_block


def delete_item(work: Workspace) -> None:
    if work.root.find_by_id(work.edit.place) is None:
        work.outcome.remarks.append("That was already deleted.")
        return
    row, items, _ = _require_item(work)
    work.require_seen(row)
    title = row.block_title if row.is_block else row.label
    work.outcome.remarks.append(f"Deleted: {title}.")
    items.set_rows([other for other in items if other is not row])


def paste_cells(work: Workspace) -> None:
    start = pasting.find_start(work.root, work.edit.place)
    if start is None:
        raise Conflict(work.describe_deletion(work.edit.place), "Nothing was pasted.")
    table = pasting.read_clipboard(start, work.edit.text, work.edit.answers)
    is_layout = layout_pasting.is_layout(start, table)
    may_move_rows = start.items.spec.meaning.is_ordered and (
        is_layout or bool(table.heading_number) or len(table.roles) > 1
    )
    if may_move_rows and not layout_pasting.has_positions(table):
        work.require_seen_order(start.items)
    if is_layout:
        if start.items.children:
            work.require_seen(start.items)
        work.outcome.remarks += layout_pasting.paste_layout(start, table)
        return
    earlier_identities = {row.identity for row in start.items}
    rows, remarks = pasting.paste(start, table, work.names)
    if any(row.identity in earlier_identities for row in rows):
        work.require_seen(start.items)
    if not may_move_rows and any(row.identity in earlier_identities for row in rows[1:]):
        work.require_seen_order(start.items)
    lacking_rows = pasting.list_lacking_rows(start.items, table, rows)
    if removal_remarks := pasting.settle_lacking_rows(start.items, table, lacking_rows):
        work.require_seen(start.items)
    work.outcome.remarks += remarks + removal_remarks
    cells = []
    for row in rows:
        cells += row.children
    if rows:
        work.outcome.focus = rows[0].id
    texts.finish_typing(work, cells)


def derive_body(work: Workspace) -> None:
    """Derive the schema from the example, or the reverse. Neither replaces what is written."""
    node = work.require_node(work.edit.place)
    if not isinstance(node.stored, bodies.WITH_JSON):
        return
    body = bodies.get_body(node.stored)
    target = node[body.schema_field if work.edit.verb == "schema" else body.example_field]
    work.outcome.focus = target.id
    if target.is_stated:
        return
    try:
        if work.edit.verb == "schema":
            text = json_bodies.infer_schema(body.example or "", is_event=isinstance(node.stored, Event))
        else:
            text = examples.generate(node.stored) or ""
    except (UnreadableText, InvalidRecord) as error:
        work.outcome.remarks.append(f"No schema can be derived. {error}")
        return
    if not text:
        work.outcome.remarks.append("No example can be derived. The schema has to be valid first.")
    typed_values.read_text(target, text, work.names)
    texts.finish_typing(work, [target])


def add_to_catalog(work: Workspace) -> None:
    """Create the system or team that a typed text names. The text is written afterwards."""
    for typed in work.edit.texts:
        if typed.place == work.edit.place:
            _create_entry(work, typed)


def _create_entry(work: Workspace, typed: TypedText) -> None:
    root = build_tree(work.draft.record, work.draft.identities)
    node = root.find_by_id(typed.place) or insert_row(root, typed, work.names)
    if node is None or not node.is_value:
        return
    typed_values.read_text(node, typed.text, work.names)
    name, team = node.new_name, None
    if not name:
        return
    if node.spec.suggestions == "teams":
        entries.save_team(slug=derive_slug(name), name=name, by=work.by)
    else:
        if node.parent and node.pattern == "parties.*.system":
            for other in work.edit.texts:
                if other.place == node.parent["team"].id:
                    typed_values.read_text(node.parent["team"], other.text, work.names)
            team = Team.objects.filter(slug=node.parent["team"].stored or "").first()
        is_external = work.edit.verb == "external"
        entries.save_system(slug=derive_slug(name), name=name, team=team, is_external=is_external, by=work.by)
    work.outcome.remarks.append(f"{name} is in the catalog now.")


def repair(work: Workspace) -> None:
    """Apply the repair of a finding or the answer to a question, if it is still the one that the button named."""
    node, record = work.require_node(work.edit.place), work.draft.record
    if isinstance(node.stored, Definition):
        for question in list_questions(Timing.of(node.stored), timezone.now().date()):
            if answer := question.choices.get(work.edit.text):
                work.replace_record(documents.replace_value(record, f"{node.pointer}.{question.field}", answer))
                return
    if isinstance(node.stored, Retry) and node.contract and work.edit.text == error_table.FOLLOW_LIST:
        if contract := error_table.follow_list(node.contract.stored, node.stored):
            work.replace_record(addresses.replace(record, node.contract.address, contract))
            return
    for finding in revisions.check_record(work.revision, record):
        if finding.repair and finding.repair.label == work.edit.text and work.root.find_nearest(finding.path) is node:
            for pointer, plain in finding.repair.values:
                record = documents.replace_value(record, pointer, plain)
            work.replace_record(record)
            return
    raise Conflict("The record has changed, and this fix no longer applies.", "Read the finding again.")


def take_proposal(work: Workspace) -> None:
    """Fill a blank with the value that measured calls propose.

    The button sends the value that it showed, because traffic may propose another by now.
    """
    node = work.require_node(work.edit.place)
    if not node.is_typed or node.stored is not None:
        raise Conflict("This value is no longer blank.", "Read it, and change it if you want.")
    typed_values.read_text(node, work.edit.text, work.names)
    _require_no_lost_calls(work, node)
    texts.finish_typing(work, [node])


def _require_no_lost_calls(work: Workspace, node: Node) -> None:
    setting = (node.parent.spec.name if node.parent else "", node.spec.name)
    if setting not in TIMEOUTS or node.contract is None or node.stored is None:
        return
    contract = node.contract.stored
    measured = load_traffic(work.revision.integration, work.draft.record).list_environments(contract.name)
    if any(counted.slowest_ms > node.stored for counted in list_affected(contract.policy, setting, measured)):
        raise Conflict("A slower call has succeeded since this value was proposed.", "Look at the calls again.")


def tick_alerts(work: Workspace) -> None:
    """Set the alerts that a route gets.

    The first line is the checksum of the list that the form showed. Each further line is a ticked alert.
    """
    row = work.require_node(work.edit.place)
    if not isinstance(row.stored, AlertRoute):
        raise Conflict("This is not an alert route.", "")
    checksum, *keys = work.edit.text.split("\n")
    known_keys = {alert.key for alert in plan_alerts(work.draft.record, "").alerts}.union(row.stored.alerts)
    if checksum != alert_coverage.compute_checksum(row.stored) or not known_keys.issuperset(keys):
        raise Conflict("The alerts have changed meanwhile.", "Tick them again.")
    if not keys:
        work.outcome.remarks.append("This route gets no alerts now.")
    elif set(keys) == set(row.stored.alerts):
        return
    typed_values.fill(row["alerts"], list(dict.fromkeys(keys)) or [NO_ALERTS])
    row["alerts"].set_answer(None)


def add_metric(work: Workspace) -> None:
    items = work.root["monitoring"]["metrics"]
    for further in list_further_metrics(work.draft.record, work.revision.integration.slug):
        if further.metric.name == work.edit.text:
            row = items.build_row(further.metric)
            _insert(items, len(items.children), row)
            work.outcome.focus = row["lasting"].id
            work.outcome.remarks.append("Added. Check its values, and tick its alert under Alert routing.")
            return
    raise Conflict("The record has this metric already, or has no calls.", "")


BEFORE_TEXTS: dict[str, Callable[[Workspace], None]] = {
    "catalog": add_to_catalog,
    "external": add_to_catalog,
    "revive": history_actions.revive,
}
"""The actions by their verb. These run before the edit's typed texts are written, and `AFTER_TEXTS` after that."""
AFTER_TEXTS: dict[str, Callable[[Workspace], None]] = {
    "add": add_item,
    "up": move_item,
    "down": move_item,
    "copy": copy_item,
    "delete": delete_item,
    "paste": paste_cells,
    "schema": derive_body,
    "example": derive_body,
    "explain": block_actions.add_paragraph,
    **dict.fromkeys(WORDS, block_actions.answer_block),
    "insert": block_actions.insert_usual,
    "repair": repair,
    "take": take_proposal,
    "tick": tick_alerts,
    "metric": add_metric,
    "undo": history_actions.undo,
    "redo": history_actions.redo,
}
