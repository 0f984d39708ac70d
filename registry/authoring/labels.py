"""Changes the tags, owners and marks of many integrations at once. They aren't part of the design record, so signatures
stay valid.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Tag, Tagging
from registry.models.authoring import stages
from registry.support.errors import Invalid
from registry.support.validation import Validator
from registry.withholding import guards

MAX_AT_ONCE = 5_000
MAX_TAGS = 20
MAX_TAG_LENGTH = 50
FOREIGN = "belongs to other teams"
SIGNED = "has a signed version in production"
RETIRED = "is retired and can't be changed"


@dataclass(slots=True)
class BulkOutcome:
    changed: int = 0
    unchanged: int = 0
    refused: list[tuple[Integration, str]] = field(default_factory=list)
    """The integrations that were not changed, each with the reason."""


@transaction.atomic
def tag(integration_ids: Collection[int], words: Iterable[str], *, by: Person) -> BulkOutcome:
    """Add tags to integrations. Unknown tags are created."""
    permissions.require_labeler(by)
    slugs = parse_tags(words)
    integrations = _lock_integrations(integration_ids)
    guards.refuse_typed({"tags": sorted(slugs)})
    Tag.objects.bulk_create((Tag(slug=slug) for slug in sorted(slugs)), ignore_conflicts=True)
    tags = dict(Tag.objects.filter(slug__in=slugs).values_list("slug", "pk"))
    tags_by_id = _load_tags(integrations)

    def check_tag_limit(integration: Integration) -> str:
        count = len(tags_by_id[integration.pk] | slugs)
        if count > MAX_TAGS:
            return f"would have {count} tags; {MAX_TAGS} is the maximum"
        return ""

    outcome, to_change = _partition(
        integrations, by, check_tag_limit, lambda integration: slugs <= tags_by_id[integration.pk]
    )
    Tagging.objects.bulk_create(
        Tagging(integration=integration, tag_id=tags[slug])
        for integration in to_change
        for slug in sorted(slugs - tags_by_id[integration.pk])
    )
    _record_tag_changes(
        "integration.tagged",
        {integration: (tags_by_id[integration.pk], tags_by_id[integration.pk] | slugs) for integration in to_change},
        by=by,
    )
    return outcome


@transaction.atomic
def untag(integration_ids: Collection[int], words: Iterable[str], *, by: Person) -> BulkOutcome:
    """Remove tags from integrations."""
    permissions.require_labeler(by)
    slugs = parse_tags(words)
    integrations = _lock_integrations(integration_ids)
    tags_by_id = _load_tags(integrations)
    outcome, to_change = _partition(
        integrations, by, lambda integration: "", lambda integration: not slugs & tags_by_id[integration.pk]
    )
    Tagging.objects.filter(integration__in=to_change, tag__slug__in=slugs).delete()
    _record_tag_changes(
        "integration.untagged",
        {integration: (tags_by_id[integration.pk], tags_by_id[integration.pk] - slugs) for integration in to_change},
        by=by,
    )
    return outcome


@transaction.atomic
def set_owner(integration_ids: Collection[int], owner: Person | None, *, by: Person) -> BulkOutcome:
    """Set the contact for integrations, or remove it with None."""
    permissions.require_labeler(by)
    if owner is not None and not owner.is_active:
        raise Invalid([Problem("owner", f"{owner.username} has a disabled account", "Choose someone else.")])
    integrations = _lock_integrations(integration_ids)
    outcome, to_change = _partition(
        integrations, by, lambda integration: "", lambda integration: integration.owner_id == (owner and owner.pk)
    )
    before = {integration.pk: integration.owner.username if integration.owner else None for integration in to_change}
    Integration.objects.filter(pk__in=before).update(owner=owner)
    after = owner.username if owner else None
    changes = (
        (integration, {"before": {"owner": before[integration.pk]}, "after": {"owner": after}})
        for integration in to_change
    )
    events.record_many("integration.owner_set", changes, by=by)
    return outcome


@transaction.atomic
def mark_running(integration_ids: Collection[int], *, is_running: bool, by: Person, filename: str = "") -> BulkOutcome:
    """Say whether integrations run in production without a signed version. `filename` is the sheet that says so."""
    permissions.require_labeler(by)
    integrations = _lock_integrations(integration_ids)
    signed = Integration.objects.filter(stages.is_live_in_production(), pk__in=integration_ids)
    signed_ids = set(signed.values_list("pk", flat=True))
    outcome, to_change = _partition(
        integrations,
        by,
        lambda integration: SIGNED if integration.pk in signed_ids and not is_running else "",
        lambda integration: integration.pk in signed_ids or integration.is_marked_running == is_running,
    )
    Integration.objects.filter(pk__in=[integration.pk for integration in to_change]).update(
        is_marked_running=is_running
    )
    change: dict[str, dict[str, object]] = {
        "before": {"is_running": not is_running},
        "after": {"is_running": is_running},
    }
    if filename:
        change["source"] = {"filename": filename}
    events.record_many("integration.running_set", ((integration, change) for integration in to_change), by=by)
    return outcome


def find_refusal_reason(integration: Integration) -> str:
    """Return why the tags and the owner can't be changed, or "" if they can."""
    if integration.state == Integration.State.RETIRED:
        return RETIRED
    return ""


