"""Sets up an empty registry, and changes the organisation's name and how it reviews."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import get_args

from django.db import transaction

from registry.access import permissions
from registry.accounts import people
from registry.audit import events
from registry.authoring import attachments, review_dates
from registry.catalog import entries
from registry.design.record.findings import Problem
from registry.design.record.overview import Criticality
from registry.models import Environment, Integration, Organisation, Person, ReviewMode, Team, locks
from registry.support import names
from registry.support.errors import Conflict, Invalid
from registry.support.validation import Validator
from registry.withholding import guards

FIRST_USERNAME = "admin"
FIRST_ROLES = frozenset({"lead-architects", "approvers", "on-call"})
"""The roles that the user who sets the registry up gets."""
MAX_REVIEW_MONTHS = 120
MAX_ENVIRONMENTS = 10
PRODUCTION_SLUGS = ("production", "prod", "prd", "live")
FIRST_RULES = {
    "has_wording_rule": True,
    "has_descriptive_rule": True,
    "requires_completeness": False,
    "requires_details": False,
    "allows_open_details": True,
}
"""What a new installation starts with. The columns' defaults are the stricter rules of upgraded ones."""


def invite_first_administrator() -> str:
    """Return the link that sets up the first account, or "" if the registry has its people."""
    is_waiting = Person.objects.filter(username=FIRST_USERNAME, email="", is_superuser=True, last_login=None)
    if Person.objects.exclude(pk__in=is_waiting).exists() or any(user.has_usable_password() for user in is_waiting):
        return ""
    return people.create_administrator(username=FIRST_USERNAME, name="", email="")


def needs_set_up() -> bool:
    """Whether the registry is as it was installed."""
    return not (Organisation.objects.exists() or Environment.objects.exists() or Integration.objects.exists())


@transaction.atomic
def set_up(
    *, name: str, own_name: str, environments: Sequence[str], review_mode: str, email: str = "", by: Person
) -> Organisation:
    """Name the organisation, create its environments, and let the user write and approve records and be on call.

    The last environment is production, unless the name of another says so. `own_name` is the user's full name.
    """
    permissions.require_organisation_editor(by)
    validator = Validator()
    name = validator.clean_line("name", name, required=False)
    if email and Person.objects.filter(email__iexact=email).exclude(pk=by.pk).exists():
        validator.add_error("email", "belongs to another account", "Enter your own address.")
    own_name = validator.clean_line("own_name", own_name, max_length=150)
    names_by_slug = _validate_environments(validator, environments)
    _validate_mode(validator, review_mode)
    validator.raise_if_invalid()
    by = locks.lock_people([by.pk])[by.pk]
    fields = {"name": name, "review_mode": review_mode, **FIRST_RULES}
    organisation, is_new = Organisation.objects.get_or_create(pk=1, defaults=fields | {"shows_set_up_list": True})
    if not is_new or Environment.objects.exists():
        raise Conflict("This registry is already set up.", "Change it under Settings.")
    production_slugs = names_by_slug.keys() & PRODUCTION_SLUGS or list(names_by_slug)[-1:]
    for position, (slug, title) in enumerate(names_by_slug.items()):
        entries.save_environment(
            slug=slug, name=title, position=position, is_production=slug in production_slugs, by=by
        )
    by.first_name, _, by.last_name = own_name.partition(" ")
    by.email = email or by.email
    by.save(update_fields=("first_name", "last_name", "email"))
    access = people.get_access(by)
    people.change_access(by, replace(access, roles=access.roles | FIRST_ROLES), by=by)
    events.record("organisation.set_up", by=by, subject="organisation", data={"after": fields})
    return organisation


@transaction.atomic
def change(*, name: str | None = None, review_mode: str | None = None, by: Person) -> Organisation:
    """Change the name, the review mode or both. Open reviews keep their requirements, but none is approved alone in
    another mode.
    """
    permissions.require_organisation_editor(by)
    organisation = lock()
    validator = Validator()
    name = organisation.name if name is None else validator.clean_line("name", name, required=False)
    review_mode = str(organisation.review_mode) if review_mode is None else review_mode
    _validate_mode(validator, review_mode)
    validator.raise_if_invalid()
    before = {"name": organisation.name, "review_mode": str(organisation.review_mode)}
    after = {"name": name, "review_mode": review_mode}
    if before == after:
        return organisation
    guards.refuse_typed(after, before)
    organisation.name = name
    organisation.review_mode = review_mode
    organisation.save()
    kind = "organisation.changed" if before["review_mode"] == review_mode else "organisation.review_mode_changed"
    events.record(kind, by=by, subject="organisation", data={"before": before, "after": after})
    return organisation


