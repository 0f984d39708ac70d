"""Finds what the notes of a record say about a contract's live settings. An import keeps unread text there (ADR 55)."""

import functools
import itertools
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from .record import DesignRecord
from .record.contracts import Contract
from .record.notes import Note
from .record.policy import Policy

IMPORTED_HISTORY = "Original document: Document History"
"""The note with an imported change history. Its values are outdated."""
MAX_STATEMENTS = 20
MAX_PER_CONTRACT = 100
MAIN_FIELDS = {"retry": "max_retries", "circuit_breaker": "failure_percent", "timeouts": "read_ms"}
"""For each part of a policy, the field that shows whether the part is stated at all."""
SUBJECTS = {
    "timeouts": re.compile(r"time[ds]?[ -]?out|deadline"),
    "circuit_breaker": re.compile(r"breaker|half-open"),
    "retry": re.compile(r"\bre-?(?:try|trie[sd]|sen[dt]|peat)|attempt|back-? ?off|\btwice|most once"),
}
"""The words that show that a sentence is about a part of the policy. `_ALLUSIONS` only suggest it."""
_ALLUSIONS = {
    "timeouts": re.compile(r"\bwaits? (?:up to|at most|for \d)|\bgives? up"),
    "retry": re.compile(r"\b(?:only|never|not) (?:on|for|after) (?:status |http )?[45](?:\d\d|xx)\b|redeliver"),
    "rate_limit": re.compile(r"rate[ -]?limit|quota|(?:requests|calls) per "),
}
_HEADING = re.compile(r"(#{1,6}) (.*)")
_NO_STATEMENT = re.compile(r"(?ms)^```(?:mermaid|\s*(?:flowchart|sequenceDiagram)).*?(?:^```|\Z)|^```[^\n]*")
_TABLE_HEADER = re.compile(r"(?mi)^\|[^|\n]*\| *values? *\|.*")
_NUMBER = re.compile(r"(?<![\w.-])([0-9]{1,9}(?:\.[0-9]{1,3})?) ?(ms|milli|s\b|sec|min|m\b)?")
_MILLISECONDS = {"ms": 1, "milli": 1, "s": 1_000, "sec": 1_000, "min": 60_000, "m": 60_000}
_REFUSAL = re.compile(r"(?i)\b(?:no|not|none|never|disabled|forbidden|without|n/a|once)\b|n['’]t\b")
_LIST_NUMBER = re.compile(r"^\d+[.)] |^[\d.]+ (?=[A-Z])")


class Statement(NamedTuple):
    subject: str
    """The part of a policy that it mentions, or "" for none."""
    text: str
    source: str
    """Where it stands, as the start of a sentence."""
    mentions: frozenset[str]
    """All parts of a policy that it may be about."""

    @property
    def states_value(self) -> bool:
        """Whether it is about a setting, and gives a number or rules something out."""
        has_number = _NUMBER.search(_LIST_NUMBER.sub("", self.text))
        return bool((self.mentions and has_number) or (find_subject(self.text) and _REFUSAL.search(self.text)))


class Doubt(NamedTuple):
    """What the text says about one part of a policy, and the fields don't."""

    subject: str
    is_blank: bool
    """Whether the part isn't stated. Otherwise it may differ from the text."""
    statements: list[Statement]


def list_doubts(record: DesignRecord, contracts: Sequence[Contract]) -> Iterator[list[Doubt]]:
    """Yield the doubts of each contract. The hints quote them, and an import counts those that state a value."""
    statements: dict[str | None, list[Statement]] = {}
    for name, notes in group_notes(record).items():
        for note in notes:
            statements.setdefault(name, []).extend(list_statements(note))
    general = [statement for statement in statements.pop(None, []) if statement.mentions]
    for statement in list_overview_statements(record):
        if not any(statement.text in other.text for other in general[:MAX_PER_CONTRACT]):
            general.append(statement)
    for contract in contracts:
        relevant = [*statements.get(contract.name, []), *general][:MAX_PER_CONTRACT]
        yield list(_check_policy(contract.policy, relevant))


