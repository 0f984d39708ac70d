"""Arranges what a signer reads: each equal change once, with its consequences. Only the largest group is ticked.

First versions are listed one by one, and none is ticked.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from registry.change_sets.signing import WaitingRecord
from registry.design.change_sets.summaries import Line, Summary, find_largest_group
from registry.models import ChangeSetEntry

Sentences = list[tuple[str, list[str]]]
"""Sentences, each with the names of the records that it applies to. No names means all records."""


@dataclass(slots=True, kw_only=True)
class Group:
    """Records with the same old and new values."""

    summary: Summary
    lines: list[Line]
    is_largest: bool
    records: list[WaitingRecord] = field(default_factory=list)

    @property
    def cautions(self) -> Sentences:
        return self._collect(lambda record: [*record.summary.risks, *record.entry.preview.get("kept_values", ())])

    @property
    def effects(self) -> Sentences:
        return self._collect(lambda record: record.effects)

    @property
    def call_effects(self) -> Sentences:
        return self._collect(lambda record: record.entry.preview.get("call_effects", ()))

    @property
    def other_consequences(self) -> Sentences:
        return self._collect(lambda record: record.entry.preview.get("other_consequences", ()))

    @property
    def whole_lists(self) -> Sentences:
        return self._collect(_describe_whole_lists)

    def _collect(self, list_sentences: Callable[[WaitingRecord], Iterable[str]]) -> Sentences:
        names_by_sentence: dict[str, list[str]] = {}
        for record in self.records:
            for sentence in dict.fromkeys(list_sentences(record)):
                names_by_sentence.setdefault(sentence, []).append(record.entry.integration.name)
        for names in names_by_sentence.values():
            if len(names) == len(self.records):
                names.clear()
        return list(names_by_sentence.items())

    @property
    def new_warnings(self) -> list[tuple[tuple[str, str], int]]:
        return list(Counter(warning for record in self.records for warning in record.new_warnings).items())

    @property
    def old_warnings(self) -> list[tuple[tuple[str, str], int]]:
        return list(Counter(warning for record in self.records for warning in record.old_warnings).items())


class SigningList:
    """The records that wait for one signer. Those whose files change are `separate` from the list."""

    def __init__(self, waiting: Sequence[WaitingRecord], entries: Sequence[ChangeSetEntry]) -> None:
        self.separate = [record for record in waiting if record.summary.has_files]
        self.records = [record for record in waiting if not record.summary.has_files]
        # Of the whole set, so that a record isn't ticked just because it is the only one left to sign.
        summaries = {entry.pk: Summary.from_json(entry.short_summary) for entry in entries if entry.review}
        largest = find_largest_group(summaries)
        self.is_tie = not largest
        self.first_versions = [record for record in self.records if record.summary.is_first_version]
        self.common_first_effects = _list_common([record.effects for record in self.first_versions])
        changes = [record for record in self.records if not record.summary.is_first_version]
        self.groups = _group(changes, largest)
        self.unticked_count = sum(record.entry.pk not in largest for record in changes)
        self.common_lines = _take_common(self.groups)
        self.capacities = list(dict.fromkeys(record.capacity for record in self.records))
        self.meanings = list(dict.fromkeys(meaning for record in self.records for meaning in record.meanings))
        # The records of which this is the last missing signature.
        last_ones = [record for record in self.records if record.is_last]
        self.last_count = len(last_ones)
        self.released_in = list(dict.fromkeys(name for record in last_ones for name in record.released_in))


def _describe_whole_lists(record: WaitingRecord) -> list[str]:
    """Return the changes of lists in full, because a record's short summary leaves out the items that stay."""
    short_lines = set(record.summary.lines)
    return [str(line) for line in Summary.from_json(record.entry.summary).lines if line not in short_lines]


def _group(records: Sequence[WaitingRecord], largest: set[int]) -> list[Group]:
    groups: dict[object, Group] = {}
    for record in records:
        summary = record.summary
        group = Group(summary=summary, lines=list(summary.lines), is_largest=record.entry.pk in largest)
        groups.setdefault(summary.change, group).records.append(record)
    return sorted(groups.values(), key=lambda group: (not group.is_largest, -len(group.records)))


def _list_common[Text: (Line, str)](line_lists: Sequence[Sequence[Text]]) -> list[Text]:
    if len(line_lists) < 2:
        return []
    shared = set.intersection(*map(set, line_lists))
    return [line for line in line_lists[0] if line in shared]


def _take_common(groups: list[Group]) -> list[Line]:
    """Remove the lines that all groups share, and return them. A single group keeps its lines."""
    common_lines = _list_common([group.lines for group in groups])
    shared = set(common_lines)
    for group in groups:
        group.lines = [line for line in group.lines if line not in shared]
    return common_lines
