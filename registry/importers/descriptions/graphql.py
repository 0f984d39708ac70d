"""Imports a GraphQL schema or operations as a GraphQL contract."""

import itertools
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from graphql.language import DocumentNode, TypeDefinitionNode, print_ast

from registry.design.compatibility.graphql import GraphqlApi
from registry.design.definitions import graphql
from registry.design.definitions.graphql_operations import name_operations
from registry.design.definitions.syntax_problems import ParseError
from registry.design.record.base import MAX_LIST_LENGTH

from ..base import DescribedApi, Group, Importer, ImportOptions, ImportResult, Offer, Path
from ..coercion import to_line
from ..reading.files import refuse
from ..reference.graphql import iter_entries
from ..report import ImportReport
from .graphql_excerpts import list_type_names, write_used_part

EXTENSIONS = (".graphql", ".graphqls", ".gql")
MAX_OPERATIONS = 10_000
GROUP_TITLES = {"query": "Queries", "mutation": "Mutations", "subscription": "Subscriptions"}
EXCERPT_COMMENT = "# An excerpt: the scalars stand for types that the API description declares in full."
_IMPORT = re.compile(r"""\s*#\s*import\b[^"']*["']([^"']+\.\w+)["']""")


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a GraphQL document. Raises InvalidRecord with line and column for anything else."""
    files = _collect_files(text, options)
    if len(files) > 1:
        for path, file_text in files.items():
            _parse(file_text, path)
        text = "\n".join(files.values())
    document = _parse(text, "")
    report = _build_report(files)
    pointer = "contracts[graphql-api]"
    offered = list(itertools.islice(graphql.iter_operations(document), MAX_OPERATIONS + 1))
    if len(offered) > MAX_OPERATIONS:
        refuse(f"has more than {MAX_OPERATIONS:,} operations", "Keep the types this integration uses.")
    ticks = list_ticks(options.only)
    named = _select(offered, options.only)
    selected = list(named.values())
    operations = list(itertools.islice(_read_operations(named, report, pointer), MAX_LIST_LENGTH))
    titles = dict.fromkeys(map(_format_title, offered))
    for title in sorted(ticks - titles.keys()):
        report.note_left_out((1, "file"), f"The file has no {title[:100]}.", pointer)
    if rest := selected[MAX_LIST_LENGTH:]:
        note = f"{len(rest):,} more operations are left out: select them by the beginning of their names."
        report.note_left_out((rest[0].at.line, rest[0].kind, rest[0].name), note, pointer)
    source = text.strip()
    names = {(operation.kind, operation.name) for operation in selected[:MAX_LIST_LENGTH]}
    is_cut = ticks and 0 < len(selected) < len(offered) and not graphql.list_queried_words(document)
    if is_cut and graphql.read(used_part := write_used_part(document, names)).document:
        source = used_part
        note = "The record gets the selected operations and their types. The whole schema is compared."
        report.note_taken((1, "file"), f"{pointer}.definition.graphql", note)
    elif graphql.read(source).document is None:
        source = _write_excerpt(document, names)
        note = "The schema is too long for a record, which only gets its operations. The whole schema is compared."
        report.note_left_out((1, "file"), note, f"{pointer}.definition.graphql")
    else:
        report.note_taken((1, "file"), f"{pointer}.definition.graphql", "The whole source is kept as it is.")
    unselected = frozenset(operation.name for operation in offered) - {operation.name for operation in selected}
    if ticks:
        unselected -= graphql.list_queried_words(document)
    _report_unknown_types(document, report)
    if not operations:
        report.note_left_out(
            (1, "file"), "This file has no query, mutation or subscription: enter the operations yourself.", pointer
        )
    contract = {
        "name": "graphql-api",
        "protocol": "graphql",
        "definition": {"graphql": source},
        "operations": operations,
    }
    imported = report.finish(
        "graphql",
        {"overview": {"type": "synchronous"}, "contracts": [contract]},
        offers=_iter_offers(offered, selected),
        reference=lambda: iter_entries(document),
        build_api=lambda: DescribedApi(GraphqlApi(document), unselected),
    )
    return replace(imported, groups=tuple(Group(title, 1) for title in titles))


def list_ticks(only: Iterable[str]) -> set[str]:
    """Return the selectors that name one operation, such as "query search". The others are beginnings of names."""
    return {selector for selector in only if selector.startswith(("query ", "mutation ", "subscription "))}


def _format_title(operation: graphql.Operation) -> str:
    return f"{operation.kind} {operation.real_name or operation.name}"


def _iter_offers(offered: list[graphql.Operation], selected: list[graphql.Operation]) -> Iterator[Offer]:
    selected_titles = set(map(_format_title, selected))
    for operation in offered:
        title = _format_title(operation)
        yield Offer(
            selector=title,
            name=operation.real_name or operation.name,
            is_selected=title in selected_titles,
            group=GROUP_TITLES[operation.kind],
            method=operation.kind,
            summary=to_line(operation.doc, 100) or "",
        )


def _select(offered: list[graphql.Operation], only: tuple[str, ...]) -> dict[str, graphql.Operation]:
    """Return the selected operations by their names in the record.

    A ticked operation's name in the record doesn't depend on which others are ticked.
    """
    ticks = list_ticks(only)
    if not ticks:
        return name_operations(operation for operation in offered if not only or operation.name.startswith(only))
    return {
        name: operation
        for name, operation in name_operations(offered).items()
        if _format_title(operation) in ticks or operation.name.startswith(only)
    }


def _write_excerpt(document: DocumentNode, selected: set[tuple[str, str]]) -> str:
    """Return a valid schema with the signatures of these operations, and only the names of their types."""
    lines_by_root: dict[str, list[str]] = {}
    type_names: set[str] = set()
    for kind, field in graphql.iter_root_fields(document):
        if (kind, field.name.value) in selected:
            arguments = ", ".join(f"{value.name.value}: {print_ast(value.type)}" for value in field.arguments or ())
            signature = f"{field.name.value}({arguments})" if arguments else field.name.value
            lines_by_root.setdefault(graphql.ROOTS[kind], []).append(f"  {signature}: {print_ast(field.type)}\n")
            type_names.update(list_type_names(field))
    roots = [f"type {root} {{\n{''.join(lines)}}}" for root, lines in lines_by_root.items()]
    scalars = [f"scalar {name}" for name in sorted(type_names - graphql.BUILT_IN - lines_by_root.keys())]
    return "\n\n".join([EXCERPT_COMMENT, *roots, "\n".join(scalars)]).strip()


def _parse(text: str, path: str) -> DocumentNode:
    try:
        return graphql.parse_document(text, graphql.MAX_IMPORTED_LENGTH)
    except ParseError as error:
        refuse(str(error), error.problem.fix, path)


def _collect_files(text: str, options: ImportOptions) -> dict[str, str]:
    """Return the text and the files that `#import` names. Unless a main file is chosen, a folder is one schema."""
    main = options.file
    if main is None:
        return {"": text}
    others = [] if options.main else sorted(name for name in main.folder.files if name.lower().endswith(EXTENSIONS))
    files = {main.path: text} | {path: main.read_text(path) for path in others if path != main.path}
    pending = list(files)
    while pending:
        origin = pending.pop()
        for number, line_text in enumerate(files[origin].split("\n"), 1):
            if (match := _IMPORT.match(line_text)) is None:
                continue
            if (path := main.find(match[1], origin)) is None:
                main.missing.append((origin, number, match[1]))
            elif path not in files:
                files[path] = main.read_text(path)
                pending.append(path)
    return files if len(files) > 1 else {"": text}


def _build_report(files: dict[str, str]) -> ImportReport:
    """Return a report that converts lines of the joined text to those of each file."""
    places = [(path, number + 1) for path, text in files.items() for number in range(text.count("\n") + 1)]
    joined = ImportReport.by_line()

    def locate(path: Path) -> tuple[str, int | None]:
        number = joined.line_at(path)
        return places[number - 1] if number and number <= len(places) else ("", number)

    return ImportReport(lambda path: locate(path)[1], joined.format_path, lambda path: locate(path)[0])


def _read_operations(
    operations: dict[str, graphql.Operation], report: ImportReport, pointer: str
) -> Iterator[dict[str, str | None]]:
    for name, operation in operations.items():
        signature = to_line(f"{operation.kind} {graphql.format_signature(operation)}") or operation.kind
        report.note_taken(
            (operation.at.line, operation.kind, operation.name), f"{pointer}.operations[{name}]", signature
        )
        yield {
            "name": name,
            "graphql_type": operation.kind,
            "operation_id": operation.real_name,
            "summary": to_line(operation.doc) or signature,
        }


def _report_unknown_types(document: DocumentNode, report: ImportReport) -> None:
    declared = {node.name.value for node in document.definitions if isinstance(node, TypeDefinitionNode)}
    declared |= graphql.BUILT_IN | graphql.APPSYNC_SCALARS
    for node in document.definitions:
        for field in getattr(node, "fields", None) or ():
            for name in list_type_names(field):
                if name not in declared:
                    path = (field.loc.start_token.line if field.loc else 1, field.name.value)
                    report.note_left_out(path, f"The type {name[:100]} is not declared in this file.")


def _accepts(filename: str, head: str) -> bool:
    declares = re.search(
        r"^\s*(?:extend\s+)?(?:schema\s*[@{]|type\s+\w+[^=:]*\{|(?:query|mutation)\s+\w+\s*[({])", head, re.M
    )
    return filename.lower().endswith(EXTENSIONS) or declares is not None


GRAPHQL = Importer("graphql", "GraphQL schema", _accepts, read, max_length=graphql.MAX_IMPORTED_LENGTH)
