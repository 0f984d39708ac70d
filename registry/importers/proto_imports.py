"""Follows the imports of a .proto file, and joins the files of one package to a single source."""

import re
from dataclasses import dataclass, field

from ..definitions import proto
from ..definitions.flaws import ParseError
from .files import refuse
from .folders import MainFile

__all__ = ["ProtoSource", "joined", "with_imports"]

MAX_DEPTH = 100
_TOKENS = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[{};]|\w+""", re.DOTALL)
HEADER = ("syntax", "edition", "package", "import", "option")


@dataclass(slots=True)
class ProtoSource:
    """A parsed file, with the path of each import that was found."""

    path: str
    text: str
    parsed: proto.ProtoFile
    found: dict[str, str] = field(default_factory=dict)


def with_imports(text: str, main: MainFile | None) -> list[ProtoSource]:
    """Return the file, followed by all that it imports. Raises InvalidRecord for a broken file or a cycle."""
    first = _parsed("", text)
    if main is None:
        return [first]
    files = {main.path: first}
    _follow(main, files, (main.path,))
    return list(files.values())


def _parsed(path: str, text: str) -> ProtoSource:
    try:
        return ProtoSource(path, text, proto.parse(text))
    except ParseError as flawed:
        refuse(str(flawed), flawed.problem.fix, path)


def _follow(main: MainFile, files: dict[str, ProtoSource], trail: tuple[str, ...]) -> None:
    origin = trail[-1]
    for each in proto.list_missing_imports(files[origin].parsed):
        path = main.find(each.name, origin, from_any_parent=True)
        if path is None:
            continue
        if path in trail:
            message = f"line {each.at.line}: import leads in a circle: {' → '.join((*trail, path)[-10:])}"
            refuse(message, "Move the shared messages to a file of their own.", origin)
        if len(trail) > MAX_DEPTH:
            refuse(f"line {each.at.line}: imports are nested more than {MAX_DEPTH} deep", "Join some files.", origin)
        files[origin].found[each.name] = path
        if path not in files:
            files[path] = _parsed(path, main.text(path))
            _follow(main, files, (*trail, path))


def joined(files: list[ProtoSource]) -> str:
    """Return the first file with the declarations of the others, which must have the same package and syntax."""
    first, *others = files
    if not others:
        return first.text.strip()
    paths = {each.path for each in others}
    imports = {each.name for file in files for each in file.parsed.imports if file.found.get(each.name) not in paths}
    parts = [_without(first.text, ("import",)), "\n".join(f'import "{name}";' for name in sorted(imports))]
    parts += [_without(each.text, HEADER) for each in others]
    return "\n\n".join(filter(None, parts))


def _without(text: str, keywords: tuple[str, ...]) -> str:
    """Remove the top-level statements that begin with one of the keywords."""
    kept, kept_from, depth, keyword = [], 0, 0, ""
    for token in _TOKENS.finditer(text):
        word = token[0]
        if not keyword and not word.startswith("/"):
            keyword = word
            if keyword in keywords:
                kept.append(text[kept_from : token.start()])
        depth += (word == "{") - (word == "}")
        if depth == 0 and (word == ";" or (word == "}" and keyword != "option")):
            kept_from, keyword = token.end() if keyword in keywords else kept_from, ""
    return re.sub(r"\n{3,}", "\n\n", "".join([*kept, text[kept_from:]])).strip()
