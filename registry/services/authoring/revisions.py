"""Versions of a design record: drafts are started, saved, and restored from an older version."""

from collections.abc import Collection, Mapping
from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import permissions, scoping
from registry.diff import compare
from registry.errors import Conflict, Invalid, Stale
from registry.models import Contribution, Event, Integration, Person, Revision, Version
from registry.models.audit import IMPORTED, SAVED
from registry.record import SECTIONS, DesignRecord, documents
from registry.record.findings import Finding, InvalidRecord, Problem
from registry.rules import check, sort_findings
from registry.services import locks
from registry.services.audit import events
from registry.services.authoring import across, indexing
from registry.services.authoring.uploads import Source
from registry.services.catalogue import entries
from registry.services.text import Reading

MAX_CHANGES_TOLD = 50
MAX_VALUE_LENGTH_TOLD = 200
FOUND = "_found_on_saving"
"""The attribute in which a version object caches the findings of its last save."""
MAX_SAVES_READ = 50
"""The number of recent saves that are searched for other authors."""


@transaction.atomic
def start_draft(integration: Integration, *, by: Person) -> Revision:
    """Start the next version as a copy of the one in force."""
    permissions.require_writer(by, integration)
    held = locks.integration(integration.pk)
    _refuse_retired(held)
    if _open_revision(held) is not None:
        raise Conflict("A draft already exists.", "Continue with that draft.")
    draft = _next(held, by=by)
    base = draft.based_on
    assert base is not None
    write(held, draft, base.record, at=draft.created_at)
    held.current = draft
    held.save()
    events.record("revision.started", by=by, integration=held, subject=subject(draft), data={"based_on": base.version})
    return draft


@transaction.atomic
def restore(
    integration: Integration, version: Version, *, by: Person, sections: Collection[str] = (), if_match: str = ""
) -> Revision:
    """Copy an older version, or some of its sections, into the open draft or a new one.

    `if_match` is the open draft's ETag. If the content is the same, the draft stays unchanged.
    """
    permissions.require_writer(by, integration)
    reading = Reading()
    for each in set(sections) - set(SECTIONS):
        reading.refuse("sections", f"{each[:40]!r} is not a section", f"Choose from {', '.join(SECTIONS)}.")
    reading.done()
    held = locks.integration(integration.pk)
    _refuse_retired(held)
    told = {"restored": version.number, "sections": [each for each in SECTIONS if each in sections or not sections]}
    opened = _open_revision(held)
    if opened is None:
        return _restore_into_new(held, version, told, by=by)
    held, draft = locks.revision(opened.pk)
    require_open(held, draft)
    require_fresh(draft, if_match)
    record = _with_sections(draft.record, version.record, told["sections"])
    return replace(held, draft, record, by=by, kind="revision.restored", told=told)


def _restore_into_new(held: Integration, version: Version, told: dict[str, Any], *, by: Person) -> Revision:
    draft = _next(held, by=by)
    base = draft.based_on
    assert base is not None
    record = _with_sections(base.record, version.record, told["sections"])
    if documents.hash_content(record) == base.content_hash:
        raise Conflict(f"Version {base.version}, which is in force, is identical.", "Start a new draft.")
    write(held, draft, record, at=draft.created_at)
    note_contribution(draft, by=by, at=draft.created_at)
    held.current = draft
    held.save()
    data = {**told, "based_on": base.version, "changes": _changes(base.record, record)}
    events.record("revision.restored", by=by, integration=held, subject=subject(draft), data=data)
    return draft


def _with_sections(record: DesignRecord, other: DesignRecord, sections: Collection[str]) -> DesignRecord:
    return parse(documents.dump(record.model_copy(update={each: getattr(other, each) for each in sections})))


def _open_revision(integration: Integration) -> Revision | None:
    """Return the version in draft or review, or None if the newest version is in force."""
    return integration.current if integration.current_id != integration.in_force_id else None


def _next(integration: Integration, *, by: Person) -> Revision:
    """Return the unsaved successor of the version in force."""
    base = integration.in_force
    if base is None:
        raise Conflict("No version has been approved yet.", "Continue with the first draft.")
    return Revision(
        integration=integration,
        number=base.number + 1,
        major=base.major,
        minor=base.minor + 1,
        based_on=base,
        created_by=by,
        created_at=timezone.now(),
    )


@transaction.atomic
def save(
    draft: Revision, document: Mapping[str, Any], *, by: Person, if_match: str, source: Source | None = None
) -> Revision:
    """Replace the whole document. Nothing happens if it is unchanged. `source` is the file it was imported from."""
    permissions.require_writer(by, draft.integration)
    record = parse(document)
    integration, held = locks.revision(draft.pk)
    require_open(integration, held)
    require_fresh(held, if_match)
    if source is None:
        return replace(integration, held, record, by=by)
    return replace(integration, held, record, by=by, kind=IMPORTED, told={"imported": source.told})


@transaction.atomic
def save_section(draft: Revision, section: str, value: Any, *, by: Person, if_match: str) -> Revision:
    """Replace one section."""
    permissions.require_writer(by, draft.integration)
    if section not in SECTIONS:
        raise Invalid([Problem(section, "is not a section of a design record", f"Choose from {', '.join(SECTIONS)}.")])
    integration, held = locks.revision(draft.pk)
    require_open(integration, held)
    require_fresh(held, if_match)
    record = parse({**documents.dump(held.record), section: value})
    return replace(integration, held, record, by=by)


def findings(revision: Revision) -> list[Finding]:
    """Return the findings of a version, including the rules that use the catalog and other integrations."""
    return found_in(revision, revision.record)


