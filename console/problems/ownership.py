"""Which problems concern the reader's teams, or the team that the reader asks about."""

from dataclasses import dataclass

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import Model, OuterRef, Q

from registry.inbox.action_rows import ActionRow
from registry.models import IndexedParty, Observation, Person, System, Team
from registry.support.page_paths import find_integration_slug


@dataclass(frozen=True, slots=True)
class Ownership:
    teams: dict[str, str]
    integrations: dict[str, str]
    """`teams` and `integrations` map slugs to names."""
    system_slugs: set[str]
    consumed_slugs: set[str]
    """The integrations in which the teams are the consumer, who sets retries and timeouts."""

    def includes(self, row: ActionRow) -> bool:
        slug = row.integration_slug or find_integration_slug(row.url)
        return slug in self.integrations or row.team_slug in self.teams or bool(self.system_slugs & row.system_slugs)

    def build_condition(self, model: type[Model]) -> Q:
        """Select the teams' rows of a table. Calls without a design only have systems."""
        condition = Q(integration__slug__in=self.integrations)
        if model is Observation:
            condition |= Q(consumer__in=self.system_slugs) | Q(provider__in=self.system_slugs)
        return condition


def load(by: Person, team_slug: str) -> Ownership:
    own = Ownership({}, {}, set(), set())
    teams = Team.objects.filter(slug=team_slug) if team_slug else Team.objects.filter(memberships__person=by)
    systems = ArraySubquery(System.objects.filter(team=OuterRef("pk")).values("slug"))
    for slug, name, system_slugs in teams.values_list("slug", "name", systems):
        own.teams[slug] = name
        own.system_slugs.update(system_slugs)
    if not own.teams:
        return own
    parties = IndexedParty.objects.standing().filter(Q(team_slug__in=own.teams) | Q(system_slug__in=own.system_slugs))
    for slug, name, role in parties.values_list("revision__integration__slug", "revision__integration__name", "role"):
        own.integrations[slug] = name
        if role == "consumer":
            own.consumed_slugs.add(slug)
    return own
