"""Creates and updates teams, systems and environments. They are identified by their slug, which can't be changed."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.core.exceptions import ValidationError
from django.core.validators import URLValidator
from django.db import models, transaction
from django.db.models import F, OuterRef, Subquery
from django.db.models.functions import JSONArray

from registry.access import permissions, scoping
from registry.audit import events, person_changes
from registry.catalog import taken_names
from registry.catalog.custom_fields import clean_system_values
from registry.design.record import DesignRecord
from registry.design.record.system_names import collect_spellings
from registry.design.rules import Catalog
from registry.models import (
    AttachedFile,
    CustomField,
    Environment,
    HouseRule,
    IndexedParty,
    Membership,
    Organisation,
    Person,
    ReleaseCounter,
    System,
    Team,
    locks,
    sql,
)
from registry.models.monitoring import measurements
from registry.notifications import review_notices
from registry.search import search_entries, system_index
from registry.signing import obstacles
from registry.support.errors import NotAllowed
from registry.support.validation import Validator
from registry.withholding import guards

SecondPerson = Environment.SecondPerson


@transaction.atomic
def save_team(
    *,
    slug: str,
    name: str,
    contact: str = "",
    is_platform: bool = False,
    is_privacy: bool = False,
    is_security: bool = False,
    leads: Iterable[Person] | None = None,
    members: Iterable[Person] | None = None,
    by: Person,
) -> Team:
    """Create or update a team. Leads and members replace the current ones; None keeps them."""
    permissions.require_catalog_editor(by)
    validator = Validator()
    fields = {
        "name": validator.clean_line("name", name),
        "contact": validator.clean_line("contact", contact, max_length=300, required=False),
        "is_platform": is_platform,
        "is_privacy": is_privacy,
        "is_security": is_security,
    }
    slug = validator.clean_slug("slug", slug)
    validator.raise_if_invalid()
    team, before, after = _save(Team, slug, fields)
    search_entries.save_catalog_row(search_entries.build_team_row(team))
    if leads is not None or members is not None:
        before["people"], after["people"] = _replace_people(team, leads, members, by=by)
    _record_change("team", slug, before, after, by=by)
    return team


@transaction.atomic
def save_system(
    *,
    slug: str,
    name: str,
    description: str = "",
    team: Team | None = None,
    is_external: bool = False,
    vendor: str = "",
    contact: str = "",
    status_page_url: str = "",
    custom_fields: Mapping[str, str] | None = None,
    by: Person,
) -> System:
    """Create or update a system. Records that mention it are linked to it. Architects can only create systems.

    The `team` of an external system is the one that owns the relationship. Without `custom_fields`, they stay.
    """
    if not permissions.may_manage_catalog(by):
        _require_new_system(slug, by=by)
    validator = Validator()
    fields: dict[str, Any] = {
        "name": validator.clean_line("name", name),
        "description": validator.clean_text("description", description, required=False),
        "team_id": team and team.pk,
        "is_external": is_external,
        "vendor": validator.clean_line("vendor", vendor, required=False),
        "contact": validator.clean_line("contact", contact, max_length=300, required=False),
        "status_page_url": _clean_status_page_url(validator, status_page_url),
    }
    slug = validator.clean_slug("slug", slug)
    if custom_fields is not None:
        fields["custom_fields"] = clean_system_values(validator, custom_fields, system_slug=slug)
    validator.raise_if_invalid()
    system, before, after = _save(System, slug, fields)
    if not before:
        IndexedParty.objects.filter(system_slug=slug).update(system=system)
    system_index.adopt_names(system)
    search_entries.save_catalog_row(search_entries.build_system_row(system))
    _record_change("system", slug, before, after, by=by)
    return system


@transaction.atomic
def adopt_team(system_slug: str, team: Team, *, by: Person) -> bool:
    """Give a system without a team the one that an administrator has named for it. Return whether it got the team.

    Anyone else's answer only stands in their record, where `propose_teams` finds it.
    """
    teamless = System.objects.filter(slug=system_slug, team=None, is_external=False)
    if not permissions.may_manage_catalog(by) or not teamless.update(team=team):
        return False
    system = System.objects.get(slug=system_slug)
    search_entries.save_catalog_row(search_entries.build_system_row(system))
    before = {"name": system.name, "team_id": None}
    _record_change("system", system_slug, before, before | {"team_id": team.pk}, by=by)
    return True


def propose_teams(system_slugs: Collection[str]) -> dict[str, str]:
    """Return by system the name of its team in the catalog, or else in the most recently changed record."""
    parties = IndexedParty.objects.filter(system_slug__in=system_slugs, revision=F("revision__integration__current"))
    parties = parties.annotate(team_name=Subquery(Team.objects.filter(slug=OuterRef("team_slug")).values("name")))
    parties = parties.filter(team_name__isnull=False).order_by("system_slug", "-revision__updated_at")
    teams_in_records = dict(parties.distinct("system_slug").values_list("system_slug", "team_name"))
    owned_systems = System.objects.filter(slug__in=system_slugs).exclude(team=None)
    return teams_in_records | dict(owned_systems.values_list("slug", "team__name"))


@transaction.atomic
def save_environment(
    *,
    slug: str,
    name: str,
    position: int = 0,
    is_production: bool = False,
    purpose: str = "",
    promoted_from: Environment | None = None,
    second_person: str = "",
    second_person_above: int | None = None,
    by: Person,
) -> Environment:
    """Create or update an environment. The release numbers of a new one start at 1.

    With `promoted_from`, settings are promoted from that environment. Without it, each approved version is released
    here at once. Without `second_person`, the environment keeps its rule, or gets the usual one.
    """
    permissions.require_catalog_editor(by)
    validator = Validator()
    fields = {
        "name": validator.clean_line("name", name),
        "position": position,
        "is_production": is_production,
        "purpose": validator.clean_line("purpose", purpose, max_length=300, required=False),
        "promoted_from_id": promoted_from and promoted_from.pk,
        "release_policy": str(
            Environment.ReleasePolicy.PROMOTE if promoted_from else Environment.ReleasePolicy.AT_ONCE
        ),
    }
    slug = validator.clean_slug("slug", slug)
    if promoted_from is not None and slug in _lock_promotion_chain(promoted_from):
        validator.add_error("promoted_from", "is promoted from this one", "Choose an earlier environment.")
    if not 0 <= position <= 1_000:
        validator.add_error("position", "is not a valid position", "Write a number from 0 to 1,000.")
    if second_person not in ("", *SecondPerson.values):
        validator.add_error("second_person", "is not a rule", f"Choose from {', '.join(SecondPerson.values)}.")
    if not 0 <= (second_person_above or 0) <= 100_000:
        validator.add_error("second_person_above", "is out of range", "Write a number from 0 to 100,000.")
    validator.raise_if_invalid()
    fields["second_person"] = second_person or _choose_second_person(slug, is_production=is_production)
    if second_person_above is not None:
        fields["second_person_above"] = second_person_above
    environment, before, after = _save(Environment, slug, fields)
    ReleaseCounter.objects.get_or_create(environment=environment)
    search_entries.save_catalog_row(search_entries.build_environment_row(environment))
    _record_change("environment", slug, before, after, by=by)
    return environment


def _choose_second_person(slug: str, *, is_production: bool) -> str:
    """Return the environment's stored rule on when a redrive needs a second person, or the default for a new one.

    An installation that has the rule of earlier releases also gives it to new environments.
    """
    rules = dict(Environment.objects.values_list("slug", "second_person"))
    if slug in rules:
        return rules[slug]
    if SecondPerson.BY_DESIGN in rules.values() or not Organisation.objects.exists():
        return SecondPerson.BY_DESIGN.value
    return SecondPerson.MANY.value if is_production else SecondPerson.NEVER.value


@contextmanager
def add_imported(
    teams: Mapping[str, Mapping[str, str]], systems: Mapping[str, Mapping[str, Any]], *, by: Person
) -> Iterator[None]:
    """Add imported teams and systems by slug, in one transaction with the block.

    Their events come after the block, because they lock the chain that every sign-in writes to.
    """
    (permissions.require_catalog_editor if teams else permissions.require_landscape_importer)(by)
    new_entries: list[tuple[str, str, dict[str, Any]]] = []
    with transaction.atomic():
        for slug, team_data in teams.items():
            fields: dict[str, Any] = {
                "name": team_data["name"],
                "contact": team_data.get("contact", ""),
                "is_platform": False,
            }
            team, is_new = Team.objects.get_or_create(slug=slug, defaults=fields)
            search_entries.save_catalog_row(search_entries.build_team_row(team))
            new_entries += [("team", slug, fields)] if is_new else []
        owners = dict(Team.objects.values_list("slug", "pk"))
        for slug, system_data in systems.items():
            fields = {
                "name": system_data["name"],
                "description": system_data.get("description", ""),
                "team_id": owners.get(system_data.get("team", "")),
                "custom_fields": system_data.get("custom_fields", {}),
            }
            system, is_new = System.objects.get_or_create(slug=slug, defaults=fields)
            IndexedParty.objects.filter(system_slug=slug).update(system=system)
            system_index.adopt_names(system)
            search_entries.save_catalog_row(search_entries.build_system_row(system))
            new_entries += [("system", slug, fields)] if is_new else []
        guards.refuse_typed({f"{noun} {slug}": [slug, fields] for noun, slug, fields in new_entries})
        yield
        for noun, slug, fields in new_entries:
            _record_change(noun, slug, {}, fields, by=by)


def _clean_status_page_url(validator: Validator, text: str) -> str:
    url = validator.clean_line("status_page_url", text, max_length=500, required=False, verbatim=True)
    if not url:
        return ""
    try:
        URLValidator(schemes=("http", "https"))(url)
    except ValidationError:
        validator.add_error("status_page_url", "is not a web address", "Write one such as https://status.example.com.")
    return url


def _require_new_system(slug: str, *, by: Person) -> None:
    permissions.require_system_adder(by)
    # External users don't see every system, and must not overwrite one.
    with scoping.lift_limits():
        is_taken = System.objects.filter(slug=slug.strip()).exists()
    if is_taken:
        raise NotAllowed(
            f"The catalog has {slug} already, and only an administrator can change it.", "Choose another slug."
        )


def _lock_promotion_chain(environment: Environment) -> list[str]:
    """Return the environment and its chain of `promoted_from`. All environments are locked, so that no concurrent
    change creates a cycle.
    """
    environments = {row.pk: row for row in Environment.objects.select_for_update(no_key=True).order_by("pk")}
    slugs: list[str] = []
    current: Environment | None = environments[environment.pk]
    while current is not None and current.slug not in slugs:
        slugs.append(current.slug)
        current = environments.get(current.promoted_from_id or 0)
    return slugs


def _save[Row: (Team, System, Environment)](
    model: type[Row], slug: str, fields: dict[str, Any]
) -> tuple[Row, dict[str, Any], dict[str, Any]]:
    """Save the row. Return it with its values before (empty if it is new) and after."""
    rows: models.QuerySet[Row] = model._default_manager.all()
    before = rows.select_for_update(no_key=True).filter(slug=slug).values(*fields).first() or {}
    guards.refuse_typed(fields, before, slug=slug)
    if not before:
        taken_names.refuse_form_slug(model.__name__.lower(), slug)
    taken_names.refuse_taken(rows, fields["name"], old_name=before.get("name", ""))
    row, _ = rows.update_or_create(slug=slug, defaults=fields)
    return row, dict(before), dict(fields)


def _replace_people(
    team: Team, leads: Iterable[Person] | None, members: Iterable[Person] | None, *, by: Person
) -> tuple[list[str], list[str]]:
    leads, members = (None if people is None else list(people) for people in (leads, members))
    locks.lock_members(team, joining=[*(leads or ()), *(members or ())])
    old_people = {membership.person: membership.is_lead for membership in team.memberships.select_related("person")}
    new_people = dict.fromkeys(
        (person for person, lead in old_people.items() if not lead) if members is None else members, False
    )
    new_people |= dict.fromkeys(
        (person for person, lead in old_people.items() if lead) if leads is None else leads, True
    )
    with person_changes.record({*old_people, *new_people}, by=by):
        team.memberships.all().delete()
        Membership.objects.bulk_create(
            Membership(team=team, person=person, is_lead=is_lead) for person, is_lead in new_people.items()
        )
    obstacles.check_stuck_after_commit()
    review_notices.notify_new_signers(
        person
        for person, is_lead in new_people.items()
        if (is_lead or team.is_platform or team.is_privacy or team.is_security) and old_people.get(person) != is_lead
    )
    return _format_people(old_people), _format_people(new_people)


def _format_people(people: dict[Person, bool]) -> list[str]:
    return sorted(f"{person.username} (lead)" if is_lead else person.username for person, is_lead in people.items())


def _record_change(noun: str, slug: str, before: dict[str, Any], after: dict[str, Any], *, by: Person) -> None:
    if before == after:
        # Nothing has changed.
        return
    kind = f"{noun}.changed" if before.get("name") else f"{noun}.added"
    events.record(kind, by=by, subject=f"{noun}/{slug}", data={"before": before, "after": after})


def load_catalog(record: DesignRecord, integration_id: int | None = None) -> Catalog:
    """Return the systems and teams of a record that exist in the catalog, all environments, the house rules, the
    custom fields, its uploaded attachments, and the loads that were measured for this integration.
    """
    return _load_catalog([record], integration_id)


def load_first_catalogs(records: Mapping[str, DesignRecord]) -> dict[str, Catalog]:
    """Return what `load_catalog` would for new integrations, which have no loads or handovers, by their slugs."""
    shared = _load_catalog(list(records.values()), None)
    systems = System.objects.group_by_spellings([_collect_system_names(record) for record in records.values()])
    catalogs = {}
    for (slug, record), own_systems in zip(records.items(), systems, strict=True):
        # Rules take each system of a catalog for one that the record names.
        slugs = shared.systems.intersection(system for system, *_ in own_systems)
        owners = {system: shared.owners[system] for system in slugs & shared.owners.keys()}
        teams = shared.teams.intersection(party.team for party in record.parties)
        catalogs[slug] = replace(
            shared,
            slug=slug,
            systems=slugs,
            system_names={system: shared.system_names[system] for system in slugs},
            owners=owners,
            external_systems=slugs & shared.external_systems,
            system_values={system: shared.system_values[system] for system in slugs},
            teams=teams,
            team_names={team: shared.team_names[team] for team in teams.union(owners.values())},
        )
    return catalogs


def _collect_system_names(record: DesignRecord) -> set[str]:
    return collect_spellings(record) | {record.topology.gateway_slug}


# `secrets` has the descriptions with secrets that the unapproved version has added, each as its name and the places.
_NAMES_AND_SWITCHES = """
SELECT ARRAY(SELECT ARRAY[slug, name] FROM registry_team WHERE slug = ANY(%(teams)s)) AS teams,
    ARRAY(SELECT ARRAY[slug, name] FROM registry_environment) AS environments,
    (SELECT slug FROM registry_integration WHERE id = %(integration)s) AS slug,
    ARRAY(
        SELECT concat_ws(' ', system_slug, named_team_slug, team_slug) FROM registry_handover
        WHERE integration_id = %(integration)s
    ) AS handovers,
    ARRAY(
        SELECT DISTINCT ARRAY[description.name, options ->> 'secrets'] FROM registry_description description
        JOIN registry_revision revision ON revision.id = description.revision_id
        WHERE description.integration_id = %(integration)s AND approved_at IS NULL AND options ->> 'secrets' <> ''
    ) AS secrets,
    EXISTS(SELECT FROM registry_customfield WHERE subject = %(subject)s) AS has_fields,
    NOT EXISTS(SELECT FROM registry_organisation WHERE NOT requires_completeness) AS requires_completeness,
    NOT EXISTS(SELECT FROM registry_organisation WHERE NOT requires_details) AS requires_details,
    EXISTS(SELECT FROM registry_organisation WHERE allows_open_details) AS allows_open_details
