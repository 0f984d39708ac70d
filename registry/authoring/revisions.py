"""Versions of a design record: drafts are started, saved, and restored from an older version."""

import dataclasses
from collections.abc import Collection, Iterator, Mapping
from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions, scoping
from registry.audit import events
from registry.authoring import across, attachment_secrets, draft_history, indexing, unknown_fields
from registry.authoring.uploads import Source
from registry.catalog import entries
from registry.design import secret_text
from registry.design.diff import compare
from registry.design.phrases import shorten_text
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Finding, InvalidRecord
from registry.design.record.upgrades import FORMAT
from registry.design.rules import Catalog, check, merge_equal_findings, sort_findings
from registry.design.rules.calls import limits
from registry.design.rules.operating import alert_routes
from registry.design.rules.texts import privacy
from registry.design.writing.drafts import FlatDraft
from registry.design.writing.identities import Identities
from registry.models import (
    Contribution,
    DraftAside,
    DraftEdit,
    Event,
    Integration,
    Person,
    Review,
    Revision,
    Version,
    locks,
)
from registry.models.audit import IMPORTED, SAVED
from registry.support.errors import Conflict, Invalid, Stale
from registry.support.validation import Validator
from registry.withholding import guards

MAX_LOGGED_CHANGES = 50
MAX_LOGGED_VALUE_LENGTH = 200
FINDINGS_ATTRIBUTE = "_found_on_saving"
"""The attribute in which a version object caches the findings of its last save."""
MAX_SAVES_READ = 50
"""The number of recent saves that are searched for other authors."""
_KINDS_OF_EDIT = {IMPORTED: DraftEdit.Kind.IMPORT, "revision.restored": DraftEdit.Kind.RESTORE}


