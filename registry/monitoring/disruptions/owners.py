"""Who hears of a disruption: the members of the owning teams, and the integration's owner."""

from collections import defaultdict
from collections.abc import Sequence

from django.db.models import Q

from registry.access import scoping
from registry.models import Integration, Membership, Person
from registry.models.monitoring.owners import load_owners
from registry.monitoring.disruptions.symptoms import Symptom


def list_owners(symptoms: Sequence[Symptom]) -> list[set[Person]]:
    """Return the owners of each symptom who may see it. If there are none, the creator of its record stands in."""
    integration_ids = {symptom.integration.pk for symptom in symptoms if symptom.integration}
    integrations = Integration.objects.filter(pk__in=integration_ids)
    teams_of_symptoms = _list_teams(symptoms, integration_ids)
    memberships = Membership.objects.filter(team__slug__in=set().union(*teams_of_symptoms))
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
    for symptom, teams in zip(symptoms, teams_of_symptoms, strict=True):
        owner_ids = set().union(*(member_ids[team] for team in teams))
        if symptom.integration:
            record = records[symptom.integration.pk]
            reader_ids = people.keys() - excluded_ids[record.pk]
            owner_ids = reader_ids & {*owner_ids, record.owner_id} or reader_ids & {record.created_by_id}
        owners.append({people[key] for key in owner_ids if key in people})
    return owners


def _list_teams(symptoms: Sequence[Symptom], integration_ids: set[int]) -> list[set[str]]:
    parties_by_place = load_owners(integration_ids)
    teams_of_symptoms = []
    for symptom in symptoms:
        parties = parties_by_place[symptom.integration.pk, symptom.environment.pk] if symptom.integration else []
        parties = [party for party in parties if party.system_slug in symptom.system_slugs] or parties
        teams_of_symptoms.append({symptom.team_slug, *(party.team_slug for party in parties)} - {""})
    return teams_of_symptoms
