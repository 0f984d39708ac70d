"""The answers to "Idempotent", each of which sets several values of a contract (ADR 59)."""

import re
from typing import Any

from ..record import DesignRecord, documents, pointers
from ..record.contracts import Contract
from ..record.policy import OperationPolicy
from ..record.repeats import is_safe_by_nature

NO, BY_NATURE, WITH_HEADER = "no", "yes, by its nature", "yes, with the header "
USUAL_HEADER = "Idempotency-Key"
_POINTER = re.compile(r"(contracts\[[^\]]+\])\.idempotent")


def parse_answer(text: str) -> str | None:
    """Return a typed answer in the spelling of the constants above, or None. `WITH_HEADER` has the name appended."""
    text = " ".join(text.split())
    if header := re.fullmatch(rf"{WITH_HEADER}([\w.-]{{1,100}})", text, re.IGNORECASE | re.ASCII):
        return WITH_HEADER + header[1]
    return text.lower() if text.lower() in (NO, BY_NATURE) else None


def read_answer(contract: Contract) -> str:
    """Return the answer that a contract's values amount to, or "".

    A plain "yes" comes from a file, the API or an earlier release. With it, the SDKs don't repeat a POST.
    """
    if contract.ignores_paths_and_keys:
        return NO
    if not contract.idempotent:
        return NO if contract.idempotent is False else ""
    if contract.idempotency_header:
        return WITH_HEADER + contract.idempotency_header
    return BY_NATURE if is_safe_by_nature(contract) else "yes"


def give_answer(contract: Contract, answer: str) -> Contract:
    """Return the contract with an answer, or with none for "".

    A no, or a yes that is withdrawn, also removes the operations' own permissions to be repeated.
    """
    changes: dict[str, Any] = {
        "retries_only_queries": contract.retries_only_queries if answer == NO else None,
        "idempotent": answer != NO if answer else None,
        "idempotent_by_nature": answer == BY_NATURE or None,
    }
    if answer.startswith(WITH_HEADER):
        changes["idempotency_header"] = answer.removeprefix(WITH_HEADER)
    else:
        changes |= {"idempotency_header": None, "idempotency_key_lifetime": None}
    if answer == NO or (not answer and contract.idempotent):
        rows = zip(contract.policy.operations, forbid_repeats(contract).policy.operations, strict=True)
        remaining = [row for old, row in rows if row == old or row != OperationPolicy(operation=row.operation)]
        changes["policy"] = contract.policy.model_copy(update={"operations": tuple(remaining)})
    return contract.model_copy(update=changes)


def forbid_repeats(contract: Contract) -> Contract:
    """Take back the permission of each operation."""
    rows = [
        row.model_copy(update={"idempotent": None}) if row.idempotent else row for row in contract.policy.operations
    ]
    policy = contract.policy.model_copy(update={"operations": tuple(rows)})
    return contract.model_copy(update={"policy": policy, "idempotent_by_nature": None})


def apply_suggestion(record: DesignRecord, pointer: str, suggested: Any) -> DesignRecord:
    """Replace one value of a record. For a contract's `idempotent`, that can be an answer. Raises InvalidRecord."""
    match = _POINTER.fullmatch(pointer)
    answer = NO if suggested is False else parse_answer(str(suggested))
    if match and (answer or suggested is None):
        contract = give_answer(pointers.resolve(record, match[1]), answer or "")
        return documents.replace_value(record, match[1], documents.dump(contract))
    return documents.replace_value(record, pointer, suggested)
