"""Who hears of a disruption: the members of the owning teams, and the integration's owner."""

from collections import defaultdict
from collections.abc import Sequence

from django.db.models import Q

from registry.access import scoping
from registry.models import Integration, Membership, Person
from registry.models.monitoring.owners import load_owners
from registry.services.monitoring.disruptions.signs import Sign


def list_owners(signs: Sequence[Sign]) -> list[set[Person]]:
    """Return the owners of each sign who may see it. If there are none, the creator of its record stands in."""
    integration_ids = {sign.integration.pk for sign in signs if sign.integration}
    integrations = Integration.objects.filter(pk__in=integration_ids)
    teams_of_signs = _list_teams(signs, integration_ids)
    memberships = Membership.objects.filter(team__slug__in=set().union(*teams_of_signs))
    member_ids = defaultdict(set)
    for team_slug, person_id in memberships.values_list("team__slug", "person"):
        member_ids[team_slug].add(person_id)
    is_named = Q(pk__in=integrations.values("owner")) | Q(pk__in=integrations.values("created_by"))
    candidates = Person.objects.filter(is_named | Q(pk__in=memberships.values("person")))
    people = candidates.filter(is_active=True, is_machine=False).in_bulk()
    excluded_ids = defaultdict(set)
    for person in people.values():
        if person.is_restricted:
            hidden = integrations.exclude(pk__in=scoping.select_own_integrations(person))
            for integration_id in hidden.values_list("pk", flat=True):
                excluded_ids[integration_id].add(person.pk)
    records = integrations.only("owner", "created_by").in_bulk()
    owners = []
    for sign, teams in zip(signs, teams_of_signs, strict=True):
        owner_ids = set().union(*(member_ids[team] for team in teams))
        if sign.integration:
            record = records[sign.integration.pk]
            reader_ids = people.keys() - excluded_ids[record.pk]
            owner_ids = reader_ids & {*owner_ids, record.owner_id} or reader_ids & {record.created_by_id}
        owners.append({people[key] for key in owner_ids if key in people})
    return owners


def _list_teams(signs: Sequence[Sign], integration_ids: set[int]) -> list[set[str]]:
    parties_by_place = load_owners(integration_ids)
    teams_of_signs = []
    for sign in signs:
        parties = parties_by_place[sign.integration.pk, sign.environment.pk] if sign.integration else []
        parties = [party for party in parties if party.system_slug in sign.system_slugs] or parties
        teams_of_signs.append({sign.team_slug, *(party.team_slug for party in parties)} - {""})
    return teams_of_signs
