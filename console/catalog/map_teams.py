"""What the map shows if the systems are too many to draw: one team's neighbours, and a tile for each team."""

from collections import Counter, defaultdict
from dataclasses import replace
from typing import Any

from django.db.models import Exists, OuterRef, Q

from console.catalog import map_views, neighborhoods
from console.catalog.states import State
from registry.catalog.map_rows import MapFilters
from registry.models import IndexedParty, Membership, Person, System, Team
from registry.monitoring.outages import Caller
from registry.support.shortening import shorten

MAX_TEAMS = 48


def build_context(filters: MapFilters, failing: list[Caller], by: Person) -> dict[str, Any]:
    """Return the tiles, and the neighbourhood of the filter's team or the reader's own.

    Teams with failing systems come first, then the reader's own, and then those on which most depend.
    """
    systems = System.objects.all()
    if filters != MapFilters():
        parties = IndexedParty.objects.filter(revision__in=filters.select_versions().values("pk"))
        systems = systems.filter(slug__in=parties.values("system_slug"))
    teams = Team.objects.filter(Exists(systems.filter(team=OuterRef("pk")))).annotate(
        is_failing=Q(pk__in=[caller.failing_system.team_id or 0 for caller in failing]),
        is_own=Exists(Membership.objects.filter(team=OuterRef("pk"), person=by)),
    )
    tile_teams = shorten(teams.order_by("-is_failing", "-is_own", "name"), MAX_TEAMS, "teams")
    states = {}
    # `failing` has the worst first, so a system's worst state is written last.
    for caller in reversed(failing):
        text = caller.reading.label if caller.reading.lacks_credentials else "Calls fail"
        states[caller.failing_system.slug] = State("bad" if caller.reading.is_broken else "warn", text)
    members = defaultdict(list)
    for team_id, slug, name in systems.filter(team__in=tile_teams).order_by("name").values_list("team", "slug", "name"):
        members[team_id].append((slug, name, states.get(slug)))
    uses, _, are_all_counted = map_views.count_team_uses(filters)
    dependent_counts = Counter(used_team for user_team, used_team, _ in uses if user_team)
    tiles = [(team, dependent_counts[team.slug], members[team.pk]) for team in tile_teams]
    tiles.sort(key=lambda tile: (not tile[0].is_failing, not tile[0].is_own, -tile[1]))
    context: dict[str, Any] = {"tiles": tiles, "are_all_counted": are_all_counted}
    if filters.team:
        middle = Team.objects.filter(slug=filters.team).first()
    else:
        middle = next((team for team in tile_teams if team.is_own), None)
    if middle:
        slugs = set(middle.systems.values_list("slug", flat=True))
        around = neighborhoods.load_for_team(middle.slug, slugs, replace(filters, team=""))
        context |= {"around": around, "title": middle.name}
    return context
