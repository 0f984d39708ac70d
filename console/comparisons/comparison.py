"""The comparison of two records for a page: the document with its changes, and their consequences."""

from collections import Counter, defaultdict
from collections.abc import Iterable
from functools import cached_property
from typing import Any, NamedTuple

from console.document.screen_view import ScreenView
from registry.authoring.verdicts import apply_own_rules
from registry.design.diff import Consequence, Verdict, assess, compare, judge_records
from registry.design.record import DesignRecord, labels
from registry.document.comparing.change_list import ListedChange, list_changes
from registry.document.pictures import message_picture, policy_picture
from registry.document.reading.assembling import draw_document
from registry.review.real_calls import withhold_praise

BySubject = list[tuple[str, list[Consequence]]]


class Section(NamedTuple):
    name: str
    title: str
    change_count: int


class Comparison:
    """The changes from `before` to `after`.

    A page that shows a `verdict` passes it. Otherwise the effects of changed schemas count as consequences.
    """

    def __init__(
        self, before: DesignRecord | None, after: DesignRecord, *, slug: str = "", verdict: Verdict | None = None
    ) -> None:
        self.changes = compare(before, after)
        self.verdict = verdict or apply_own_rules(judge_records(before, after, changes=self.changes))
        self.view = ScreenView(after, before, self.verdict, slug=slug)
        self._unlisted_effects = () if verdict else self.verdict.definition_effects

    @cached_property
    def document(self) -> dict[str, Any]:
        return draw_document(self.view)

    @property
    def total(self) -> int:
        return len(self.listed_changes or self.changes)

    @cached_property
    def listed_changes(self) -> list[ListedChange]:
        return list_changes(self.view)

    @property
    def sections(self) -> list[Section]:
        counts = Counter(change.section for change in self.changes)
        return [Section(name, labels.format_field(name), count) for name, count in counts.items()]

    @property
    def consequences(self) -> BySubject:
        before, after = self.view.before, self.view.record
        consequences = assess(before, after, self._unlisted_effects, slug=self.view.slug)
        return _group_by_subject(withhold_praise(consequences, before, after))

    @property
    def pictures(self) -> list[policy_picture.Picture]:
        records = self.view.before, self.view.record
        return [*policy_picture.draw_changes(*records), *message_picture.draw_changes(*records)]


def _group_by_subject(consequences: Iterable[Consequence]) -> BySubject:
    groups: defaultdict[str, list[Consequence]] = defaultdict(list)
    for consequence in consequences:
        groups[consequence.about].append(consequence)
    return list(groups.items())
