"""The messages that match the filters of a queue's page. Each statement reads a bounded number of them."""

from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from django.db.models import QuerySet

from console.dead_letters import search_notes, statuses
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.queue_cards import COLUMNS, ERROR_COLUMNS
from registry.dead_letters.content import shared_values
from registry.dead_letters.redrives.selector import MAX_COUNTED, MAX_MS, limit_duration
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, LetterSearch, Page, Person, paginate
from registry.models.dead_letters.letters import DeadLetterQuerySet
from registry.support.errors import Invalid

PAGE_SIZE = 50
TOO_SLOW = Problem("search", "takes too long", "Choose an age or a state.")
SAMPLE_COLUMNS = ("size", "died_at", "harvested_at", "group", "is_origin_guessed", *COLUMNS, *ERROR_COLUMNS)


class Match(NamedTuple):
    pk: int
    group_id: int
    state: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Matches:
    """A page of matching messages with what wasn't searched, or the reasons why a filter is invalid."""

    page: Page[DeadLetter]
    counted: list[Match] = field(default_factory=list)
    """The newest matches of each state, up to a limit."""
    is_count_cut: bool = False
    search: LetterSearch | None = None
    notes: search_notes.SearchNotes | None = None
    unindexed_count: int = 0
    """The number of messages that a filter by searchable fields can't find, because their fields aren't read."""
    problems: list[Problem] = field(default_factory=list)

    @property
    def count(self) -> int:
        return len(self.counted)

    @property
    def sendable_count(self) -> int:
        """A redrive leaves out the others, such as those whose last result is unknown."""
        return sum(match.state == DeadLetter.State.OPEN for match in self.counted)

    @property
    def is_complete(self) -> bool:
        return not self.problems and (self.search is None or self.search.state == LetterSearch.State.DONE)


def load(source: DeadLetterSource, filters: LetterFilters, by: Person, cursor: str | None) -> Matches:
    """Without a `cursor`, the matches are only counted."""
    try:
        selector = filters.build_selector(source, by)
        search = selector.find_search(source)
        parts = _select_parts(selector.select_so_far(source, search), filters)
        max_count = len(search.matches) if search else MAX_COUNTED
        with limit_duration(MAX_MS, TOO_SLOW):
            columns = [part.values_list("pk", "group", "state")[: max_count + 1] for part in parts]
            counted = list(map(Match._make, _unite(columns)[: max_count + 1]))
            matches = Matches(
                page=Page([]), counted=counted[:max_count], is_count_cut=len(counted) > max_count, search=search
            )
            if cursor is None:
                return matches
            return replace(
                matches,
                page=_load_page(parts, cursor),
                notes=search_notes.build(source, selector, search, statuses.build_condition(filters.state)),
                unindexed_count=selector.count_unindexed(source),
            )
    except Invalid as error:
        if any(problem.path == "cursor" for problem in error.problems):
            raise
        return Matches(page=Page([]), problems=error.problems)


def load_sample(matches: list[Match]) -> list[DeadLetter]:
    keys = [match.pk for match in matches[: shared_values.SAMPLE_SIZE]]
    return list(DeadLetter.objects.filter(pk__in=keys).only(*SAMPLE_COLUMNS))


def _select_parts(letters: DeadLetterQuerySet, filters: LetterFilters) -> list[DeadLetterQuerySet]:
    """Return one query for each part of the chosen status, so that an index has each in order."""
    newest_first = letters.order_by("-died_at", "-pk")
    return [newest_first.filter(condition) for condition in statuses.list_conditions(filters.state)]


def _unite(parts: list[QuerySet[Any, Any]]) -> QuerySet[Any, Any]:
    first, *others = parts
    return first.union(*others, all=True).order_by() if others else first


def _load_page(parts: list[DeadLetterQuerySet], cursor: str) -> Page[DeadLetter]:
    """Merge the next rows of each state, because no index has several states in order."""
    keys = []
    for part in parts:
        candidates = paginate(part.only("died_at"), order="-died_at", cursor=cursor, size=PAGE_SIZE + 1)
        keys += [letter.pk for letter in candidates.rows]
    letters = DeadLetter.objects.filter(pk__in=keys).select_related("assignee", "group")
    return paginate(letters, order="-died_at", cursor=cursor, size=PAGE_SIZE)