"""


def _load_catalog(records: Sequence[DesignRecord], integration_id: int | None) -> Catalog:
    spellings, teams, digests = set[str](), set[str](), set[str]()
    for record in records:
        spellings |= _collect_system_names(record)
        teams.update(party.team for party in record.parties if party.team)
        digests.update(attachment.sha256 for attachment in record.attachments if attachment.sha256)
    settled = measurements.select_settled(integration_id).filter(consumer=OuterRef("slug"))
    loads = ArraySubquery(settled.values(load=JSONArray("contract", "provider", "settled_per_minute")))
    rows = list(
        System.objects.with_spellings(spellings).values_list(
            "slug", "team__slug", "is_external", "name", loads, "custom_fields"
        )
    )
    measured_loads: dict[tuple[str, str, str], int] = {}
    for consumer, *_, system_loads, _ in rows:
        measured_loads |= {(contract, consumer, provider): load for contract, provider, load in system_loads}
    # Plain SQL, because every save of a draft and every file of a plan runs it.
    subject = CustomField.Subject.INTEGRATION
    owners = {system: team for system, team, *_ in rows if team}
    team_slugs = sorted(teams.union(owners.values()))
    [stored] = sql.select(_NAMES_AND_SWITCHES, teams=team_slugs, integration=integration_id, subject=subject.value)
    team_names, environment_names = dict(stored.teams), dict(stored.environments)
    return Catalog(
        systems=frozenset(system for system, *_ in rows),
        system_names={system: name for system, _, _, name, *_ in rows},
        owners=owners,
        external_systems=frozenset(system for system, _, is_external, *_ in rows if is_external),
        teams=frozenset(teams.intersection(team_names)),
        team_names=team_names,
        environments=frozenset(environment_names),
        environment_names=environment_names,
        measured_loads=measured_loads,
        requires_completeness=stored.requires_completeness,
        requires_details=stored.requires_details,
        allows_open_details=stored.allows_open_details,
        handovers=frozenset(stored.handovers),
        slug=stored.slug or "",
        house_rules=tuple(rule.parse() for rule in HouseRule.objects.all()),
        custom_fields=CustomField.load(subject) if stored.has_fields else (),
        system_values={system: values for system, *_, values in rows},
        description_secrets=tuple((name, places) for name, places in sorted(stored.secrets)),
        attachment_sizes=dict(AttachedFile.objects.filter(pk__in=digests).values_list("pk", "size")),
    )