def found_in(revision: Revision, record: DesignRecord) -> list[Finding]:
    """Return the findings of a record as if it were the content of this version, as the user may read them."""
    return scoping.redacted(found_in_full(revision, record))


def found_in_full(revision: Revision, record: DesignRecord) -> list[Finding]:
    """Return the same with the details of all other integrations, for storing."""
    with scoping.lifted():
        return sort_findings(record, [*check(record, entries.names_in(record)), *across.findings(revision, record)])


def found_on_saving(revision: Revision, record: DesignRecord) -> list[Finding]:
    """Return the same, but reuse the findings of the last save if it stored this record. For pages that respond to a
    save.
    """
    saved_hash, found = revision.__dict__.get(FOUND, ("", []))
    return list(found) if saved_hash and saved_hash == documents.hash_content(record) else found_in(revision, record)


def others_since(revision: Revision, etag: str, *, than: Person, section: str = "") -> list[str]:
    """Return the names of other users who saved the version, or one of its sections, since the state with this ETag,
    the latest first.
    """
    saved = Event.objects.filter(
        chain=revision.integration.slug, kind__in=(SAVED, IMPORTED), subject=subject(revision)
    ).order_by("-sequence")[:MAX_SAVES_READ]
    names = []
    for event in saved:
        details = event.details
        is_here = not section or any(_is_of(section, each["path"]) for each in details["changes"])
        if is_here and event.actor_id != than.pk:
            names.append(event.actor_name)
        if details["before"]["etag"] == etag:
            break
    return list(dict.fromkeys(names))


def _is_of(section: str, path: str) -> bool:
    """Whether a logged change affects this section. An entry without a path, which summarizes the rest of a long list,
    may.
    """
    return path.split(".")[0].split("[")[0] in (section, "")


def parse(document: Mapping[str, Any]) -> DesignRecord:
    """Parse a document. Raises Invalid with one problem for each invalid value."""
    try:
        return documents.parse(document)
    except InvalidRecord as refused:
        raise Invalid(refused.problems) from None


def write(integration: Integration, revision: Revision, record: DesignRecord, *, at: datetime) -> None:
    """Write a record to a version and to the index. The caller saves the integration."""
    revision.document = documents.dump(record)
    revision.format = documents.FORMAT
    revision.content_hash = documents.hash_content(record)
    revision.section_hashes = documents.hash_sections(record)
    revision.updated_at = integration.updated_at = at
    revision.__dict__.pop("record", None)
    revision.save()
    found = found_in(revision, record)
    revision.__dict__[FOUND] = (revision.content_hash, found)
    indexing.rewrite(integration, revision, record, found, at=at)


def note_contribution(revision: Revision, *, by: Person, at: datetime) -> None:
    """Record that the user edited the version, and so can't approve it."""
    Contribution.objects.get_or_create(revision=revision, person=by, defaults={"first_at": at})


def subject(revision: Revision) -> str:
    """Return the subject of audit events about a version."""
    return f"integration/{revision.integration.slug}/{revision.version}"


def replace(
    integration: Integration,
    held: Revision,
    record: DesignRecord,
    *,
    by: Person,
    kind: str = SAVED,
    told: Mapping[str, Any] | None = None,
) -> Revision:
    """Replace the record of a draft whose rows the caller has locked. Nothing happens if it is unchanged."""
    before, old_hash, old_etag = held.record, held.content_hash, held.etag
    if documents.hash_content(record) == old_hash:
        return held
    now = timezone.now()
    held.lock_version += 1
    write(integration, held, record, at=now)
    integration.save()
    note_contribution(held, by=by, at=now)
    data = {
        **(told or {}),
        "before": {"etag": old_etag, "content_hash": old_hash},
        "after": {"etag": held.etag, "content_hash": held.content_hash},
        "changes": _changes(before, record),
    }
    events.record(kind, by=by, integration=integration, subject=subject(held), data=data)
    return held


def _changes(before: DesignRecord, after: DesignRecord) -> list[dict[str, str]]:
    """Summarize the changes for the audit log. The event also contains hashes of the full content."""
    changes = compare(before, after)
    told = [
        {"path": each.path, "kind": each.kind, "before": _short(each.before), "after": _short(each.after)}
        for each in changes[:MAX_CHANGES_TOLD]
    ]
    if len(changes) > MAX_CHANGES_TOLD:
        told.append({"path": "", "kind": f"{len(changes) - MAX_CHANGES_TOLD} more", "before": "", "after": ""})
    return told


def _short(value: Any) -> str:
    text = "" if value is None else value if isinstance(value, str) else documents.to_canonical_bytes(value).decode()
    return text if len(text) <= MAX_VALUE_LENGTH_TOLD else f"{text[: MAX_VALUE_LENGTH_TOLD - 1]}…"


def _refuse_retired(integration: Integration) -> None:
    if integration.state == Integration.State.RETIRED:
        raise Conflict(f"{integration.name} is retired and can't be changed.", "Create a new integration.")


def require_open(integration: Integration, revision: Revision) -> None:
    _refuse_retired(integration)
    if revision.state == Revision.State.IN_REVIEW:
        raise Conflict(
            f"Version {revision.version} is in review and can't be edited.",
            "Withdraw the review to edit it. Signatures given so far become void.",
        )
    if revision.state != Revision.State.DRAFT:
        raise Conflict(f"Version {revision.version} is approved and can't be changed.", "Start a new draft.")


def require_fresh(revision: Revision, if_match: str) -> None:
    if if_match.strip() != revision.etag:
        raise Stale(revision.etag, revision.document)
