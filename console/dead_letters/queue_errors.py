"""The errors of the matching messages, each with an example and its trend. Nothing is decrypted for them."""

from collections.abc import Iterable
from dataclasses import dataclass

from django.utils.safestring import SafeString

from console.charts import small_charts
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import find_clauses
from console.dead_letters.queue_cards import Bar
from registry.dead_letters import trends
from registry.dead_letters.redrives.route import Clause, load_route
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource
from registry.support.shortening import shorten

MAX_ERRORS = 8


@dataclass(frozen=True, slots=True, kw_only=True)
class ErrorBar(Bar):
    group: DeadLetterGroup
    example: str
    trend: SafeString
    is_time_known: bool
    clause: Clause | None
    has_namesake: bool


def group_by_cause(letters: Iterable[DeadLetter], limit: int) -> dict[int, list[DeadLetter]]:
    """Return the messages of the most frequent causes, by the cause's key."""
    letters_by_cause: dict[int, list[DeadLetter]] = {}
    for letter in letters:
        letters_by_cause.setdefault(letter.group_id, []).append(letter)
    keys = sorted(letters_by_cause, key=lambda key: -len(letters_by_cause[key]))
    return {key: letters_by_cause[key] for key in shorten(keys, limit, "errors")}


def build_bars(source: DeadLetterSource, sample: list[DeadLetter], filters: LetterFilters) -> list[ErrorBar]:
    members = group_by_cause(sample, MAX_ERRORS)
    keys = list(members)
    groups, group_trends = DeadLetterGroup.objects.in_bulk(keys), trends.load_group_trends(keys)
    titles = [group.title for group in groups.values()]
    clauses = find_clauses(load_route(source), [members[key][0].pk for key in keys])
    bars = []
    for key in keys:
        group, newest = groups[key], members[key][0]
        example = _choose_example(newest, group)
        bars.append(
            ErrorBar(
                label=group.title,
                example=example if example != group.title else "",
                count=len(members[key]),
                total=len(sample),
                query=filters.change(group=str(key)).query,
                group=group,
                trend=small_charts.draw_trend(group_trends[key]),
                is_time_known=newest.is_failure_time_known,
                clause=clauses.get(newest.pk),
                has_namesake=titles.count(group.title) > 1,
            )
        )
    return bars


def _choose_example(letter: DeadLetter, group: DeadLetterGroup) -> str:
    """Return the text that shows the cause best.

    If a library wrapped the exception, only the group has the text of the root cause.
    """
    if group.root_class not in ("", letter.error_class):
        return group.example or letter.message
    return letter.message or group.example
