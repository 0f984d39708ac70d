"""Imports a folder: finds the files to start from, reads each with those it refers to, and combines the results."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.documents import MAX_DOCUMENT_SIZE
from registry.design.record.findings import InvalidRecord

from .base import Description, ImportOptions, ImportResult, Note
from .coercion import make_unique, to_slug, to_system_name
from .descriptions.proto import list_service_names
from .documents.design_document import MARKDOWN
from .formats import detect_importer
from .one_file import IMPORTERS, read, report_hidden_characters
from .reading.conversion import ARCHIVE_ENDINGS, PAGE_ENDINGS, STORAGE_ENDINGS, convert
from .reading.files import MAX_FILE_SIZE, refuse
from .reading.folders import Folder, MainFile, get_stem, in_file
from .report import MAX_GROUPS, MAX_NOTES
from .system_guesses import guess_sides

EXTENSIONS = (".json", ".yaml", ".yml", ".avsc", ".proto", ".graphql", ".graphqls", ".gql", ".md", ".markdown")
LISTS = ("contracts", "events", "topics")
MAX_MAIN_FILES = 200
MAIN_FILE_ADVICE = "Choose it as the main file to import it."
API, AVRO, SCHEMA, RECORD, PROSE = range(5)
"""Kinds of files. A folder is imported from the first kind it has; Avro schemas are also imported beside an API."""
_SERVICE = re.compile(r"\bservice\s+\w+\s*\{")


def read_folder(folder: Folder, format: str | None = None, options: ImportOptions = ImportOptions()) -> ImportResult:  # noqa: A002, B008
    """Read the descriptions in a folder, or only `options.main`. Raises InvalidRecord with file and line."""
    if folder.main is not None:
        return read_main_file(MainFile(folder, folder.main), format, options)
    kinds = dict(_classify_files(folder))
    paths = [_find_requested_file(folder, options.main)] if options.main else _select_main_files(folder, kinds)
    results = _read_each(folder, paths, options)
    # The preview offers the operations of GraphQL or other groups, never both.
    is_graphql = results[0][1].format == "graphql"
    groups = sum((imported.groups for _, imported in results if (imported.format == "graphql") == is_graphql), ())
    offers = sum((imported.offers for _, imported in results if (imported.format == "graphql") == is_graphql), ())
    names = list_service_names(options.only)
    if chosen := [main for main, imported in results if _has_service(imported, names)]:
        results = [(main, imported) for main, imported in results if main in chosen or imported.format != "proto"]
        services = {group.name for group in groups}.difference(names)
        offers = tuple(replace(offer, is_selected=False) if offer.selector in services else offer for offer in offers)
    combined, *others = (imported for _, imported in results)
    for (main, _), other in zip(results[1:], others, strict=True):
        combined = _combine(combined, other, main.path)
    used = {path for main, _ in results for path in (main.path, *main.used, *main.attached)}
    unused = [_build_unused_note(folder, path, kinds, options) for path in sorted(folder.files) if path not in used]
    choices = tuple(sorted(kinds, key=lambda path: (kinds[path], path))[:MAX_MAIN_FILES])
    if not is_graphql:
        groups = groups[:MAX_GROUPS]
    return replace(_add_notes(combined, unused), main_files=choices, groups=groups, offers=offers)


def _has_service(imported: ImportResult, names: set[str]) -> bool:
    return imported.format == "proto" and any(group.name in names for group in imported.groups)


def _classify_files(folder: Folder) -> Iterator[tuple[str, int]]:
    yield from ((path, PROSE) for path in sorted(folder.files) if path.lower().endswith((".docx", *PAGE_ENDINGS)))
    for path in sorted(folder.files):
        if path.lower().endswith((*ARCHIVE_ENDINGS, *STORAGE_ENDINGS)) and folder.is_converted(path):
            yield path, PROSE
    for path in sorted(name for name in folder.files if name.lower().endswith(EXTENSIONS)):
        try:
            text = folder.read_text(path)
            name = detect_importer(text, path, IMPORTERS).name
        except InvalidRecord:
            continue
        if name == "proto":
            yield path, API if _SERVICE.search(text) else SCHEMA
        elif name == "event":
            yield path, AVRO if path.lower().endswith(".avsc") else SCHEMA
        else:
            yield path, {"record": RECORD, "markdown": PROSE}.get(name, API)


def _find_requested_file(folder: Folder, main: str) -> str:
    matches = [main] if main in folder.files else [path for path in folder.files if path.endswith(f"/{main}")]
    if len(matches) != 1:
        refuse(f"has {len(matches) or 'no'} files named {main[:200]}", "Give the path of the main file in the folder.")
    return matches[0]


def _select_main_files(folder: Folder, kinds: dict[str, int]) -> list[str]:
    first = min(kinds.values(), default=None)
    if first != API:
        # A file in another encoding may be the description that the others belong to.
        for path, content in folder.files.items():
            if path.lower().endswith(EXTENSIONS) and path not in kinds and content.strip():
                folder.read_text(path)
    if first is None:
        refuse(
            "contains no file in a supported format",
            f"Add one of: {', '.join(importer.label for importer in IMPORTERS)}.",
        )
    # Avro schemas are imported beside an API, and other schemas beside Avro schemas.
    main_kinds = (first, first + 1) if first <= AVRO else (first,)
    paths = sorted(
        (path for path in kinds if kinds[path] in main_kinds), key=lambda path: (kinds[path], path.count("/"))
    )
    return paths[: MAX_MAIN_FILES if first < RECORD else 1]


def _read_each(folder: Folder, paths: list[str], options: ImportOptions) -> list[tuple[MainFile, ImportResult]]:
    """Read the files that no other one refers to. Files that several of them need count each time."""
    results: list[tuple[MainFile, ImportResult]] = []
    read_bytes = document_bytes = 0
    for path in paths:
        if read_bytes > MAX_FILE_SIZE or document_bytes > 2 * MAX_DOCUMENT_SIZE:
            break
        if any(path in main.used for main, _ in results):
            continue
        main = MainFile(folder, path)
        with in_file(path):
            imported = _set_note_files(read_main_file(main, None, options), path)
        results = [*(entry for entry in results if entry[0].path not in main.used), (main, imported)]
        read_bytes += sum(len(folder.files[name]) for name in {path, *main.used})
        document_bytes += len(json.dumps(imported.document))
        if not options.sides.own and (sides := guess_sides(imported)):
            options = replace(options, sides=sides)
    return results


def read_main_file(main: MainFile, format: str | None, options: ImportOptions) -> ImportResult:  # noqa: A002
    """Read one file with those that it refers to."""
    folder = main.folder
    chosen_format = MARKDOWN.name if folder.is_converted(main.path) else format
    imported = read(folder.decode(main.path), main.path, chosen_format, replace(options, file=main))
    others = sorted(main.used - {main.path})
    hidden = [replace(note, file=path) for path in others for note in report_hidden_characters(folder.read_text(path))]
    losses = convert(folder.files[main.path], folder.encoding)[1] if folder.is_converted(main.path) else []
    lost = [Note(None, "", "", loss, "left") for loss in losses]
    for file, line, reference in main.missing_documentation[:MAX_NOTES]:
        text = f"The documentation in {reference[:200]} is not among the files. To keep it, import the whole folder."
        lost.append(Note(line, "", "", text, "left", "" if file == main.path else file))
    guesses = [
        Note(None, "", "", f"{reference[:200]} was not found. {path} has the same name and is used.", "guessed")
        for reference, path in list(main.guesses.items())[:MAX_NOTES]
    ]
    imported = replace(
        imported,
        understood=(*imported.understood, *guesses),
        left_out=(*lost, *imported.left_out, *hidden),
        missing=(*main.missing,),
    )
    if imported.reference is None:
        return imported
    contracts = imported.document.get("contracts", [])
    if contracts:
        name = contracts[0]["name"]
    else:
        name = to_system_name(imported.title) or to_slug(get_stem(main.path)) or imported.format
    files = {path: folder.files[path] for path in (main.path, *others)}
    left_out = tuple(note for note in imported.left_out if note.kind == "left")
    description = Description(
        name,
        imported.format,
        imported.title or name,
        files,
        imported.document,
        left_out,
        replace(options, encoding=folder.encoding),
        imported.reference,
        imported.build_api,
        "" if options.main else folder.archive_name,
    )
    return replace(imported, descriptions=(description,))


def _set_note_files(imported: ImportResult, path: str) -> ImportResult:
    understood, left_out = (
        tuple(replace(note, file=note.file or path) for note in notes)
        for notes in (imported.understood, imported.left_out)
    )
    return replace(imported, understood=understood, left_out=left_out)


def _combine(base: ImportResult, other: ImportResult, path: str) -> ImportResult:
    document = other.document | base.document
    for section in LISTS:
        existing = base.document.get(section, [])
        if items := existing + [entry for entry in other.document.get(section, []) if entry not in existing]:
            document[section] = items
    if obstacle := _find_obstacle(document):
        note = Note(None, "", "", f"{path} is not imported: {obstacle}. {MAIN_FILE_ADVICE}", "left", path)
        return _add_notes(base, [note])
    if base.document["overview"]["type"] != other.document["overview"]["type"]:
        document["overview"] = document["overview"] | {"type": "bidirectional"}
    used_names = {description.name for description in base.descriptions}
    return replace(
        base,
        document=document,
        understood=base.understood + other.understood,
        left_out=base.left_out + other.left_out,
        descriptions=(
            *base.descriptions,
            *(
                replace(description, name=make_unique(description.name, used_names))
                for description in other.descriptions
            ),
        ),
        missing=base.missing + other.missing,
    )


def _add_notes(imported: ImportResult, notes: list[Note]) -> ImportResult:
    """Add notes about the folder. The first description keeps them too, for imports without a preview."""
    left_out = tuple(note for note in notes if note.kind == "left")
    first = [
        replace(description, left_out=description.left_out + left_out) for description in imported.descriptions[:1]
    ]
    return replace(imported, left_out=(*imported.left_out, *notes), descriptions=(*first, *imported.descriptions[1:]))


def _find_obstacle(document: dict[str, Any]) -> str:
    """Return why this combination of files can't be one record, or ""."""
    for section in LISTS:
        names = [entry.get("name") for entry in document.get(section, [])]
        if len(names) > MAX_LIST_LENGTH:
            return f"a record has at most {MAX_LIST_LENGTH} {section}"
        if len(set(names)) < len(names):
            return f"another file describes {max(names, key=names.count)} differently"
    return "the record would be too large" if len(json.dumps(document)) > 0.95 * MAX_DOCUMENT_SIZE else ""


def _build_unused_note(folder: Folder, path: str, kinds: dict[str, int], options: ImportOptions) -> Note:
    if options.main or not path.lower().endswith(EXTENSIONS) or kinds.get(path) == PROSE:
        return Note(1, "", "", "Not read: no imported file refers to this file.", "passed", path)
    try:
        detect_importer(folder.read_text(path), path, IMPORTERS)
    except InvalidRecord as error:
        return Note(
            1, "", "", f"Not read: no imported file refers to this file ({error.problems[0].message}).", "left", path
        )
    return Note(1, "", "", f"Not read: no imported file refers to this file. {MAIN_FILE_ADVICE}", "left", path)
