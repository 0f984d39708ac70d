"""Environments, teams and systems."""

from typing import Annotated, Any, Self

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import OuterRef, QuerySet
from pydantic import BeforeValidator, model_validator

from registry.access import permissions
from registry.catalog import entries, removal
from registry.configuration.base import Entry, Fields, Names, Reference, Resource, Saved, one_of
from registry.models import Environment, Membership, Person, System, Team
from registry.reorganising import systems
from registry.set_up import organisation

Usernames = Annotated[Names, Reference(Person, "person", "username")]


def _to_texts(values: Any) -> Any:
    """YAML and JSON have numbers without quotes."""
    if not isinstance(values, dict):
        return values
    return {slug: str(value) if type(value) in (int, float) else value for slug, value in values.items()}


class EnvironmentEntry(Entry):
    """An environment in which settings are served."""

    slug: str
    """The name used in design records."""
    name: str
    """The display name."""
    position: int = 0
    """Its place in the order from development to production."""
    is_production: bool = False
    """Whether it is a production environment."""
    purpose: str = ""
    """What the environment is for."""
    promoted_from: Annotated[str | None, Reference(Environment, "environment")] = None
    """The environment that must serve a version first. Without one, versions are released on approval."""
    second_person: Annotated[str, one_of(("", *Environment.SecondPerson.values))] = ""
    """When retrying or discarding dead letters takes a second person. Empty to keep the rule, or for the usual one."""
    second_person_above: int | None = None
    """The number of messages above which `many` and `by_design` ask. At first it is 100."""


class Environments(Resource[Environment]):
    name = "environments"
    noun = "environment"
    entry = EnvironmentEntry
    require_writer = staticmethod(permissions.require_catalog_editor)
    delete = staticmethod(removal.delete_environment)

    def select(self) -> QuerySet[Environment]:
        return Environment.objects.select_related("promoted_from")

    def list_differences(self, row: Environment, fields: Fields) -> list[str]:
        """An environment always has a rule for the second person, so an empty one can't replace it."""
        empty_names = {name for name in ("second_person", "second_person_above") if fields[name] in ("", None)}
        return [name for name in super().list_differences(row, fields) if name not in empty_names]

    def save(self, arguments: Fields, row: Environment | None, *, by: Person) -> Saved[Environment]:
        # An installation that gets its first environment from a file or the API never sees the set-up page.
        if organisation.needs_set_up():
            organisation.set_rules(**organisation.FIRST_RULES, by=by)
        return Saved(entries.save_environment(**arguments, by=by))


class TeamEntry(Entry):
    """A team that owns systems."""

    slug: str
    """The name used in design records."""
    name: str
    """The display name."""
    contact: str = ""
    """How to contact the team."""
    is_platform: bool = False
    """Whether its members sign for platform and infrastructure."""
    is_privacy: bool = False
    """Whether its members sign for privacy, where an approval rule asks for it."""
    is_security: bool = False
    """Whether its members sign for security, where an approval rule asks for it."""
    leads: Usernames = []
    """The usernames of those who sign for the team."""
    members: Usernames = []
    """The usernames of the other members."""

    @model_validator(mode="after")
    def _list_leads_once(self) -> Self:
        self.members = [username for username in self.members if username not in self.leads]
        return self


class Teams(Resource[Team]):
    name = "teams"
    noun = "team"
    entry = TeamEntry
    require_writer = staticmethod(permissions.require_catalog_editor)
    delete = staticmethod(removal.delete_team)

    def select(self) -> QuerySet[Team]:
        usernames = Membership.objects.filter(team=OuterRef("pk")).values("person__username")
        return Team.objects.annotate(
            leads=ArraySubquery(usernames.filter(is_lead=True)), members=ArraySubquery(usernames.filter(is_lead=False))
        )

    def save(self, arguments: Fields, row: Team | None, *, by: Person) -> Saved[Team]:
        return Saved(entries.save_team(**arguments, by=by))


class SystemEntry(Entry):
    """A system that calls or responds."""

    slug: str
    """The name used in design records."""
    name: str
    """The display name."""
    description: str = ""
    """What the system does."""
    team: Annotated[str | None, Reference(Team, "team")] = None
    """The slug of the team that owns it, or the relationship with its vendor."""
    is_external: bool = False
    """Whether another company runs it."""
    vendor: str = ""
    """The company that runs an external system."""
    contact: str = ""
    """How to contact the vendor."""
    status_page_url: str = ""
    """The vendor's status page."""
    custom_fields: Annotated[dict[str, str], BeforeValidator(_to_texts)] = {}
    """The values of the organisation's own fields, by their slugs."""


class Systems(Resource[System]):
    name = "systems"
    noun = "system"
    entry = SystemEntry
    delete = staticmethod(removal.delete_system)

    def require_writer(self, by: Person) -> None:
        if not permissions.may_manage_catalog(by):
            permissions.require_system_adder(by)

    def select(self) -> QuerySet[System]:
        return System.objects.select_related("team")

    def save(self, arguments: Fields, row: System | None, *, by: Person) -> Saved[System]:
        system, moved_rights = systems.save_system(**arguments, by=by)
        return Saved(system, note=moved_rights)