@transaction.atomic
def set_rules(
    *,
    has_wording_rule: bool,
    requires_completeness: bool,
    has_descriptive_rule: bool = False,
    requires_details: bool = False,
    allows_open_details: bool = False,
    requires_second_person: bool = False,
    has_open_enums: bool = False,
    by: Person,
) -> None:
    """Turn the organisation's rules on or off. Open reviews keep signers, findings and verdict."""
    permissions.require_organisation_editor(by)
    if has_descriptive_rule and not has_wording_rule:
        raise Invalid([Problem("has_descriptive_rule", "needs the rule for wording", "Turn on both rules.")])
    organisation = lock()
    after = {
        "has_wording_rule": has_wording_rule,
        "has_descriptive_rule": has_descriptive_rule,
        "requires_completeness": requires_completeness,
        "requires_details": requires_details,
        "allows_open_details": allows_open_details,
        "requires_second_person": requires_second_person,
        "has_open_enums": has_open_enums,
    }
    before = {name: getattr(organisation, name) for name in after}
    if before != after:
        Organisation.objects.update(**after)
        events.record(
            "organisation.rules_changed", by=by, subject="organisation", data={"before": before, "after": after}
        )


@transaction.atomic
def mark_keyword(keyword: str, *, is_documentation: bool, by: Person) -> None:
    """Say whether an extension, option or directive is only documentation. Open reviews keep their verdict."""
    permissions.require_organisation_editor(by)
    validator = Validator()
    keyword = validator.clean_line("keyword", keyword)
    validator.raise_if_invalid()
    organisation = lock()
    if (keyword in organisation.documentation_keywords) == is_documentation:
        return
    if is_documentation:
        guards.refuse_typed({"keyword": keyword})
    before = {"documentation_keywords": organisation.documentation_keywords}
    after = {"documentation_keywords": sorted(set(organisation.documentation_keywords) ^ {keyword})}
    Organisation.objects.update(**after)
    events.record("organisation.rules_changed", by=by, subject="organisation", data={"before": before, "after": after})


@transaction.atomic
def set_review_periods(months: Mapping[str, int], *, by: Person) -> None:
    """Set after how many months an approval has to be confirmed, by criticality. This moves all review dates."""
    permissions.require_organisation_editor(by)
    validator = Validator()
    for criticality, count in months.items():
        if criticality not in get_args(Criticality) or not 1 <= count <= MAX_REVIEW_MONTHS:
            validator.add_error(criticality, "is not a valid period", f"Write 1 to {MAX_REVIEW_MONTHS} months.")
    validator.raise_if_invalid()
    organisation = lock()
    if organisation.review_months == months:
        return
    event_data = {"before": {"review_months": organisation.review_months}, "after": {"review_months": dict(months)}}
    organisation.review_months = dict(months)
    organisation.save()
    review_dates.update_all_due_dates()
    events.record("organisation.changed", by=by, subject="organisation", data=event_data)


@transaction.atomic
def set_logo(upload: tuple[str, bytes] | None, *, by: Person) -> None:
    """Set the picture on the cover of PDF and Word documents from a file's name and content, or remove it."""
    permissions.require_organisation_editor(by)
    logo = attachments.build_file(*upload) if upload else None
    if logo and not logo.is_picture:
        raise Invalid([Problem("The logo", "is not a picture", "Choose a PNG, JPEG, GIF, WebP or SVG file.")])
    attachments.store([logo] if logo else [])
    organisation = lock()
    event_data = {"before": {"logo": organisation.logo_id or ""}, "after": {"logo": logo.pk if logo else ""}}
    organisation.logo_id = logo.pk if logo else None
    organisation.save()
    events.record("organisation.changed", by=by, subject="organisation", data=event_data)


def hide_set_up_list(*, by: Person) -> None:
    """Remove the set-up list from the inbox. Like other preferences, this isn't logged."""
    permissions.require_organisation_editor(by)
    Organisation.objects.update(shows_set_up_list=False)


def _validate_mode(validator: Validator, review_mode: str) -> None:
    if review_mode not in ReviewMode.values:
        validator.add_error("review_mode", "is not a review mode", f"Choose from {', '.join(ReviewMode.values)}.")


def _validate_environments(validator: Validator, titles: Sequence[str]) -> dict[str, str]:
    if not 1 <= len(titles) <= MAX_ENVIRONMENTS:
        validator.add_error(
            "environments", f"needs 1 to {MAX_ENVIRONMENTS} names", "Enter a few environments. You can add more later."
        )
        return {}
    names_by_slug: dict[str, str] = {}
    for text in titles:
        title = validator.clean_line("environments", text, max_length=100)
        slug = names.slugify(title)
        if not slug:
            validator.add_error("environments", f"no slug can be made from {title[:100]}", "Use Latin letters.")
        elif slug in names_by_slug:
            validator.add_error("environments", f"names {slug} twice", "Remove one.")
        names_by_slug[slug] = title
    return names_by_slug


def lock() -> Organisation:
    """Return the organisation's row, locked. It is created if there is none."""
    organisation, _ = Organisation.objects.select_for_update().get_or_create(pk=1)
    return organisation


def needs_platform_team() -> bool:
    """Whether reviews ask for the platform's signature, and no team gives it."""
    lacks_platform = not Team.objects.filter(is_platform=True).exists()
    return lacks_platform and Organisation.load_review_mode() == ReviewMode.FIVE_ROLES
