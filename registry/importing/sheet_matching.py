"""Matches the rows of a sheet with existing integrations.

The slug alone isn't enough, because other answers, or an earlier release, may have given a row the opposite sides.

`new` is a row's integration. Its slug can come from its two systems, and `opposite_slug` has them exchanged. A row has
another reading if its source and target may have been taken for the opposite sides.
"""

import itertools
import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field

from registry.importers.sheets import NewIntegration, SheetContents
from registry.importers.sheets.model import TYPES_FROM_PROVIDER
from registry.models import Event, Integration, Revision
from registry.models.audit import IMPORTED
from registry.support.names import derive_slug

IMPORT_KINDS = ("integration.created", IMPORTED)


@dataclass(slots=True)
class Matches:
    """Each dictionary is keyed by the row's slug in the file."""

    existing_slugs: dict[str, str] = field(default_factory=dict)
    new_slugs: dict[str, str] = field(default_factory=dict)
    drafts: dict[str, Revision] = field(default_factory=dict)
    """The newest versions that the rows may correct."""
    versions: dict[str, Revision] = field(default_factory=dict)
    """The newest versions of the existing integrations."""


def match_integrations(contents: SheetContents, digest: str) -> Matches:
    """Match by slug and sides first, and then by the slug or its opposite alone. `digest` is the file's SHA-256."""
    candidates = {slug: _list_candidates(slug, contents) for slug in contents.integrations}
    numbered = {slug: _list_without_id(new, contents) for slug, new in contents.integrations.items()}
    stored = _load_versions(set().union(*candidates.values(), *numbered.values()))
    matches = Matches()
    for slug, new in contents.integrations.items():
        for draft in filter(None, map(stored.get, candidates[slug])):
            if has_same_sides(draft, new):
                matches.existing_slugs[slug], matches.drafts[slug] = draft.integration.slug, draft
                break
    claimed = set(matches.existing_slugs.values())
    from_this_file = _filter_imported(stored.keys(), digest)
    for slug, new in contents.integrations.items():
        if slug in matches.existing_slugs:
            continue
        own, opposite = stored.get(slug), stored.get(new.opposite_slug)
        is_joined = new.other_type and new.opposite_slug in contents.integrations
        if own and _is_opposite_flow(own, new) and slug not in from_this_file and not is_joined:
            continue
        if slug in stored:
            matches.existing_slugs[slug] = slug
            if own and slug not in claimed:
                matches.drafts[slug] = own
        elif numbered_draft := _find_by_number(slug, map(stored.get, numbered[slug]), contents):
            matches.existing_slugs[slug] = numbered_draft.integration.slug
            # Plain numbers joined the rows between two systems. Only the first of them may correct their draft.
            if numbered_draft.integration.slug not in claimed:
                matches.drafts[slug] = numbered_draft
                claimed.add(numbered_draft.integration.slug)
        elif opposite:
            if new.opposite_slug not in contents.integrations:
                matches.drafts[slug] = opposite
            is_imported = new.has_other_reading and new.opposite_slug in from_this_file
            if is_imported or _is_same_row(opposite, new, contents):
                matches.existing_slugs[slug] = new.opposite_slug
    for slug, existing_slug in matches.existing_slugs.items():
        if version := stored[existing_slug]:
            matches.versions[slug] = version
    _choose_new_slugs(contents, matches, set(stored))
    return matches


def has_same_sides(draft: Revision, new: NewIntegration) -> bool:
    return _get_roles(draft) == new.parties and all(new.parties.values())


def is_read_otherwise(draft: Revision, new: NewIntegration) -> bool:
    """Whether the draft and the new import disagree on whether the row describes events or files.

    That swaps the sides, because the provider of events and files is the row's source system.
    """
    stored_type = draft.record.overview.type
    types = {stored_type, new.document.get("overview", {}).get("type")}
    is_one_unknown = None in types and not types.isdisjoint(TYPES_FROM_PROVIDER)
    return new.has_other_reading and (is_one_unknown or stored_type == new.other_type)


def _is_same_row(opposite: Revision, new: NewIntegration, contents: SheetContents) -> bool:
    if new.opposite_slug in contents.integrations:
        # The other reading joins the two rows.
        return bool(new.other_type)
    return is_read_otherwise(opposite, new)


def _is_opposite_flow(draft: Revision, new: NewIntegration) -> bool:
    """Whether the draft describes events or files between the same systems, with consumer and provider swapped.

    Slugs can collide: files from A to B get the slug of a call from A to B, which earlier releases also gave to files
    from B to A.
    """
    if not new.opposite_slug or not new.document.get("overview", {}).get("type") or is_read_otherwise(draft, new):
        return False
    roles = _get_roles(draft)
    is_exchanged = all({role, roles.get(system)} == {"consumer", "provider"} for system, role in new.parties.items())
    return is_exchanged and draft.record.overview.type in TYPES_FROM_PROVIDER


def _get_roles(draft: Revision) -> dict[str, str]:
    return {party.get("system"): party.get("role", "") for party in draft.document.get("parties", [])}


def _list_candidates(slug: str, contents: SheetContents) -> list[str]:
    if opposite_slug := contents.integrations[slug].opposite_slug:
        return [slug, opposite_slug, _add_number(slug, 2), _add_number(opposite_slug, 2)]
    return [slug, contents.other_spellings.get(slug, slug)]


def _list_without_id(new: NewIntegration, contents: SheetContents) -> list[str]:
    slugs = [contents.other_spellings.get(slug, slug) for slug in new.slugs_without_id]
    return [*new.slugs_without_id, *slugs, *(_add_number(slug, 2) for slug in slugs)]


def _find_by_number(slug: str, drafts: Iterable[Revision | None], contents: SheetContents) -> Revision | None:
    """Return the draft that has the ID 7, or has joined a row with that ID, for the row IF-007."""
    number = contents.other_spellings.get(slug) or re.sub(r"^[^1-9]*", "", slug)
    for draft in filter(None, drafts):
        noted_ids = re.findall(r"^- ID: (.+)", "\n".join(note.text or "" for note in draft.record.notes), re.MULTILINE)
        if number and number in {derive_slug(text.lstrip("0")) for text in (draft.integration.sheet_id, *noted_ids)}:
            return draft
    return None


def _add_number(slug: str, number: int) -> str:
    return f"{slug[:95].rstrip('-')}-{number}"


def _iter_slugs(slug: str) -> Iterator[str]:
    yield slug
    for number in itertools.count(2):
        yield _add_number(slug, number)


def _choose_new_slugs(contents: SheetContents, matches: Matches, taken: set[str]) -> None:
    """Give each row without a match a free slug.

    Rows that are named from their provider come last, so that the others keep the slug that follows from their sides.
    """
    for slug, new in sorted(contents.integrations.items(), key=lambda entry: entry[1].is_named_from_provider):
        if slug not in matches.existing_slugs:
            preferred_slug = new.opposite_slug if new.is_named_from_provider else slug
            matches.new_slugs[slug] = next(free for free in _iter_slugs(preferred_slug) if free not in taken)
            taken.add(matches.new_slugs[slug])


def _load_versions(slugs: Collection[str]) -> dict[str, Revision | None]:
    versions = {}
    for integration in Integration.objects.filter(slug__in=slugs).select_related("current"):
        versions[integration.slug] = integration.current
        if integration.current is not None:
            integration.current.integration = integration
    return versions


def _filter_imported(slugs: Collection[str], digest: str) -> set[str]:
    events = Event.objects.filter(chain__in=slugs, kind__in=IMPORT_KINDS)
    return {event.chain for event in events if event.details.get("imported", {}).get("sha256") == digest}