@transaction.atomic
def start_draft(
    integration: Integration, *, by: Person, record: DesignRecord | None = None, source: Source | None = None
) -> Revision:
    """Start the next version as a copy of the one in force. `record`, from the file `source`, is its first save."""
    permissions.require_writer(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    _refuse_retired(locked_integration)
    if _get_open_revision(locked_integration) is not None:
        raise Conflict("A draft already exists.", "Continue with that draft.")
    base = locked_integration.in_force
    assert base is not None
    draft = build_successor(locked_integration, base, by=by)
    _store(draft, base.record, at=draft.created_at)
    locked_integration.current = draft
    events.record(
        "revision.started",
        by=by,
        integration=locked_integration,
        subject=format_subject(draft),
        data={"based_on": base.version},
    )
    # Saving checks and indexes the draft, so the copy needs neither.
    if record is not None and documents.hash_content(record) != draft.content_hash:
        return _save_record(locked_integration, draft, record, source, by=by)
    _check_and_index(locked_integration, draft, base.record, at=draft.created_at)
    locked_integration.save()
    return draft


@transaction.atomic
def restore(
    integration: Integration, version: Version, *, by: Person, sections: Collection[str] = (), if_match: str = ""
) -> Revision:
    """Copy an older version, or some of its sections, into the open draft or a new one.

    `if_match` is the open draft's ETag. If the content is the same, the draft stays unchanged.
    """
    permissions.require_writer(by, integration)
    validator = Validator()
    for section in set(sections) - set(SECTIONS):
        validator.add_error("sections", f"{section[:40]!r} is not a section", f"Choose from {', '.join(SECTIONS)}.")
    validator.raise_if_invalid()
    locked_integration = locks.lock_integration(integration.pk)
    _refuse_retired(locked_integration)
    event_data = {
        "restored": version.number,
        "sections": [section for section in SECTIONS if section in sections or not sections],
    }
    open_revision = _get_open_revision(locked_integration)
    if open_revision is None:
        return _restore_into_new(locked_integration, version, event_data, by=by)
    locked_integration, draft = locks.lock_revision(open_revision.pk)
    require_open(locked_integration, draft)
    require_fresh(draft, if_match)
    record = _copy_sections(draft.record, version.record, event_data["sections"])
    if record != draft.record:
        copy_editors_from_aside(version.revision, draft)
    return replace(locked_integration, draft, record, by=by, kind="revision.restored", event_data=event_data)


def _restore_into_new(
    integration: Integration, version: Version, event_data: dict[str, Any], *, by: Person
) -> Revision:
    base = integration.in_force
    assert base is not None
    draft = build_successor(integration, base, by=by)
    record = _copy_sections(base.record, version.record, event_data["sections"])
    if documents.hash_content(record) == base.content_hash:
        raise Conflict(f"The approved version {base.version} is identical.", "Start a new draft.")
    draft.store_identities(base.identities.follow(base.record, record))
    write(integration, draft, record, at=draft.created_at)
    note_contribution(draft, by=by, at=draft.created_at)
    copy_editors_from_aside(version.revision, draft)
    integration.current = draft
    integration.save()
    data = {**event_data, "based_on": base.version, "changes": summarize_changes(base.record, record)}
    events.record("revision.restored", by=by, integration=integration, subject=format_subject(draft), data=data)
    return draft


def _copy_sections(record: DesignRecord, other: DesignRecord, sections: Collection[str]) -> DesignRecord:
    return parse(documents.dump(record.model_copy(update={section: getattr(other, section) for section in sections})))


def _get_open_revision(integration: Integration) -> Revision | None:
    """Return the version in draft or review, or None if the newest version is in force."""
    return integration.current if integration.current_id != integration.in_force_id else None


def build_successor(integration: Integration, base: Revision, *, by: Person) -> Revision:
    """Return the unsaved successor of the version in force."""
    # Discarded drafts keep their numbers.
    newest = integration.revisions.only("number", "minor", "integration").latest("number")
    return Revision(
        integration=integration,
        number=newest.number + 1,
        major=base.major,
        minor=newest.minor + 1,
        based_on=base,
        stored_identities=base.stored_identities,
        created_by=by,
        created_at=timezone.now(),
    )


@transaction.atomic
def save(
    draft: Revision,
    document: Mapping[str, Any],
    *,
    by: Person,
    if_match: str,
    source: Source | None = None,
    pinned_release: str = "",
    keeps_answers: bool = False,
) -> Revision:
    """Replace the whole document. Nothing happens if it is unchanged.

    `source` is the file it was imported from.
    With `pinned_release`, the fields that this release doesn't have keep their values.
    The record's answers about a place that now has a value are dropped, unless `keeps_answers` is set.
    """
    permissions.require_writer(by, draft.integration)
    record = parse(document)
    integration, locked_draft = locks.lock_revision(draft.pk)
    require_open(integration, locked_draft)
    require_fresh(locked_draft, if_match)
    record = unknown_fields.keep(locked_draft.record, record, pinned_release)
    # A program's document is saved as it was sent, or its file would differ from the draft for ever.
    if not keeps_answers:
        record = documents.end_answers(record)
    return _save_record(integration, locked_draft, record, source, by=by)


def _save_record(
    integration: Integration, draft: Revision, record: DesignRecord, source: Source | None, *, by: Person
) -> Revision:
    if source is None:
        return replace(integration, draft, record, by=by)
    return replace(integration, draft, record, by=by, kind=IMPORTED, event_data={"imported": source.event_data})


def list_findings(revision: Revision) -> list[Finding]:
    """Return the findings of a version, including the rules that use the catalog and other integrations."""
    return check_record(revision, revision.record)


def check_record(
    revision: Revision, record: DesignRecord, planned_secrets: Mapping[str, str] | None = None
) -> list[Finding]:
    """Return the findings of a record as if it were the content of this version, as the user may read them.

    `planned_secrets` says where each API description that would be saved with it has secrets.
    """
    return scoping.redact(check_record_unredacted(revision, record, planned_secrets=planned_secrets))


def check_record_unredacted(
    revision: Revision,
    record: DesignRecord,
    *,
    reuses: bool = False,
    catalog: Catalog | None = None,
    planned_secrets: Mapping[str, str] | None = None,
) -> list[Finding]:
    """Like `check_record`, but with the details of all other integrations, for storing.

    `reuses` only makes the next check of a similar record faster.
    """
    with scoping.lift_limits():
        catalog = catalog or entries.load_catalog(record, revision.integration_id)
        catalog = _select_secrets(catalog, revision, planned_secrets or {})
        if record.attachments and not revision.approved_at:
            catalog = _add_attachment_secrets(catalog, revision, record)
        findings = check(record, catalog, reuses=reuses)
        if any(finding.code == privacy.SECRET_RULE for finding in findings):
            findings = privacy.mark_leaked_secrets(findings, record, _iter_kept_records(revision))
        codes = {finding.code for finding in findings}
        if codes & {alert_routes.MISLEADING_RULE, limits.QUOTA_RULE} and (signed := _find_last_signed(revision)):
            findings = alert_routes.excuse_signed_routes(findings, record, signed.record)
            findings = limits.excuse_signed_quotas(findings, record, signed.record)
        return sort_findings(record, [*merge_equal_findings(findings), *across.list_findings(revision, record)])


def _find_last_signed(revision: Revision) -> Revision | None:
    if revision.approved_at:
        return revision
    approved = Revision.objects.filter(integration_id=revision.integration_id, approved_at__isnull=False)
    return approved.order_by("number").last()


def _select_secrets(catalog: Catalog, revision: Revision, planned_secrets: Mapping[str, str]) -> Catalog:
    """Return the catalog with the secrets in this version's API descriptions.

    The stored ones are those of the unapproved version, so an approved one gets none of them.
    """
    stored_secrets = {} if revision.approved_at else dict(catalog.description_secrets)
    secrets = [(name, places) for name, places in {**stored_secrets, **planned_secrets}.items() if places]
    return dataclasses.replace(catalog, description_secrets=tuple(secrets))


def _add_attachment_secrets(catalog: Catalog, revision: Revision, record: DesignRecord) -> Catalog:
    signed = _find_last_signed(revision)
    secrets = attachment_secrets.locate(record, signed.record if signed else None, catalog.attachment_sizes or ())
    return dataclasses.replace(catalog, attachment_secrets=secrets)


def _iter_kept_records(revision: Revision) -> Iterator[tuple[str, DesignRecord]]:
    """Yield the texts of this integration that were signed or sent for signing, with their version numbers."""
    for review in Review.objects.filter(integration=revision.integration_id).select_related("revision").order_by("pk"):
        is_approved = review.state == Review.State.APPROVED
        yield review.revision.version if is_approved else review.version, review.record


def check_record_cached(revision: Revision, record: DesignRecord) -> list[Finding]:
    """Like `check_record`, but reuses the findings of the last save if it stored this record.

    For pages that respond to a save.
    """
    saved_record, findings = revision.__dict__.get(FINDINGS_ATTRIBUTE, (None, []))
    if saved_record == record:
        return list(findings)
    return check_record(revision, record)


def list_other_editors(revision: Revision, etag: str, *, exclude: Person) -> list[str]:
    """Return the names of other users who saved the version since the state with this ETag, the latest first."""
    save_events = Event.objects.filter(
        chain=revision.integration.slug, kind__in=(SAVED, IMPORTED), subject=format_subject(revision)
    ).order_by("-sequence")[:MAX_SAVES_READ]
    names = []
    for event in save_events:
        details = event.details
        if event.actor_id != exclude.pk:
            names.append(event.actor_name)
        if details["before"]["etag"] == etag:
            break
    return list(dict.fromkeys(names))


def parse(document: Mapping[str, Any]) -> DesignRecord:
    """Parse a document. Raises Invalid with one problem for each invalid value."""
    try:
        return documents.parse(document)
    except InvalidRecord as error:
        raise Invalid(error.problems) from None


def write(integration: Integration, revision: Revision, record: DesignRecord, *, at: datetime) -> None:
    """Write a record to a version and to the index. The caller saves the integration."""
    _store(revision, record, at=at)
    _check_and_index(integration, revision, record, at=at)


def _store(revision: Revision, record: DesignRecord, *, at: datetime) -> None:
    guards.refuse_in_record(record)
    set_record(revision, record, at=at)
    revision.save()


def _check_and_index(integration: Integration, revision: Revision, record: DesignRecord, *, at: datetime) -> None:
    integration.updated_at = at
    findings = scoping.redact(check_record_unredacted(revision, record, reuses=len(record.contracts) > 1))
    revision.__dict__[FINDINGS_ATTRIBUTE] = (record, findings)
    indexing.rewrite(integration, revision, record, findings, at=at)


def set_record(revision: Revision, record: DesignRecord, *, at: datetime) -> None:
    """Update the columns of a version from a record. The caller saves it."""
    revision.document = documents.dump(record)
    revision.format = FORMAT
    revision.content_hash = documents.hash_plain(revision.document)
    revision.section_hashes = documents.hash_sections(record)
    revision.updated_at = at
    revision.__dict__.pop("record", None)


def note_contribution(revision: Revision, *, by: Person, at: datetime) -> None:
    """Record that the user edited the version, and so can't approve it."""
    Contribution.objects.bulk_create([Contribution(revision=revision, person=by, first_at=at)], ignore_conflicts=True)


def copy_editors_from_aside(source: Revision, draft: Revision) -> None:
    """If `source` is put aside, make its editors count as editors of `draft`, which gets its text."""
    for draft_aside in DraftAside.objects.filter(revision=source):
        rows = [
            Contribution(revision=draft, person_id=key, first_at=draft_aside.put_aside_at)
            for key in draft_aside.editor_ids
        ]
        Contribution.objects.bulk_create(rows, ignore_conflicts=True)


def format_subject(revision: Revision) -> str:
    """Return the subject of audit events about a version."""
    return f"integration/{revision.integration.slug}/{revision.version}"


def replace(
    integration: Integration,
    draft: Revision,
    record: DesignRecord,
    *,
    by: Person,
    kind: str = SAVED,
    event_data: Mapping[str, Any] | None = None,
    identities: Identities | None = None,
    entry: DraftEdit | None = None,
) -> Revision:
    """Replace the record of a draft whose rows the caller has locked. Nothing happens if it is unchanged.

    Without `identities`, the items are matched as in a comparison. `entry` becomes the line of the draft's history.
    """
    before = draft.record
    old_hash = draft.content_hash
    old_etag = draft.etag
    document = documents.dump(record)
    new_hash = documents.hash_plain(document)
    if new_hash == old_hash:
        return draft
    now = timezone.now()
    draft.lock_version += 1
    if identities is None:
        identities = draft.identities.follow(before, record)
    if entry is None:
        entry = DraftEdit(kind=_KINDS_OF_EDIT.get(kind, DraftEdit.Kind.SAVE))
    flat = FlatDraft.from_document(document, identities)
    draft_history.append(draft, flat, entry, by=by, at=now)
    write(integration, draft, record, at=now)
    integration.save()
    note_contribution(draft, by=by, at=now)
    data = {
        **(event_data or {}),
        "before": {"etag": old_etag, "content_hash": old_hash},
        "after": {"etag": draft.etag, "content_hash": draft.content_hash},
        "changes": summarize_changes(before, record),
    }
    events.record(kind, by=by, integration=integration, subject=format_subject(draft), data=data)
    return draft


def summarize_changes(before: DesignRecord, after: DesignRecord) -> list[dict[str, str]]:
    """Summarize the changes for the audit log. The event also contains hashes of the full content."""
    changes = compare(before, after)
    summaries = [
        {
            "path": secret_text.mask_unfinished(change.path),
            "kind": change.kind,
            "before": _shorten(change.before),
            "after": _shorten(change.after),
        }
        for change in changes[:MAX_LOGGED_CHANGES]
    ]
    if len(changes) > MAX_LOGGED_CHANGES:
        summaries.append({"path": "", "kind": f"{len(changes) - MAX_LOGGED_CHANGES} more", "before": "", "after": ""})
    return summaries


def _shorten(value: Any) -> str:
    if value is None:
        return ""
    value = secret_text.change_texts(value, secret_text.mask_unfinished)
    text = value if isinstance(value, str) else documents.to_canonical_bytes(value).decode()
    return shorten_text(text, MAX_LOGGED_VALUE_LENGTH)


def _refuse_retired(integration: Integration) -> None:
    if integration.state == Integration.State.RETIRED:
        raise Conflict(f"{integration.name} is retired and can't be changed.", "Create a new integration.")


def require_open(integration: Integration, revision: Revision) -> None:
    _refuse_retired(integration)
    if revision.state == Revision.State.IN_REVIEW:
        raise Conflict(
            f"Version {revision.version} is in review and can't be edited.",
            "Withdraw the review on its page in the console, to edit it. Signatures given so far become void.",
        )
    if revision.state != Revision.State.DRAFT:
        state = "approved" if revision.approved_at else "discarded"
        raise Conflict(f"Version {revision.version} is {state} and can't be changed.", "Start a new draft.")


def require_fresh(revision: Revision, if_match: str) -> None:
    if if_match.strip() != revision.etag:
        raise Stale(revision.etag, revision.document)
