"""Updates an integration from the new state of an API description, without a preview. Changes go to a draft."""

from dataclasses import dataclass, replace

from django.db import transaction

from registry import importers, permissions
from registry.errors import Invalid
from registry.importers import Folder, ImportOptions, ImportResult, Sides, updates
from registry.models import Description, Integration, Person, Revision
from registry.record import documents
from registry.record.findings import Problem
from registry.services import locks
from registry.services.authoring import descriptions, revisions, uploads
from registry.services.text import Reading


@dataclass(frozen=True, slots=True)
class Selection:
    """What to read, and into which contract. Without `only`, the selection of the last import applies."""

    contract: str = ""
    only: tuple[str, ...] = ()
    main_file: str = ""


def read(integration: Integration, folder: Folder, selection: Selection) -> list[importers.Description]:
    """Read files with the names that they have in an integration. Nothing is saved. Raises Invalid."""
    current = integration.current
    assert current is not None
    if selection.contract:
        reading = Reading()
        reading.slug("contract", selection.contract)
        reading.done()
    kept = {each.name: each for each in Description.objects.of(current)}
    tried = _options(kept.get(selection.contract), selection)
    found = _read(folder, tried)
    if selection.contract and len(found.descriptions) > 1:
        raise Invalid(
            [Problem("contract", "can't be given for several descriptions", "Name a main file, or no contract.")]
        )
    name = selection.contract or _name_in(current, found.descriptions[0], kept)
    options = _options(kept.get(name), selection)
    options = replace(options, sides=_sides(current, found, options.sides))
    if options.only != tried.only or (
        options != tried and {"asyncapi", "event"} & {each.format for each in found.descriptions}
    ):
        found = _read(folder, options)
    guessed = importers.guess_sides(found) or Sides()
    first, *others = (replace(each, options=options) for each in found.descriptions)
    _refuse_empty(first)
    return [
        updates.adapt_description(first, guessed, options.sides, name),
        *(updates.adapt_description(each, guessed, options.sides) for each in others),
    ]


@transaction.atomic
def apply(integration: Integration, found: list[importers.Description], *, by: Person) -> Revision | None:
    """Save what changed to the open draft or a new one, and return it. Return None if nothing changed."""
    permissions.require_writer(by, integration)
    held = locks.integration(integration.pk)
    assert held.current is not None
    kept = {each.name: each for each in Description.objects.of(held.current)}
    changed = [each for each in found if not descriptions.is_same(kept.get(each.name), each)]
    if not changed:
        return None
    draft = revisions.start_draft(held, by=by) if held.current_id == held.in_force_id else held.current
    document = documents.dump(draft.record)
    for each in changed:
        updated = updates.apply_update(document, kept[each.name].document if each.name in kept else {}, each.document)
        document = updated.document
        descriptions.save(draft, each, by=by, conflicts=updated.conflicts)
    path, content = next(iter(changed[0].files.items()))
    source = uploads.Source(path or changed[0].name, uploads.digest(content), changed[0].format)
    saved = revisions.save(draft, document, by=by, if_match=draft.etag, source=source)
    if saved.etag == draft.etag:
        # A page that was opened before must not submit a description that no one has seen.
        saved.lock_version += 1
        saved.save(update_fields=("lock_version",))
    return saved


def _options(kept: Description | None, selection: Selection) -> ImportOptions:
    last = descriptions.options_of(kept) if kept else ImportOptions()
    return replace(last, only=selection.only or last.only, main=selection.main_file)


def _read(folder: Folder, options: ImportOptions) -> ImportResult:
    only_file = folder.main or "the files"
    with uploads.as_invalid(only_file):
        found = importers.read_folder(folder, None, options)
    for file, line, reference in found.missing[:1]:
        message = f"line {line or 1}: refers to {reference[:200]}, which is missing"
        raise Invalid([Problem(file, message, "Add that file, or correct the reference.")])
    if not found.descriptions:
        if found.format == "postman":
            raise Invalid([Problem(only_file, "contains a credential", "Replace it with an environment variable.")])
        raise Invalid([Problem(only_file, "is not an API description", "Import it on the page of the draft.")])
    return found


def _refuse_empty(found: importers.Description) -> None:
    """A truncated file or a wrong selection would otherwise remove all operations."""
    contracts = found.document.get("contracts", [])
    has_calls = any(each.get("operations") or each.get("definition") for each in contracts)
    if not (has_calls or found.document.get("events") or found.document.get("topics")):
        message = "has no operations or channels" + (" that match the selection" if found.options.only else "")
        raise Invalid([Problem(next(iter(found.files)), message, "Check the file and the selected tags or paths.")])


def _name_in(revision: Revision, found: importers.Description, kept: dict[str, Description]) -> str:
    """Find the description's contract by its name, its title, or the operations that they share."""
    contracts = {each["name"]: each for each in revision.document.get("contracts", []) if each.get("name")}
    if found.name in kept or found.name in contracts:
        return found.name
    titled = [name for name, each in kept.items() if (each.title, each.format) == (found.title, found.format)]
    own = found.document.get("contracts", [{}])[0]
    calls = set(map(updates.get_call_key, own.get("operations", []))) - {""}
    alike = [
        name
        for name, each in contracts.items()
        if own
        and name not in kept
        and each.get("protocol") == own.get("protocol")
        and (not each.get("operations") or not calls.isdisjoint(map(updates.get_call_key, each["operations"])))
    ]
    return str(next((each[0] for each in (titled, alike) if len(each) == 1), found.name))


def _sides(revision: Revision, found: ImportResult, last: Sides) -> Sides:
    """Return the sides of the last import, or else the parties of the record."""
    guessed = importers.guess_sides(found) or Sides()
    stated = {each.role: each.system for each in reversed(revision.record.parties)}
    return Sides(
        last.provider or stated.get("provider") or guessed.provider,
        last.consumer or stated.get("consumer") or guessed.consumer,
        last.described or guessed.described,
    )
