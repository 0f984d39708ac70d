"""The control "Idempotent". The provider's behaviour decides the answer, so nothing is preselected.

Its answer is one text, such as no, or yes with a header, that stands for all of `_FIELDS`.
"""

from django.utils.text import capfirst

from registry.delivery.repeated_writes import has_retries
from registry.design.writing.safe_to_repeat import (
    BY_NATURE,
    NO,
    USUAL_HEADER,
    WITH_HEADER,
    give_answer,
    parse_answer,
    read_answer,
)
from registry.document.nodes import Node
from registry.document.pickers import SAFE_TO_REPEAT

_FIELDS = (
    "idempotent",
    "idempotent_by_nature",
    "retries_only_queries",
    "idempotency_header",
    "idempotency_key_lifetime",
)


def list_choices(control: Node) -> list[tuple[str, str]]:
    """Return the answers with their labels.

    A plain yes is only offered where nothing is retried by an SDK, or while it is the stored answer.
    """
    assert control.parent is not None
    contract = control.parent.stored
    header = contract.idempotency_header or USUAL_HEADER
    is_call = contract.traits.is_call
    answers = [NO]
    if is_call or (
        contract.protocol not in (None, "other")
        and control.parent["idempotency_header"].spec.applies_to(contract.protocol)
    ):
        answers.append(WITH_HEADER + header)
    if not contract.is_graphql:  # only a key makes a mutation safe
        answers.append(BY_NATURE if is_call else "yes")
    return [(answer, capfirst(answer)) for answer in dict.fromkeys([*answers, read_answer(contract)]) if answer]


def is_reasoned_yes(node: Node, text: str) -> bool:
    return node.pattern == SAFE_TO_REPEAT and parse_answer(text) not in (None, NO)


def is_asked(contract: Node) -> bool:
    """Whether the contract has retries, and its author has yet to say whether a call may be repeated."""
    stored = contract.stored
    is_answered = contract["idempotent"].is_stated or stored.idempotency_header or stored.is_graphql
    return has_retries(stored) and not is_answered


def spread_answer(contract: Node) -> list[str]:
    """Set all values of a newly chosen answer. Return a remark if operations lose their own permission."""
    before = contract.stored
    answer = _find_new_answer(contract)
    if answer is None:
        return []
    answered = give_answer(before.model_copy(update={name: contract[name].stored for name in _FIELDS[1:]}), answer)
    for name in _FIELDS:
        if contract[name].stored != getattr(answered, name):
            contract[name].stored, contract[name].typed = getattr(answered, name), None
        if contract[name].stored is not None:
            contract[name].set_answer(None)
    if answered.policy == before.policy:
        return []
    rows = contract["policy"]["operations"]
    remaining = {row.operation: row for row in answered.policy.operations}
    rows.set_rows([row for row in rows if row.stored.operation in remaining])
    for row in rows:
        row["idempotent"].stored = remaining[row.stored.operation].idempotent
    return ["No operation is marked as idempotent any more. You can undo this."]


def _find_new_answer(contract: Node) -> str | None:
    """Return the answer that was just given, "" if it was withdrawn, or None if it is unchanged.

    Typing a header is an answer too, and deleting it withdraws that answer.
    """
    before, control, header = contract.stored, contract["idempotent"], contract["idempotency_header"].stored
    chosen = parse_answer(control.typed or "")
    if chosen and (chosen != read_answer(before) or control.stored is not before.idempotent):
        is_named_beside = chosen.startswith(WITH_HEADER) and header
        return f"{WITH_HEADER}{header}" if is_named_beside and header != before.idempotency_header else chosen
    if before.ignores_paths_and_keys and control.typed is not None and not chosen and control.stored is not False:
        return "yes" if control.stored else ""
    if not control.stored and control.stored is not before.idempotent:
        return NO if control.stored is False else ""
    if header and not before.idempotency_header:
        return f"{WITH_HEADER}{header}"
    if before.idempotency_header and not header and control.stored:
        return ""
    return None


def follow_answer(settings: Node) -> None:
    """An operation that must never be repeated has no retries."""
    is_forbidden_now = settings["idempotent"].stored is False and settings.stored.idempotent is not False
    if is_forbidden_now and not settings["retry"]["max_retries"].is_stated:
        settings["retry"]["max_retries"].stored = 0
