"""Reads the text of a control into its node. Text that can't be read stays, with a problem, beside the last value."""

from dataclasses import replace
from typing import Any

from registry.catalog import catalog_names
from registry.design import secret_text
from registry.design.record import addresses, labels
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.record.monitoring import NO_ALERTS
from registry.document import pickers, safety
from registry.document.fields import lists, quantity_fields
from registry.document.fields.text import parse_control
from registry.document.inputs import answers, statuses
from registry.document.nodes import Node
from registry.document.pasted import UnreadableText
from registry.document.pasted.note_tables import convert_cells
from registry.support.names import derive_slug


def read_text(node: Node, text: str, names: pickers.Names) -> None:
    text = text.replace("\r\n", "\n")
    if node.spec.language == "markdown":
        text = convert_cells(text, node.stored or "")
    node.typed, node.problem, node.new_name = text, None, ""
    # Untouched text is not read again, because another spelling would change the record's hash.
    if text == names.write(node):
        return
    if node.pattern == "monitoring.alert_routes.*.alerts" and text.strip().lower() in ("", "none"):
        # Without a list, the route's words would select alerts again.
        text = NO_ALERTS if text.strip() or node.stored else ""
    plain = None
    try:
        answer = None if _means_zero(node, text) else answers.parse_answer(node, text)
        if answer is None:
            plain = _to_plain(node, text, names)
        node.stored = addresses.parse_at(node.address, plain)
        node.set_answer(answer)
    except InvalidRecord as error:
        node.problem = _explain(node, plain, error.problems[0])


def _means_zero(node: Node, text: str) -> bool:
    """Whether "none" means 0 in this field. It does for data loss or retries, but not for an interval of rotation."""
    return (
        node.spec.name in ("rto", "rpo", "max_retries", "max_lag_seconds", "lasting") and text.strip().lower() == "none"
    )


def fill(node: Node, plain: Any) -> None:
    """Replace what a node holds. Raises InvalidRecord."""
    content = addresses.parse_at(node.address, plain)
    node.typed, node.problem = None, None
    if node.spec.kind == "items":
        node.set_rows([node.build_row(part) for part in content])
    else:
        node.stored = content


def describe_error(error: UnreadableText | InvalidRecord) -> str:
    if isinstance(error, UnreadableText):
        return str(error)
    problem = error.problems[0]
    name = next((step for step in reversed(problem.location) if isinstance(step, str)), "text")
    return f"{labels.format_field(name)} {problem.message}. {problem.fix}"


def _to_plain(node: Node, text: str, names: pickers.Names) -> Any:
    if not text.strip():
        return None
    if safety.is_reasoned_yes(node, text):
        return True
    if _means_zero(node, text):
        return "PT0S" if node.spec.is_duration else 0
    if node.spec.is_slug and secret_text.mask_unfinished(text) != text:
        # As a slug, it would no longer be recognized.
        raise InvalidRecord(
            [Problem("", "looks like a key or password", "Type a name. If the key is real, rotate it.")]
        )
    if definition := names.find_custom_field(node):
        # A value that doesn't fit its type is saved, and gets a finding.
        return definition.normalize(text) or text
    if node.spec.suggestions not in catalog_names.MODELS:
        return parse_control(node.spec, statuses.respell(node, text))
    if node.spec.is_list:
        typed_names = lists.split_names(text)[: MAX_LIST_LENGTH + 1]
        return [_find_slug(node, name, names) for name in typed_names]
    return _find_slug(node, text.strip(), names)


def _find_slug(node: Node, name: str, names: pickers.Names) -> str:
    stated_slugs = dict(zip(names.list_names(node), pickers.list_slugs(node), strict=True))
    if name in stated_slugs:
        return stated_slugs[name]
    slugs = catalog_names.find_slugs(node.spec.suggestions, name)
    if len(slugs) == 1:
        return slugs[0]
    if slugs:
        raise InvalidRecord([Problem("", f"“{name}” is in the catalog more than once", f"Type {' or '.join(slugs)}.")])
    if not node.spec.is_slug:
        return name
    if node.spec.suggestions == "environments":
        return derive_slug(name) or name
    node.new_name = name
    raise InvalidRecord([Problem("", f"“{name[:200]}” is not in the catalog yet")])


def _explain(node: Node, plain: Any, problem: Problem) -> Problem:
    """Name the wrong value of a list, and the possible meanings of an unclear number."""
    if isinstance(plain, list) and problem.location and isinstance(position := problem.location[-1], int):
        plain = plain[position]
        problem = replace(problem, message=f"“{plain}” {problem.message}")
    if node.spec.kind in ("choice", "yesno"):
        return replace(problem, message=f"“{node.typed}” is not one of the choices", fix="Choose one from the list.")
    if node.spec.quantity and isinstance(plain, str):
        problem = quantity_fields.explain_problem(node.spec.quantity, plain, problem)
    return node.find_block().block.explain(node, problem)
