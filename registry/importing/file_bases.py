"""Finds what a record's file lacks of the registry's approved changes, and what the registry lacks of the file."""

from django.db.models import Q, QuerySet

from registry.design.diff import compare
from registry.design.phrases import join_first
from registry.design.record import documents
from registry.importers.record_files import RecordFile
from registry.models import Contribution, Event, Integration, Person, Revision
from registry.models.audit import IMPORTED

MAX_PATHS = 5
BASE_LENGTH = 16
FORMAT = "record file"


def describe_undone_changes(integration: Integration, file: RecordFile, *, by: Person) -> str:
    """Say which approved changes the file would undo, or return ""."""
    in_force = integration.in_force
    if in_force is None:
        return ""
    if file.base:
        known_version = _find_known_version(integration, file.base, by=by)
    else:
        known_version = _find_version_before_others(integration, by=by)
    known_record = known_version.record if known_version else None
    file_changes = [(change.kind, change.path, change.after) for change in compare(known_record, file.record)]
    paths = []
    for change in compare(known_record, in_force.record):
        if change.kind != "reformatted" and (change.kind, change.path, change.after) not in file_changes:
            paths.append(change.path)
    if not paths:
        return ""
    age = "is older than" if file.base else "has no base, so it may be older than"
    return (
        f"The file {age} version {in_force.version}, and would undo its change of"
        f" {join_first(paths, MAX_PATHS)}. Make that change in the file too."
        f' If you mean to undo it, write base: "{in_force.content_hash[:BASE_LENGTH]}".'
    )


def list_unsaved_parts(integration: Integration, file: RecordFile, *, by: Person) -> list[str]:
    """Return the parts of the file that overwriting it would lose. A part is only safe if the registry has it."""
    saved = {
        "record": _is_record_saved(integration, file, by=by),
        "name": _is_known_name(integration, file.name),
        "justifications": _are_justifications_saved(integration, file.justifications),
        "base": True,
    }
    return [part for part in file.list_parts() if not saved.get(part)]


def _is_known_name(integration: Integration, name: str) -> bool:
    """A file that was pulled before a rename has the earlier name."""
    if name in ("", integration.name):
        return True
    renames = Event.objects.filter(chain=integration.slug, kind="integration.renamed")
    return any(event.details["before"]["name"] == name for event in renames)


def _are_justifications_saved(integration: Integration, justifications: dict[str, str]) -> bool:
    unsaved = {(key, text.strip()) for key, text in justifications.items()}
    if unsaved:
        for submitted in integration.reviews.values_list("justifications", flat=True):
            unsaved -= submitted.items()
    return not unsaved


def _is_record_saved(integration: Integration, file: RecordFile, *, by: Person) -> bool:
    """Whether the file's record is the one that was pulled, or one that was saved since.

    The record of an earlier version is an edit too: someone is about to go back to it.
    """
    content_hash = documents.hash_content(file.record)
    is_newest = integration.current is not None and integration.current.content_hash == content_hash
    if is_newest or content_hash[:BASE_LENGTH] == file.base:
        return True
    known_version = _find_known_version(integration, file.base, by=by) if file.base else None
    since = known_version.created_at if known_version else integration.created_at
    if integration.revisions.filter(content_hash=content_hash, created_at__gte=since).exists():
        return True
    if integration.reviews.filter(content_hash=content_hash, submitted_at__gte=since).exists():
        return True
    # A draft that was saved from the file has been edited since. Its history has the record, unless it was discarded.
    events = Event.objects.filter(chain=integration.slug, at__gte=since)
    for event in _list_file_saves(events.filter(data__contains=content_hash)):
        if _get_saved_hash(event) == content_hash:
            return not events.filter(kind="revision.discarded", sequence__gt=event.sequence).exists()
    return False


def _find_version_before_others(integration: Integration, *, by: Person) -> Revision | None:
    """Return the approved version up to which a file without a base is taken to know what other accounts have saved.

    It knows the last version that the user made from such a file. It also knows a first version that wasn't
    written from the user's files, because creating a record changes nothing that could be undone.
    """
    own_saves = _list_file_saves(Event.objects.filter(chain=integration.slug, actor=by))
    approved = integration.revisions.exclude(approved_at=None).order_by("number")
    known_version = approved.filter(pk__in=_list_versions_from_file(integration, "", own_saves)).last()
    first_version = approved.earliest("number")
    assert first_version.approved_at is not None
    if known_version is None and all(event.at > first_version.approved_at for event in own_saves):
        known_version = first_version
    later_versions = approved.filter(number__gt=known_version.number) if known_version else approved
    foreign_version = later_versions.filter(contributions__in=Contribution.objects.exclude(person=by)).first()
    if foreign_version is None:
        return integration.in_force
    return approved.filter(number__lt=foreign_version.number).last()


def _list_versions_from_file(integration: Integration, base: str, saves: list[Event]) -> list[int]:
    """Return the keys of the approved versions whose record was saved from a file with this base.

    If someone restores such a record, the later version has the same hash, but doesn't come from the file.
    """
    approved = integration.revisions.exclude(approved_at=None).order_by("number")
    versions = list(approved.only("content_hash", "approved_at", "integration_id"))
    keys = []
    for event in saves:
        if event.details["imported"].get("base", "") != base:
            continue
        later_versions = [version for version in versions if version.approved_at and version.approved_at >= event.at]
        if later_versions and later_versions[0].content_hash == _get_saved_hash(event):
            keys.append(later_versions[0].pk)
    return keys


def _list_file_saves(events: QuerySet[Event]) -> list[Event]:
    """Return the events in which a record's file was saved, the newest first."""
    saves = events.filter(kind__in=("integration.created", IMPORTED)).order_by("-sequence")
    return [event for event in saves if event.details.get("imported", {}).get("format") == FORMAT]


def _get_saved_hash(event: Event) -> str:
    return str(event.details.get("after", event.details)["content_hash"])


def _find_known_version(integration: Integration, base: str, *, by: Person) -> Revision | None:
    """Return the newest approved version that the file was pulled from, or that the user has made from this file.

    The second case spares a pipeline from writing a new base back to its repository.
    """
    events = Event.objects.filter(chain=integration.slug, data__contains=base)
    own_keys = _list_versions_from_file(integration, base, _list_file_saves(events.filter(actor=by)))
    approved = integration.revisions.exclude(approved_at=None).order_by("-number")
    if known_version := approved.filter(Q(content_hash__startswith=base) | Q(pk__in=own_keys)).first():
        return known_version
    # The file was pulled from a draft. That knew the version in force at the time.
    first_event = events.order_by("sequence").first()
    return approved.filter(approved_at__lte=first_event.at).first() if first_event else None
