"""Updates an integration from the new state of an API description, without a preview. Changes go to a draft.

`read` turns files into descriptions, with the options of their last import. `apply` merges those into the record.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from django.db import transaction

from registry import importers
from registry.access import permissions
from registry.authoring import comparisons, descriptions, revisions, starting, uploads
from registry.design.attached_files import compute_digest
from registry.design.diff import compare
from registry.design.record import documents, pointers
from registry.design.record.findings import Problem
from registry.importers import Folder, ImportOptions, ImportResult, Sides, event_answers, updates
from registry.importing import description_matching, open_questions, operation_ticks
from registry.models import Description, Integration, Person, Revision, locks
from registry.support.errors import Conflict, Invalid
from registry.support.validation import Validator


@dataclass(frozen=True, slots=True)
class Selection:
    """What to read, and into which contract. What is empty stays as in the last import."""

    contract: str = ""
    only: tuple[str, ...] = ()
    """The ticks: the operations, tags or channels to import."""
    main_file: str = ""
    topic: str = ""
    envelope: str = ""


def read(integration: Integration, folder: Folder, selection: Selection) -> list[importers.Description]:
    """Read files with the names that they have in an integration. Nothing is saved. Raises Invalid.

    The stored options belong to a description's name, which is only known after a first reading. So the files are read
    again if those options select other operations, or change how messages are read.
    """
    current = integration.current
    assert current is not None
    if selection.contract:
        validator = Validator()
        validator.clean_slug("contract", selection.contract)
        validator.raise_if_invalid()
    stored_by_name = _load_by_name(current)
    if integration.in_force and integration.in_force != current:
        # A description that the draft has lost may return.
        stored_by_name = _load_by_name(integration.in_force) | stored_by_name
    folder.encoding = folder.encoding or _recall_encoding(folder, stored_by_name.values())
    first_options = _build_options(stored_by_name.get(selection.contract), selection)
    # Read without the stored ticks first: only the whole file shows where the provider has moved their operations.
    first_options = replace(first_options, only=selection.only)
    imported = _read(folder, first_options)
    if selection.contract and len(imported.descriptions) > 1:
        raise Invalid(
            [Problem("contract", "can't be given for several descriptions", "Name a main file, or no contract.")]
        )
    name = selection.contract or description_matching.find_names(current, imported.descriptions, stored_by_name)[0]
    options = _build_options(stored_by_name.get(name), selection)
    if name in stored_by_name and not selection.only:
        moved_ticks = operation_ticks.follow_moved(options.only, stored_by_name[name].document, imported)
        options = replace(options, only=moved_ticks)
    options = replace(options, sides=_choose_sides(current, imported, options.sides))
    if options.only != first_options.only or (
        options != first_options
        and {"asyncapi", "event"} & {description.format for description in imported.descriptions}
    ):
        imported = _read(folder, options)
    guessed_sides = importers.guess_sides(imported) or Sides()
    _refuse_empty(replace(imported.descriptions[0], options=options))
    _, *other_names = description_matching.find_names(current, imported.descriptions, stored_by_name)
    incoming = []
    for description, own_name in zip(imported.descriptions, (name, *other_names), strict=True):
        archive_name = "" if selection.contract else description.archive_name
        selected = replace(description, options=replace(options, encoding=folder.encoding), archive_name=archive_name)
        incoming.append(updates.adapt_description(selected, guessed_sides, options.sides, own_name))
    _refuse_unread(folder, incoming, _load_by_name(current))
    return incoming


def _refuse_unread(folder: Folder, incoming: list[importers.Description], stored: dict[str, Description]) -> None:
    """Refuse a file that used to be a description and is none now.

    A failed download leaves an empty file or an error page, which must not pass for a deleted description.
    """
    read_paths = {path for description in incoming for path in description.files}
    for deleted in description_matching.list_deleted(incoming, stored):
        path = deleted.paths[0] if deleted.paths[0] in folder.files else folder.find_by_name(deleted.paths[0])
        if path and path not in read_paths:
            fix = f"Send the right file. To remove {deleted.name}, delete its file."
            raise Invalid([Problem(path, "was an API description, and is not read as one now", fix)])


@transaction.atomic
def apply(
    integration: Integration,
    incoming: list[importers.Description],
    *,
    by: Person,
    force: bool = False,
    environments: Mapping[str, str] | None = None,
) -> Revision | None:
    """Save what changed to the open draft or a new one, and return it. Return None if nothing changed.

    `environments` are those chosen for new base URLs. Without `force`, nothing is saved if that would replace an edit
    in a draft that other people work on.
    """
    permissions.require_writer(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    assert locked_integration.current is not None
    stored_by_name = _load_by_name(locked_integration.current)
    decisions = updates.Decisions(environments=environments or {}, prefers_file=True)
    changed_descriptions = [
        description
        for description in incoming
        if _is_changed(locked_integration.current, stored_by_name.get(description.name), description, decisions)
    ]
    deleted_descriptions = description_matching.list_deleted(incoming, stored_by_name)
    if not changed_descriptions and not deleted_descriptions:
        return None
    draft = (
        revisions.start_draft(locked_integration, by=by)
        if locked_integration.current_id == locked_integration.in_force_id
        else locked_integration.current
    )
    document = documents.dump(draft.record)
    for deleted in deleted_descriptions:
        update = updates.apply_removal(document, deleted.document, [description.document for description in incoming])
        if not force:
            _refuse_lost_edits(draft, update.overwritten, by=by)
        document = update.document
        descriptions.remove(draft, deleted.name, by=by)
    for description in changed_descriptions:
        previous = stored_by_name.get(description.name)
        if previous is None and draft.based_on and (previous := _load_by_name(draft.based_on).get(description.name)):
            document = updates.undo_removal(document, previous.document, documents.dump(draft.based_on.record))
        update, remarks = _plan_update(document, previous, description, decisions)
        if not force:
            _refuse_lost_edits(draft, update.overwritten, by=by)
        document = update.document
        descriptions.save(draft, description, by=by, remarks=remarks)
    first = (changed_descriptions or incoming)[0]
    path, content = next(iter(first.files.items()))
    source = uploads.Source(path or first.name, compute_digest(content), first.format)
    saved_draft = revisions.save(draft, document, by=by, if_match=draft.etag, source=source)
    if saved_draft.etag == draft.etag:
        # A page that was opened before must not submit a description that no one has seen.
        saved_draft.lock_version += 1
        saved_draft.save(update_fields=("lock_version",))
    return saved_draft


def _is_changed(
    current: Revision, stored: Description | None, description: importers.Description, decisions: updates.Decisions
) -> bool:
    """Whether the description has to be saved. The same files only count with an answer that fills a blank."""
    if stored is None or not descriptions.is_same(stored, description):
        return True
    options, last_options = description.options, comparisons.get_import_options(stored)
    if not decisions.environments and (options.topic, options.envelope) == (last_options.topic, last_options.envelope):
        return False
    document = documents.dump(current.record)
    update, _ = _plan_update(document, stored, description, decisions)
    return bool(update.document != document)


def _plan_update(
    document: updates.Values,
    previous: Description | None,
    description: importers.Description,
    decisions: updates.Decisions,
) -> tuple[updates.Update, list[str]]:
    """Return the update, and a sentence for each conflict and each question without an answer."""
    record = revisions.parse(document)
    new = event_answers.add_envelope(description.document, description.options.envelope, record)
    old = previous.document if previous else {}
    update = updates.apply_description(
        document, old, updates.select_sections([new]), decisions, starting.load_environments()
    )
    questions = open_questions.iter_open_values(update.urls, event_answers.list_open_envelopes(new, record))
    return update, [*update.describe_conflicts(), *(note.text for note in questions)]


def _load_by_name(revision: Revision) -> dict[str, Description]:
    return {description.name: description for description in Description.objects.for_revision(revision)}


def _refuse_lost_edits(draft: Revision, overwritten_paths: list[str], *, by: Person) -> None:
    """Refuse to overwrite other people's edits in a draft. Unlike approved edits, no version would keep them."""
    if not overwritten_paths or draft.state != Revision.State.DRAFT:
        return
    contributions = draft.contributions.filter(person__is_machine=False).exclude(person=by)
    names = [contribution.person.name for contribution in contributions.select_related("person").order_by("first_at")]
    changes = compare(draft.based_on.record if draft.based_on else None, draft.record)
    lost_paths = [path for path in overwritten_paths if any(_overlap(path, change.path) for change in changes)]
    if names and lost_paths:
        raise Conflict(
            f"{', '.join(names)} edited draft {draft.version}, and the description would replace {lost_paths[0]}.",
            "Import the description on the page of the draft, or send it with sync --force.",
        )


