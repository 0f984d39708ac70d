"""Gives the rights of parties to another team. The signed records stay as they are."""

from functools import partial

from django.db import transaction
from django.db.models import F, QuerySet
from django.db.models.functions import Coalesce

from registry.audit import events
from registry.models import Handover, IndexedParty, Integration, Person, Team
from registry.search import search_entries


def hand_over(parties: QuerySet[IndexedParty], team: Team, *, by: Person) -> None:
    """Give the parties' rights to the team. The caller has locked their integrations.

    A party's `team_slug` is the team with the rights. After a handover, `named_team_slug` is the one in the record.
    """
    rows = IndexedParty.objects.filter(pk__in=list(parties.exclude(team_slug=team.slug).values_list("pk", flat=True)))
    team_in_record = Coalesce("named_team_slug", "team_slug")
    handovers = {}
    old_teams: dict[int, dict[str, str]] = {}
    for key, system, named, old_team in rows.order_by("revision_id").values_list(
        "revision__integration", "system_slug", team_in_record, "team_slug"
    ):
        handovers[key, system, named] = Handover(
            integration_id=key, system_slug=system, named_team_slug=named, team_slug=team.slug
        )
        old_teams.setdefault(key, {})[system] = old_team
    Handover.objects.bulk_create(
        handovers.values(),
        update_conflicts=True,
        unique_fields=("integration", "system_slug", "named_team_slug"),
        update_fields=("team_slug",),
    )
    rows.update(named_team_slug=team_in_record, team_slug=team.slug)
    changes = []
    for integration in Integration.objects.filter(pk__in=old_teams).only("slug"):
        transaction.on_commit(partial(search_entries.renew, integration.pk))
        before = old_teams[integration.pk]
        changes.append((integration, {"before": before, "after": dict.fromkeys(before, team.slug)}))
    events.record_many("integration.handed_over", changes, by=by)


def select_differing_parties() -> QuerySet[IndexedParty]:
    """Select the live and planned parties whose rights are with another team than the catalog has for their system."""
    parties = IndexedParty.objects.not_retired().filter(system__team__isnull=False)
    return parties.exclude(team_slug=F("system__team__slug")).exclude(team_slug="")
