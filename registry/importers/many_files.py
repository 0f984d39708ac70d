"""Imports a folder: finds the files to start from, reads each with those it refers to, and combines the results."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ..record.base import MAX_LIST_LENGTH
from ..record.documents import MAX_DOCUMENT_SIZE
from ..record.findings import InvalidRecord
from .base import MAX_GROUPS, MAX_NOTES, Description, Imported, ImportOptions, Note
from .files import MAX_FILE_SIZE, refuse, text_in
from .fitting import slug, system_name, unique
from .folders import Folder, MainFile, in_file, stem
from .formats import importer_of
from .one_file import IMPORTERS, read, taken_out
from .system_guesses import guessed_sides

__all__ = ["read_folder", "read_main_file"]

EXTENSIONS = (".json", ".yaml", ".yml", ".avsc", ".proto", ".graphql", ".graphqls", ".gql", ".md", ".markdown")
LISTS = ("contracts", "events", "topics")
MAX_MAIN_FILES = 200
CHOOSE = "Choose it as the main file to import it."
API, AVRO, SCHEMA, RECORD, PROSE = range(5)
"""Kinds of files. A folder is imported from the first kind it has; Avro schemas are also imported beside an API."""
_SERVICE = re.compile(r"\bservice\s+\w+\s*\{")


def read_folder(folder: Folder, format: str | None = None, asked: ImportOptions = ImportOptions()) -> Imported:  # noqa: A002, B008
    """Read the descriptions in a folder, or only `asked.main`. Raises InvalidRecord with file and line."""
    if folder.main is not None:
        return read_main_file(MainFile(folder, folder.main), format, asked)
    kinds = dict(_kinds(folder))
    paths = [_chosen(folder, asked.main)] if asked.main else _main_files(folder, kinds)
    results = _read_each(folder, paths, asked)
    whole, *others = (found for _, found in results)
    for (main, _), other in zip(results[1:], others, strict=True):
        whole = _combined(whole, other, main.path)
    used = {path for main, _ in results for path in (main.path, *main.used)}
    unused = [_unused(folder, path, kinds, asked) for path in sorted(folder.files) if path not in used]
    choices = tuple(sorted(kinds, key=lambda path: (kinds[path], path))[:MAX_MAIN_FILES])
    return replace(_with_notes(whole, unused), main_files=choices)


def _kinds(folder: Folder) -> Iterator[tuple[str, int]]:
    for path in sorted(each for each in folder.files if each.lower().endswith(EXTENSIONS)):
        try:
            text = folder.text(path)
            name = importer_of(text, path, IMPORTERS).name
        except InvalidRecord:
            continue
        if name == "proto":
            yield path, API if _SERVICE.search(text) else SCHEMA
        elif name == "event":
            yield path, AVRO if path.lower().endswith(".avsc") else SCHEMA
        else:
            yield path, {"record": RECORD, "markdown": PROSE}.get(name, API)


def _chosen(folder: Folder, main: str) -> str:
    found = [main] if main in folder.files else [each for each in folder.files if each.endswith(f"/{main}")]
    if len(found) != 1:
        refuse(f"has {len(found) or 'no'} files named {main[:200]}", "Give the path of the main file in the folder.")
    return found[0]


def _main_files(folder: Folder, kinds: dict[str, int]) -> list[str]:
    first = min(kinds.values(), default=None)
    if first != API:
        # A file in another encoding may be the description that the others belong to.
        for path, content in folder.files.items():
            if path.lower().endswith(EXTENSIONS) and path not in kinds and content.strip():
                folder.text(path)
    if first is None:
        refuse("contains no file in a supported format", f"Add one of: {', '.join(each.label for each in IMPORTERS)}.")
    wanted = (first, first + 1) if first <= AVRO else (first,)
    paths = sorted((path for path in kinds if kinds[path] in wanted), key=lambda path: (kinds[path], path.count("/")))
    return paths[: MAX_MAIN_FILES if first < RECORD else 1]


def _read_each(folder: Folder, paths: list[str], asked: ImportOptions) -> list[tuple[MainFile, Imported]]:
    """Read the files that no other one refers to. Files that several of them need count each time."""
    results: list[tuple[MainFile, Imported]] = []
    read_bytes = written = 0
    for path in paths:
        if read_bytes > MAX_FILE_SIZE or written > 2 * MAX_DOCUMENT_SIZE:
            break
        if any(path in main.used for main, _ in results):
            continue
        main = MainFile(folder, path)
        with in_file(path):
            found = _named(read_main_file(main, None, asked), path)
        results = [*(each for each in results if each[0].path not in main.used), (main, found)]
        read_bytes += sum(len(folder.files[each]) for each in {path, *main.used})
        written += len(json.dumps(found.document))
        if not asked.sides.own and (sides := guessed_sides(found)):
            asked = replace(asked, sides=sides)
    return results


def read_main_file(main: MainFile, format: str | None, asked: ImportOptions) -> Imported:  # noqa: A002
    """Read one file with those that it refers to."""
    folder = main.folder
    found = read(text_in(folder.files[main.path]), main.path, format, replace(asked, file=main))
    others = sorted(main.used - {main.path})
    hidden = [replace(note, file=path) for path in others for note in taken_out(folder.text(path))]
    guesses = [
        Note(None, "", "", f"{reference[:200]} was not found. {path} has the same name and is used.", "guessed")
        for reference, path in list(main.guesses.items())[:MAX_NOTES]
    ]
    found = replace(
        found, understood=(*found.understood, *guesses), left_out=(*found.left_out, *hidden), missing=(*main.missing,)
    )
    if found.reference is None:
        return found
    contracts = found.document.get("contracts", [])
    name = contracts[0]["name"] if contracts else system_name(found.title) or slug(stem(main.path)) or found.format
    files = {path: folder.files[path] for path in (main.path, *others)}
    left = tuple(each for each in found.left_out if each.kind == "left")
    description = Description(
        name, found.format, found.title or name, files, found.document, left, asked, found.reference, found.interface
    )
    return replace(found, descriptions=(description,))


def _named(found: Imported, path: str) -> Imported:
    understood, left_out = (
        tuple(replace(note, file=note.file or path) for note in notes) for notes in (found.understood, found.left_out)
    )
    return replace(found, understood=understood, left_out=left_out)


def _combined(whole: Imported, other: Imported, path: str) -> Imported:
    document = other.document | whole.document
    for section in LISTS:
        own = whole.document.get(section, [])
        if items := own + [each for each in other.document.get(section, []) if each not in own]:
            document[section] = items
    if obstacle := _obstacle(document):
        note = Note(None, "", "", f"{path} is not imported: {obstacle}. {CHOOSE}", "left", path)
        return _with_notes(whole, [note])
    if whole.document["overview"]["type"] != other.document["overview"]["type"]:
        document["overview"] = document["overview"] | {"type": "bidirectional"}
    taken = {each.name for each in whole.descriptions}
    return replace(
        whole,
        document=document,
        understood=whole.understood + other.understood,
        left_out=whole.left_out + other.left_out,
        groups=(whole.groups + other.groups)[:MAX_GROUPS],
        descriptions=(
            *whole.descriptions,
            *(replace(each, name=unique(each.name, taken)) for each in other.descriptions),
        ),
        missing=whole.missing + other.missing,
    )


def _with_notes(found: Imported, notes: list[Note]) -> Imported:
    """Add notes about the folder. The first description keeps them too, for imports without a preview."""
    left = tuple(each for each in notes if each.kind == "left")
    first = [replace(each, left_out=each.left_out + left) for each in found.descriptions[:1]]
    return replace(found, left_out=(*found.left_out, *notes), descriptions=(*first, *found.descriptions[1:]))


def _obstacle(document: dict[str, Any]) -> str:
    for section in LISTS:
        names = [each.get("name") for each in document.get(section, [])]
        if len(names) > MAX_LIST_LENGTH:
            return f"a record has at most {MAX_LIST_LENGTH} {section}"
        if len(set(names)) < len(names):
            return f"another file describes {max(names, key=names.count)} differently"
    return "the record would be too large" if len(json.dumps(document)) > 0.95 * MAX_DOCUMENT_SIZE else ""


def _unused(folder: Folder, path: str, kinds: dict[str, int], asked: ImportOptions) -> Note:
    if asked.main or not path.lower().endswith(EXTENSIONS) or kinds.get(path) == PROSE:
        return Note(1, "", "", "Not read: no imported file refers to this file.", "passed", path)
    try:
        importer_of(folder.text(path), path, IMPORTERS)
    except InvalidRecord as refused:
        return Note(
            1, "", "", f"Not read: no imported file refers to this file ({refused.problems[0].message}).", "left", path
        )
    return Note(1, "", "", f"Not read: no imported file refers to this file. {CHOOSE}", "left", path)
