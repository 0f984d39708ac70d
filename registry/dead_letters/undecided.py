"""Finds the sources with the messages that have waited longest for a decision."""

from typing import Any

from django.db.models import Exists, OuterRef

from registry.models import DeadLetterSource, IndexedParty, Membership, Person, count_capped
from registry.models.letters import select_open_since, select_undecided

MAX_LOOKED_AT = 200
COUNTED_UP_TO = 1_000


def longest(by: Person, *, limit: int) -> list[Any]:
    """Return sources with the number of `opened` messages and the time `since` the oldest waits, the user's own teams
    (`is_mine`) first.

    Candidates come from the last stored counts. Their current numbers are read from the first entries of an index, so
    the cost doesn't depend on the number of sources and messages.
    """
    last = DeadLetterSource.objects.filter(open_since__isnull=False).order_by("open_since", "pk")
    # Evaluated separately: in a join, PostgreSQL might read all sources before it applies the limit.
    keys = list(last.values_list("pk", flat=True)[:MAX_LOOKED_AT])
    if not keys:
        return []
    teams = Membership.objects.filter(person=by).values("team__slug")
    parties = IndexedParty.objects.filter(revision=OuterRef("integration__in_force"), team_slug__in=teams)
    found = DeadLetterSource.objects.select_related("integration", "broker__environment").filter(pk__in=keys)
    burning: Any = found.annotate(since=select_open_since(), is_mine=Exists(parties)).filter(since__isnull=False)
    burning = burning.annotate(opened=count_capped(select_undecided("source"), up_to=COUNTED_UP_TO))
    burning = burning.defer("sealed_key", "integration__search_text")
    return list(burning.order_by("-is_mine", "since", "pk")[:limit])
