"""Follows the imports of a .proto file, and joins the files of one package to a single source."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace

from registry.design.definitions import proto
from registry.design.definitions.syntax_problems import ParseError

from ..reading.files import refuse
from ..reading.folders import MainFile

MAX_DEPTH = 100
_TOKENS = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[{};]|\w+""", re.DOTALL)
HEADER = ("syntax", "edition", "package", "import", "option")


@dataclass(slots=True)
class ProtoSource:
    """A parsed file, with the path of each import that was found."""

    path: str
    text: str
    parsed: proto.ProtoFile
    import_paths: dict[str, str] = field(default_factory=dict)


def read_with_imports(text: str, main: MainFile | None) -> list[ProtoSource]:
    """Return the file, followed by all that it imports. Raises InvalidRecord for a broken file or a cycle."""
    first = _parse("", text)
    if main is None:
        return [first]
    files = {main.path: first}
    _follow(main, files, (main.path,))
    return list(files.values())


def _parse(path: str, text: str) -> ProtoSource:
    try:
        return ProtoSource(path, text, replace(proto.parse_excerpt(text), path=path))
    except ParseError as error:
        refuse(str(error), error.problem.fix, path)


def _follow(main: MainFile, files: dict[str, ProtoSource], trail: tuple[str, ...]) -> None:
    origin = trail[-1]
    for import_ in proto.list_missing_imports(files[origin].parsed):
        path = main.find(import_.name, origin, from_any_parent=True)
        if path is None:
            continue
        if path in trail:
            message = f"line {import_.at.line}: import leads in a circle: {' → '.join((*trail, path)[-10:])}"
            refuse(message, "Move the shared messages to a file of their own.", origin)
        if len(trail) > MAX_DEPTH:
            refuse(f"line {import_.at.line}: imports are nested more than {MAX_DEPTH} deep", "Join some files.", origin)
        files[origin].import_paths[import_.name] = path
        if path not in files:
            files[path] = _parse(path, main.read_text(path))
            _follow(main, files, (*trail, path))


def join_sources(files: list[ProtoSource]) -> str:
    """Return the first file with the declarations of the others, which must have the same package and syntax."""
    first, *others = files
    if not others:
        return first.text.strip()
    paths = {file.path for file in others}
    imports = {
        import_.name
        for file in files
        for import_ in file.parsed.imports
        if file.import_paths.get(import_.name) not in paths
    }
    parts = [_remove_statements(first.text, ("import",)), "\n".join(f'import "{name}";' for name in sorted(imports))]
    parts += [_remove_statements(file.text, HEADER) for file in others]
    return "\n\n".join(filter(None, parts))


def keep_services(text: str, names: Collection[str]) -> str:
    """Remove the other services, and the types that nothing else names."""
    statements = list(_iter_statements(text))
    types = {words[1]: words for words, _ in statements if words[0] in ("message", "enum", "service")}
    pending = list(names)
    for words, _ in statements:
        pending += words if words[0] == "extend" else []
    # Whatever a kept declaration names is taken out of `types`, so that the unused ones remain.
    while pending:
        pending += types.pop(pending.pop(), ())
    unused = {tuple(words[:2]) for words in types.values()}
    return "".join(piece for words, piece in statements if tuple(words[:2]) not in unused).strip()


def _remove_statements(text: str, keywords: tuple[str, ...]) -> str:
    """Remove the top-level statements that begin with one of the keywords. Their comments stay."""
    pieces = []
    for words, piece in _iter_statements(text):
        if words[0] in keywords:
            piece = piece[: next(token.start() for token in _TOKENS.finditer(piece) if token[0] == words[0])]
        pieces.append(piece)
    return re.sub(r"\n{3,}", "\n\n", "".join(pieces)).strip()


def _iter_statements(text: str) -> Iterator[tuple[list[str], str]]:
    """Yield the words of each top-level statement, and its text with the comments before it."""
    start = depth = 0
    words = []
    for token in _TOKENS.finditer(text):
        if not (word := token[0]).startswith("/"):
            words.append(word)
        depth += (word == "{") - (word == "}")
        if depth == 0 and (word == ";" or (word == "}" and words[0] != "option")):
            yield words, text[start : token.end()]
            start, words = token.end(), []
    yield [""], text[start:]
