"""The causes of the matching messages, each with its trend. Nothing is decrypted for them."""

from collections import Counter
from dataclasses import dataclass

from django.utils.safestring import SafeString

from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import find_clauses
from console.dead_letters.queue_matches import Match
from console.monitoring.charts import small_charts
from registry.dead_letters import trends
from registry.dead_letters.redrives.route import Clause, load_route
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource
from registry.support.shortening import shorten

MAX_CAUSES = 10


@dataclass(frozen=True, slots=True, kw_only=True)
class Cause:
    group: DeadLetterGroup
    example: str
    count: int
    is_chosen: bool
    query: str
    """The page's filters with this cause, or without it if it is chosen."""
    trend: SafeString
    is_time_known: bool
    clause: Clause | None
    """The row of the design's error table that is about this error."""
    has_namesake: bool
    """Whether another listed cause has the same title."""


def build_causes(source: DeadLetterSource, matches: list[Match], filters: LetterFilters) -> list[Cause]:
    counts = Counter(match.group_id for match in matches)
    group_ids = shorten([group_id for group_id, _ in counts.most_common()], MAX_CAUSES, "causes")
    chosen_id = filters.group_id
    if chosen_id and chosen_id in counts and chosen_id not in group_ids:
        group_ids.append(chosen_id)
    newest_ids = {match.group_id: match.pk for match in reversed(matches)}
    letter_ids = [newest_ids[group_id] for group_id in group_ids]
    newest_letters = DeadLetter.objects.select_related("group").in_bulk(letter_ids)
    group_trends = trends.load_group_trends(group_ids)
    clauses = find_clauses(load_route(source), letter_ids)
    titles = Counter(letter.group.title for letter in newest_letters.values())
    causes = []
    for group_id in group_ids:
        newest = newest_letters.get(newest_ids[group_id])
        if newest is None:
            continue
        is_chosen = group_id == chosen_id
        causes.append(
            Cause(
                group=newest.group,
                example=_choose_example(newest),
                count=counts[group_id],
                is_chosen=is_chosen,
                query=filters.change(group="" if is_chosen else str(group_id)).query,
                trend=small_charts.draw_trend(group_trends[group_id]),
                is_time_known=newest.is_failure_time_known,
                clause=clauses.get(newest.pk),
                has_namesake=titles[newest.group.title] > 1,
            )
        )
    return causes


def _choose_example(letter: DeadLetter) -> str:
    """Return the text that shows the cause best, unless it is the cause's title.

    If a library wrapped the exception, only the group has the text of the root cause.
    """
    group = letter.group
    example = letter.message or group.example
    if group.root_class not in ("", letter.error_class):
        example = group.example or letter.message
    return "" if example == group.title else example
