"""Changes the tags and owners of many integrations at once. They aren't part of the design record, so signatures stay
valid.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field

from django.db import transaction

from registry import permissions
from registry.errors import Invalid
from registry.models import Integration, Person, Tag, Tagging
from registry.record.findings import Problem
from registry.services.audit import events
from registry.services.text import Reading

MAX_AT_ONCE = 5_000
MAX_TAGS = 20
MAX_TAG_LENGTH = 50
FOREIGN = "belongs to other teams"
RETIRED = "is retired and can't be changed"


@dataclass(slots=True)
class Outcome:
    """The result of a bulk change."""

    changed: int = 0
    unchanged: int = 0
    refused: list[tuple[Integration, str]] = field(default_factory=list)
    """The integrations that were not changed, each with the reason."""


@transaction.atomic
def tag(chosen: Collection[int], words: Iterable[str], *, by: Person) -> Outcome:
    """Add tags to integrations. Unknown tags are created."""
    permissions.require_labeler(by)
    slugs = read_tags(words)
    held = _hold(chosen)
    Tag.objects.bulk_create((Tag(slug=slug) for slug in sorted(slugs)), ignore_conflicts=True)
    tags = dict(Tag.objects.filter(slug__in=slugs).values_list("slug", "pk"))
    borne = _tags_of(held)

    def reason_against(each: Integration) -> str:
        count = len(borne[each.pk] | slugs)
        return f"would have {count} tags; {MAX_TAGS} is the maximum" if count > MAX_TAGS else ""

    outcome, changing = _sort(held, by, reason_against, lambda each: slugs <= borne[each.pk])
    Tagging.objects.bulk_create(
        Tagging(integration=each, tag_id=tags[slug]) for each in changing for slug in sorted(slugs - borne[each.pk])
    )
    _tell("integration.tagged", {each: (borne[each.pk], borne[each.pk] | slugs) for each in changing}, by=by)
    return outcome


@transaction.atomic
def untag(chosen: Collection[int], words: Iterable[str], *, by: Person) -> Outcome:
    """Remove tags from integrations."""
    permissions.require_labeler(by)
    slugs = read_tags(words)
    held = _hold(chosen)
    borne = _tags_of(held)
    outcome, changing = _sort(held, by, lambda each: "", lambda each: not slugs & borne[each.pk])
    Tagging.objects.filter(integration__in=changing, tag__slug__in=slugs).delete()
    _tell("integration.untagged", {each: (borne[each.pk], borne[each.pk] - slugs) for each in changing}, by=by)
    return outcome


@transaction.atomic
def set_owner(chosen: Collection[int], owner: Person | None, *, by: Person) -> Outcome:
    """Set the contact for integrations, or remove it with None."""
    permissions.require_labeler(by)
    if owner is not None and not owner.is_active:
        raise Invalid([Problem("owner", f"{owner.username} has a disabled account", "Choose someone else.")])
    held = _hold(chosen)
    outcome, changing = _sort(held, by, lambda each: "", lambda each: each.owner_id == (owner and owner.pk))
    before = {each.pk: each.owner.username if each.owner else None for each in changing}
    Integration.objects.filter(pk__in=before).update(owner=owner)
    after = owner.username if owner else None
    told = ((each, {"before": {"owner": before[each.pk]}, "after": {"owner": after}}) for each in changing)
    events.record_each("integration.owner_set", told, by=by)
    return outcome


def reason_against(integration: Integration) -> str:
    """Return why the tags and the owner can't be changed, or "" if they can."""
    return RETIRED if integration.state == Integration.State.RETIRED else ""


def read_tags(words: Iterable[str]) -> set[str]:
    """Normalize tags: lower-case letters, digits, dots and hyphens."""
    reading = Reading()
    slugs = {reading.slug("tags", word.lower()) for word in words if word.strip()}
    if not slugs and not reading.problems:
        reading.refuse("tags", "are missing", "Write one or more words, such as pci or migration-2027.")
    if any(len(slug) > MAX_TAG_LENGTH for slug in slugs):
        reading.refuse("tags", f"have at most {MAX_TAG_LENGTH} letters each", "Shorten it.")
    if len(slugs) > MAX_TAGS:
        reading.refuse("tags", f"are more than {MAX_TAGS}", "Use fewer tags.")
    reading.done()
    return slugs


def _hold(chosen: Collection[int]) -> list[Integration]:
    """Lock the integrations in the same order as all other operations, and load them without their large columns."""
    if len(chosen) > MAX_AT_ONCE:
        problem = Problem("chosen", f"are more than {MAX_AT_ONCE:,} at once", "Narrow the list, or do it in parts.")
        raise Invalid([problem])
    rows = Integration.objects.filter(pk__in=chosen).select_related("owner").defer("search_text", "purpose")
    return list(rows.order_by("pk").select_for_update(no_key=True, of=("self",)))


def _tags_of(held: list[Integration]) -> dict[int, set[str]]:
    borne: dict[int, set[str]] = {each.pk: set() for each in held}
    for key, slug in Tagging.objects.filter(integration__in=held).values_list("integration", "tag__slug"):
        borne[key].add(slug)
    return borne


def _sort(
    held: list[Integration], by: Person, refuses: Callable[[Integration], str], has_it: Callable[[Integration], bool]
) -> tuple[Outcome, list[Integration]]:
    """Return the result so far, and the integrations that will be changed."""
    outcome, changing = Outcome(), []
    keys = [each.pk for each in held]
    editable = set(permissions.editable_integrations(by).filter(pk__in=keys).values_list("pk", flat=True))
    for each in held:
        if each.pk not in editable:
            # External users don't learn that it exists.
            outcome.refused += [] if by.is_restricted else [(each, FOREIGN)]
        elif reason := reason_against(each) or refuses(each):
            outcome.refused.append((each, reason))
        elif has_it(each):
            outcome.unchanged += 1
        else:
            changing.append(each)
    outcome.changed = len(changing)
    return outcome, changing


def _tell(kind: str, changes: dict[Integration, tuple[set[str], set[str]]], *, by: Person) -> None:
    """Record one event per integration, with its tags before and after."""
    told = (
        (each, {"before": {"tags": sorted(before)}, "after": {"tags": sorted(after)}})
        for each, (before, after) in changes.items()
    )
    events.record_each(kind, told, by=by)
