"""How much of what runs is signed, of any integrations and for what each team provides."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from django.db.models import Count, F, Q, Value

from registry.models import IndexedParty, Integration, Team
from registry.models.authoring.integration_filters import has_no_providing_team
from registry.models.authoring.stages import RUNNING_STAGES, Stage, select_stage
from registry.models.live_periods import is_live


@dataclass(frozen=True, slots=True)
class Segment:
    """A part of a bar. Its start and width are in thousandths of the longest bar."""

    stage: Stage
    count: int
    start: int
    width: int


@dataclass(frozen=True, slots=True)
class Progress:
    """How far some integrations are. `teamless_count` is the number of those whose provider has no team."""

    running_count: int
    signed_count: int
    planned_count: int
    teamless_count: int
    bar: list[Segment]


def measure(integrations: Any, *, counts_teamless: bool = False) -> Progress:
    stages = integrations.annotate(own_stage=select_stage()).order_by().values_list("own_stage")
    teamless_count = Count("pk", filter=has_no_providing_team()) if counts_teamless else Value(0)
    rows = list(stages.annotate(Count("pk"), teamless_count=teamless_count))
    totals: Counter[str] = Counter({stage: count for stage, count, _ in rows})
    return Progress(
        running_count=_count_running(totals),
        signed_count=totals[Stage.CONNECTED] + totals[Stage.SIGNED],
        planned_count=totals[Stage.PLANNED],
        teamless_count=sum(count for *_, count in rows),
        bar=_build_bar(totals, _count_running(totals)),
    )


def build_context(teams: Sequence[Team]) -> dict[str, Any]:
    counts_by_team = _count_provided([team.slug for team in teams])
    longest = max(map(_count_running, counts_by_team.values()), default=0)
    return {
        "progress": measure(Integration.objects.all(), counts_teamless=True),
        "counts_of": counts_by_team,
        "bar_of": {slug: _build_bar(counts, longest) for slug, counts in counts_by_team.items()},
    }


def _count_provided(slugs: list[str]) -> dict[str, Counter[str]]:
    is_standing = Q(revision=F("revision__integration__current")) | Q(is_live())
    providers = IndexedParty.objects.filter(is_standing, role="provider", team_slug__in=slugs)
    rows = (
        providers.annotate(stage=select_stage("revision__integration__")).order_by().values_list("team_slug", "stage")
    )
    counts_by_team: dict[str, Counter[str]] = {slug: Counter() for slug in slugs}
    for slug, stage, count in rows.annotate(Count("revision__integration", distinct=True)):
        counts_by_team[slug][stage] = count
    return counts_by_team


def _count_running(counts: Counter[str]) -> int:
    return sum(counts[stage] for stage in RUNNING_STAGES)


def _build_bar(counts: Counter[str], longest: int) -> list[Segment]:
    segments = []
    earlier_count = 0
    for stage in RUNNING_STAGES:
        if counts[stage]:
            start = 1_000 * earlier_count // longest
            earlier_count += counts[stage]
            segments.append(Segment(stage, counts[stage], start, 1_000 * earlier_count // longest - start))
    return segments
