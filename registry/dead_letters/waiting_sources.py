"""Finds the sources with the messages that have waited longest for a decision."""

from typing import Any

from django.db.models import Exists, F, OuterRef, Subquery

from registry.models import DeadLetter, DeadLetterSource, Membership, Person, count_capped
from registry.models.dead_letters.letters import select_duplicates, select_open_since, select_undecided
from registry.models.monitoring.owners import OWNERS
from registry.models.sql import build_condition
from registry.support.shortening import shorten

MAX_SOURCES = 200
MAX_COUNT = 1_000
_IS_OWNER = f"""EXISTS (
    SELECT FROM {OWNERS} WHERE (integration_id, environment_id) = ({{}}, {{}}) AND team_slug IN {{}})"""


def select_longest_waiting(by: Person) -> Any:
    """Return sources with the number of `opened` messages and the time `since` the oldest waits, the user's own teams
    (`is_mine`) first.

    Candidates come from the last stored counts. Their current numbers are read from the first entries of an index, so
    the cost doesn't depend on the number of sources and messages.
    """
    oldest_first = DeadLetterSource.objects.filter(open_since__isnull=False).order_by("open_since", "pk")
    # Evaluated separately: in a join, PostgreSQL might read all sources before it applies the limit.
    keys = shorten(oldest_first.values_list("pk", flat=True), MAX_SOURCES, "sources of dead letters")
    teams = Membership.objects.filter(person=by).values("team__slug")
    is_of_team = Exists(teams.filter(team=OuterRef("team")))
    is_owner = build_condition(_IS_OWNER, "integration", "broker__environment", Subquery(teams))
    candidates = DeadLetterSource.objects.select_related("integration", "team", "broker__environment").filter(
        pk__in=keys
    )
    sources: Any = candidates.annotate(since=select_open_since(), is_mine=is_owner | is_of_team)
    sources = sources.filter(since__isnull=False)
    sources = sources.annotate(opened=count_capped(select_undecided("source"), up_to=MAX_COUNT))
    sources = sources.annotate(duplicates=count_capped(select_duplicates(), up_to=MAX_COUNT))
    oldest = DeadLetter.objects.filter(source=OuterRef("pk"), died_at=OuterRef("since"))
    sources = sources.annotate(is_since_collection=Exists(oldest.filter(harvested_at=F("died_at"))))
    sources = sources.only(
        "place", "integration__name", "integration__slug", "team__name", "team__slug", "broker__environment__name"
    )
    return sources.order_by("-is_mine", "since", "pk")
