"""Imports a GraphQL schema or operations as a GraphQL contract."""

import re
from collections.abc import Iterator

from graphql.language import DocumentNode, Node, TypeDefinitionNode

from ..definitions import graphql
from ..definitions.flaws import ParseError
from .base import Imported, Importer, ImportOptions, Ledger, Path
from .files import refuse
from .fitting import kebab, line, unique
from .reference.graphql import entries

__all__ = ["GRAPHQL", "read"]

EXTENSIONS = (".graphql", ".graphqls", ".gql")
_IMPORT = re.compile(r"""\s*#\s*import\b[^"']*["']([^"']+\.\w+)["']""")


def read(text: str, asked: ImportOptions) -> Imported:
    """Read a GraphQL document. Raises InvalidRecord with line and column for anything else."""
    files = _with_others(text, asked)
    if len(files) > 1:
        for path, each in files.items():
            _parsed(each, path)
        text = "\n".join(files.values())
    document = _parsed(text, "")
    ledger = _ledger(files)
    at = "contracts[graphql-api]"
    ledger.took((1, "file"), f"{at}.definition.graphql", "The whole source is kept as it is.")
    operations = list(_operations(document, ledger, at))
    _leave_unknown_types(document, ledger)
    if not operations:
        ledger.left((1, "file"), "This file has no query, mutation or subscription: enter the operations yourself.", at)
    contract = {
        "name": "graphql-api",
        "protocol": "graphql",
        "definition": {"graphql": text.strip()},
        "operations": operations,
    }
    return ledger.imported(
        "graphql", {"overview": {"type": "synchronous"}, "contracts": [contract]}, reference=lambda: entries(document)
    )


def _parsed(text: str, path: str) -> DocumentNode:
    try:
        return graphql.parse_document(text)
    except ParseError as flawed:
        refuse(str(flawed), flawed.problem.fix, path)


def _with_others(text: str, asked: ImportOptions) -> dict[str, str]:
    """Return the text and the files that `#import` names. Unless a main file is chosen, a folder is one schema."""
    main = asked.file
    if main is None:
        return {"": text}
    others = [] if asked.main else sorted(each for each in main.folder.files if each.lower().endswith(EXTENSIONS))
    files = {main.path: text} | {path: main.text(path) for path in others if path != main.path}
    waiting = list(files)
    while waiting:
        origin = waiting.pop()
        for number, written in enumerate(files[origin].split("\n"), 1):
            if (found := _IMPORT.match(written)) is None:
                continue
            if (path := main.find(found[1], origin)) is None:
                main.missing.append((origin, number, found[1]))
            elif path not in files:
                files[path] = main.text(path)
                waiting.append(path)
    return files if len(files) > 1 else {"": text}


def _ledger(files: dict[str, str]) -> Ledger:
    """Return a ledger that converts lines of the joined text to those of each file."""
    places = [(path, number + 1) for path, text in files.items() for number in range(text.count("\n") + 1)]
    joined = Ledger.by_line()

    def place(path: Path) -> tuple[str, int | None]:
        number = joined.line_at(path)
        return places[number - 1] if number and number <= len(places) else ("", number)

    return Ledger(lambda path: place(path)[1], joined.shown, lambda path: place(path)[0])


def _operations(document: DocumentNode, ledger: Ledger, at: str) -> Iterator[dict[str, str | None]]:
    taken: set[str] = set()
    for each in graphql.iter_operations(document):
        name = unique(kebab(each.name) or each.kind, taken)
        shown = line(f"{each.kind} {graphql.format_signature(each)}") or each.kind
        ledger.took((each.at.line, each.kind, each.name), f"{at}.operations[{name}]", shown)
        yield {"name": name, "summary": line(each.doc) or shown}


def _leave_unknown_types(document: DocumentNode, ledger: Ledger) -> None:
    declared = {each.name.value for each in document.definitions if isinstance(each, TypeDefinitionNode)}
    for each in document.definitions:
        for field in getattr(each, "fields", None) or ():
            types = [field.type, *(argument.type for argument in getattr(field, "arguments", None) or ())]
            for name in map(graphql.get_type_name, types):
                if name not in graphql.BUILT_IN | declared:
                    ledger.left(_path(field, field.name.value), f"The type {name[:100]} is not declared in this file.")


def _path(node: Node, *names: str) -> Path:
    return (node.loc.start_token.line if node.loc else 1, *names)


def _accepts(filename: str, head: str) -> bool:
    declares = re.search(
        r"^\s*(?:extend\s+)?(?:schema\s*[@{]|type\s+\w+[^=:]*\{|(?:query|mutation)\s+\w+\s*[({])", head, re.M
    )
    return filename.lower().endswith(EXTENSIONS) or declares is not None


GRAPHQL = Importer("graphql", "GraphQL schema", _accepts, read)