def parse_tags(words: Iterable[str]) -> set[str]:
    """Normalize tags: lower-case letters, digits, dots and hyphens."""
    validator = Validator()
    slugs = {validator.clean_slug("tags", word.lower()) for word in words if word.strip()}
    if not slugs and not validator.problems:
        validator.add_error("tags", "are missing", "Write one or more words, such as pci or migration-2027.")
    if any(len(slug) > MAX_TAG_LENGTH for slug in slugs):
        validator.add_error("tags", f"have at most {MAX_TAG_LENGTH} letters each", "Shorten it.")
    if len(slugs) > MAX_TAGS:
        validator.add_error("tags", f"are more than {MAX_TAGS}", "Use fewer tags.")
    validator.raise_if_invalid()
    return slugs


def _lock_integrations(integration_ids: Collection[int]) -> list[Integration]:
    """Lock the integrations in the same order as all other operations, and load them without their large columns."""
    if len(integration_ids) > MAX_AT_ONCE:
        problem = Problem("chosen", f"are more than {MAX_AT_ONCE:,} at once", "Narrow the list, or do it in parts.")
        raise Invalid([problem])
    rows = Integration.objects.filter(pk__in=integration_ids).select_related("owner").defer("search_text", "purpose")
    return list(rows.order_by("pk").select_for_update(no_key=True, of=("self",)))


def _load_tags(integrations: list[Integration]) -> dict[int, set[str]]:
    tags_by_id: dict[int, set[str]] = {integration.pk: set() for integration in integrations}
    for key, slug in Tagging.objects.filter(integration__in=integrations).values_list("integration", "tag__slug"):
        tags_by_id[key].add(slug)
    return tags_by_id


def _partition(
    integrations: list[Integration],
    by: Person,
    check: Callable[[Integration], str],
    is_unchanged: Callable[[Integration], bool],
) -> tuple[BulkOutcome, list[Integration]]:
    """Return the result so far, and the integrations that will be changed."""
    outcome = BulkOutcome()
    to_change = []
    keys = [integration.pk for integration in integrations]
    editable = set(permissions.select_editable_integrations(by).filter(pk__in=keys).values_list("pk", flat=True))
    for integration in integrations:
        if integration.pk not in editable:
            # External users don't learn that it exists.
            outcome.refused += [] if by.is_restricted else [(integration, FOREIGN)]
        elif reason := find_refusal_reason(integration) or check(integration):
            outcome.refused.append((integration, reason))
        elif is_unchanged(integration):
            outcome.unchanged += 1
        else:
            to_change.append(integration)
    outcome.changed = len(to_change)
    return outcome, to_change


def _record_tag_changes(kind: str, changes: dict[Integration, tuple[set[str], set[str]]], *, by: Person) -> None:
    """Record one event per integration, with its tags before and after."""
    event_data = (
        (integration, {"before": {"tags": sorted(before)}, "after": {"tags": sorted(after)}})
        for integration, (before, after) in changes.items()
    )
    events.record_many(kind, event_data, by=by)
