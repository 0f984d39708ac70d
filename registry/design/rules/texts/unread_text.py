"""Notes that speak of live settings, such as the text that an import couldn't read."""

import re
from collections.abc import Iterator, Sequence

from ...record import DesignRecord, pointers
from ...record.policy import Policy
from ...unread_text import SUBJECTS, Statement, group_notes, list_overview_statements, list_statements
from ..base import MergedResults, Scope, merged_rule

CODES = ("note-beside-blank", "note-contradicts")
MAIN_FIELDS = {"retry": "max_retries", "circuit_breaker": "failure_percent", "timeouts": "read_ms"}
"""For each part of a policy, the field that shows whether the part is stated at all."""
MAX_QUOTATIONS = 3
MAX_SOURCES = 4
MAX_STATEMENTS = 100
_NUMBER = re.compile(r"(?<![\w.-])([0-9]{1,9}(?:\.[0-9]{1,3})?) ?(ms|milli|s\b|sec|min|m\b)?")
_MILLISECONDS = {"ms": 1, "milli": 1, "s": 1_000, "sec": 1_000, "min": 60_000, "m": 60_000}
_REFUSAL = re.compile(r"(?i)\b(?:no|not|none|never|disabled|forbidden|without|n/a|once)\b|n['’]t\b")


@merged_rule("A note about a live setting", on=DesignRecord, hints=" ".join(CODES))
def check_notes_about_settings(scope: Scope[DesignRecord]) -> MergedResults:
    """Services follow the fields, and never the notes. An import keeps the text that it can't read as a note. Up to
    version 0.5.0, it then added default settings, which may contradict that text.

    Bad: the note says “Never send a refund twice”, and max retries is blank or 3. Good: max retries is 0.

    Enter the values that the note means. Then remove its text, unless it explains them.
    """
    statements: dict[str | None, list[Statement]] = {}
    for name, notes in group_notes(scope.part).items():
        for note in notes:
            statements.setdefault(name, []).extend(list_statements(note))
    general = [statement for statement in statements.pop(None, []) if statement.mentions]
    for statement in list_overview_statements(scope.part):
        if not any(statement.text in other.text for other in general[:MAX_STATEMENTS]):
            general.append(statement)
    contracts = scope.part.contracts
    for step, contract in zip(pointers.list_item_steps(contracts), contracts, strict=True):
        relevant = [*statements.get(contract.name, []), *general][:MAX_STATEMENTS]
        for code, path, message, fix in _check_policy(contract.policy, relevant):
            yield code, f"contracts{step}.policy.{path}", message, fix


def _check_policy(policy: Policy, statements: Sequence[Statement]) -> Iterator[tuple[str, str, str, str]]:
    for subject in SUBJECTS:
        path = f"{subject}.{MAIN_FIELDS[subject]}"
        about = [statement for statement in statements if statement.subject == subject]
        if getattr(getattr(policy, subject), MAIN_FIELDS[subject]) is None:
            about = [statement for statement in statements if subject in statement.mentions]
            if subject == "retry":
                about += [statement for statement in statements if not statement.mentions]
            if about:
                yield "note-beside-blank", path, _quote(about), "Enter these values in their fields."
        elif differing := [statement for statement in about if _differs(statement, policy)]:
            yield "note-contradicts", path, _quote(differing), "Check that the values agree with it."


def _quote(statements: Sequence[Statement]) -> str:
    texts_by_source: dict[str, list[str]] = {}
    for statement in statements:
        texts_by_source.setdefault(statement.source, []).append(f"“{statement.text}”")
    sentences = []
    quoted_count = 0
    for source, texts in list(texts_by_source.items())[:MAX_SOURCES]:
        sentences.append(f"{source} says: {' '.join(texts[:MAX_QUOTATIONS])}")
        quoted_count += len(texts[:MAX_QUOTATIONS])
    if quoted_count < len(statements):
        sentences.append("The text says more about this.")
    return " ".join(sentences)


def _differs(statement: Statement, policy: Policy) -> bool:
    """Whether a statement may contradict the policy: it has a negation, or a number that the policy doesn't have."""
    is_turned_off = statement.subject == "retry" and policy.retry.max_retries == 0
    if _REFUSAL.search(statement.text) and not is_turned_off:
        return True
    values = _list_numbers(statement, policy)
    for number, unit in _NUMBER.findall(re.sub(r"(?<=\d),(?=\d{3}\b)", "", statement.text)):
        if float(number) * _MILLISECONDS.get(unit, 1) not in values:
            return True
    return False


def _list_numbers(statement: Statement, policy: Policy) -> list[object]:
    """Return the values that a statement may repeat, with times in milliseconds."""
    retry = policy.retry
    numbers: list[object] = []
    for name, value in vars(getattr(policy, statement.subject)).items():
        if type(value) is int:
            numbers.append(value * 1_000 if name.endswith("_seconds") else value)
    if statement.subject == "timeouts":
        numbers.append(retry.attempt_timeout_ms)
    if statement.subject == "retry":
        numbers += [*retry.retry_on_statuses, *(retry.waits_ms() or ())]
    if "attempts" in statement.text.lower():
        numbers.append(retry.attempts)
    return numbers