def _check_policy(policy: Policy, statements: Sequence[Statement]) -> Iterator[Doubt]:
    for subject in SUBJECTS:
        is_blank = getattr(getattr(policy, subject), MAIN_FIELDS[subject]) is None
        if is_blank:
            about = [statement for statement in statements if subject in statement.mentions]
            if subject == "retry":
                about += [statement for statement in statements if not statement.mentions]
        else:
            about = [statement for statement in statements if statement.subject == subject]
            about = [statement for statement in about if _differs(statement, policy)]
        if about:
            yield Doubt(subject, is_blank, about)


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


def group_notes(record: DesignRecord) -> dict[str | None, list[Note]]:
    """Return the notes by the contract that their title names. Those under None may be about any."""
    names = {to_letters(contract.name): contract.name for contract in record.contracts if contract.name}
    groups: dict[str | None, list[Note]] = {}
    for note in record.notes:
        if note.about:
            # Its author has put it beside its block, so it is no unread text.
            continue
        if note.title == IMPORTED_HISTORY:
            continue
        before, _, after = (note.title or "").partition(": ")
        name = names.get(to_letters(before)) or names.get(to_letters(after))
        groups.setdefault(name if note.section == "contracts" else None, []).append(note)
    return groups


def find_subject(text: str) -> str:
    lowered = text.lower()
    for subject, pattern in SUBJECTS.items():
        if pattern.search(lowered):
            return subject
    return ""


def list_mentions(text: str) -> frozenset[str]:
    lowered = text.lower()
    return frozenset(part for part, pattern in (*SUBJECTS.items(), *_ALLUSIONS.items()) if pattern.search(lowered))


def list_overview_statements(record: DesignRecord) -> Iterator[Statement]:
    """Yield the sentences of the purpose and the impact that mention a setting.

    They have no subject, because their numbers are seldom settings.
    """
    for source, text in (("The purpose", record.overview.purpose), ("The impact", record.overview.impact_if_down)):
        for sentence in _split_sentences(text or ""):
            if mentions := list_mentions(sentence):
                yield Statement("", sentence[:300], source, mentions)


@functools.lru_cache(maxsize=256)
def list_statements(note: Note) -> tuple[Statement, ...]:
    """Return the first sentence of a note, and those about a setting. Every save asks for them."""
    return tuple(itertools.islice(_iter_statements(note), MAX_STATEMENTS))


def _iter_statements(note: Note) -> Iterator[Statement]:
    title = note.title or "Note"
    text = _TABLE_HEADER.sub("", _NO_STATEMENT.sub("", note.text or title))
    headings = {0: title}
    section_subject = title_subject = find_subject(title.rpartition(": ")[2])
    is_first = True
    for line in text.split("\n"):
        if heading := _HEADING.match(line):
            headings = {level: name for level, name in headings.items() if level < len(heading[1])}
            headings[len(heading[1])] = _remove_markup(heading[2][:100])
            section_subject = find_subject(heading[2]) or title_subject
            if not re.search(r"(?i):|\b(?:no|not|never)\b", line):
                continue
        for sentence in _split_sentences(line):
            subject = find_subject(sentence) or title_subject
            mentions = list_mentions(sentence) | ({subject or section_subject} - {""})
            if mentions or is_first:
                yield Statement(subject, sentence[:300], f"The note “{' › '.join(headings.values())}”", mentions)
            is_first = False


def _split_sentences(text: str) -> Iterator[str]:
    return map(_remove_markup, filter(to_letters, re.split(r"\n|(?<=[a-z]{4}[.!?]) ", text)))


def _remove_markup(text: str) -> str:
    cells = (cell.strip(" -•#") for cell in re.sub(r"~~[^~|]*~~|[*`\\]", "", text).split("|"))
    filled_cells = list(filter(None, cells))
    if len(filled_cells) > 3:
        return " | ".join(filled_cells)
    return ": ".join(filled_cells)


def to_letters(text: str) -> str:
    return re.sub(r"[\W_]", "", text[:300]).lower()