def _overlap(path: str, other_path: str) -> bool:
    shorter, longer = sorted((pointers.split(path), pointers.split(other_path)), key=len)
    return longer[: len(shorter)] == shorter


def _recall_encoding(folder: Folder, stored: Iterable[Description]) -> str:
    """Return the encoding that was named for a file of the same name."""
    for description in stored:
        if folder.find_by_name(description.paths[0]) and description.options.get("encoding"):
            return str(description.options["encoding"])
    return ""


def _build_options(stored: Description | None, selection: Selection) -> ImportOptions:
    last_options = comparisons.get_import_options(stored) if stored else ImportOptions()
    return replace(
        last_options,
        only=selection.only or last_options.only,
        main=selection.main_file,
        topic=selection.topic or last_options.topic,
        envelope=selection.envelope or last_options.envelope,
    )


def _read(folder: Folder, options: ImportOptions) -> ImportResult:
    only_file = folder.main or "the files"
    with uploads.convert_errors(only_file):
        imported = importers.read_folder(folder, None, options)
    for file, line, reference in imported.missing[:1]:
        message = f"line {line or 1}: refers to {reference[:200]}, which is missing"
        fix = "Add that file, or correct the reference."
        if folder.is_upload and folder.main is not None:
            fix = "Only one file was sent. Send the folder that contains both."
        raise Invalid([Problem(file, message, fix)])
    if not imported.descriptions:
        if imported.format == "postman":
            raise Invalid([Problem(only_file, "contains a credential", "Replace it with an environment variable.")])
        raise Invalid([Problem(only_file, "is not an API description", "Import it on the page of the draft.")])
    return imported


def _refuse_empty(description: importers.Description) -> None:
    """Refuse a description without operations, events or topics.

    A truncated file or a wrong selection would otherwise remove all operations.
    """
    contracts = description.document.get("contracts", [])
    has_calls = any(contract.get("operations") or contract.get("definition") for contract in contracts)
    if not (has_calls or description.document.get("events") or description.document.get("topics")):
        message = "has no operations or channels" + (" that match the selection" if description.options.only else "")
        raise Invalid(
            [Problem(next(iter(description.files)), message, "Check the file and the selected tags or paths.")]
        )


def _choose_sides(revision: Revision, imported: ImportResult, last_sides: Sides) -> Sides:
    """Return the sides of the last import. Missing systems come from the record, the described side from the file."""
    guessed_sides = importers.guess_sides(imported) or Sides()
    systems_by_role = {party.role: party.system for party in reversed(revision.record.parties)}
    return Sides(
        last_sides.provider or systems_by_role.get("provider") or "",
        last_sides.consumer or systems_by_role.get("consumer") or "",
        last_sides.described or guessed_sides.described,
    )
