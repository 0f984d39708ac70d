"""Reads sources that lack their first lines, as design documents show them, and adds those lines for protoc."""

from ..syntax_problems import ParseError
from . import wellknown
from .parse import parse
from .scan import scan
from .tree import Import, ProtoFile


def parse_excerpt(text: str) -> ProtoFile:
    """Parse a source that may lack its syntax and the imports of well-known types. Raises ParseError."""
    file = _parse_any_syntax(text)
    file.imports += map(Import, _list_implied_imports(file))
    return file


def add_preamble(text: str) -> str:
    """Return the source with the lines that `parse_excerpt` assumes. A complete or unreadable one stays as it is."""
    try:
        file = _parse_any_syntax(text)
    except ParseError:
        return text
    lines = [f'import "{name}";' for name in _list_implied_imports(file)]
    if _states_syntax(text):
        # Nothing may stand before the syntax, and protoc takes imports anywhere after it.
        return "\n".join([text, *lines])
    if file.syntax == "proto3":
        lines.insert(0, 'syntax = "proto3";')
    if not lines:
        return text
    return "\n".join([*lines, "", text.removeprefix("\ufeff")])


def _parse_any_syntax(text: str) -> ProtoFile:
    """Without a syntax, protoc reads proto2. So only what can't be proto2 is read as proto3."""
    try:
        return parse(text)
    except ParseError:
        return parse(text, default_syntax="proto3")


def _states_syntax(text: str) -> bool:
    return scan(text.removeprefix("\ufeff"))[0].text in ("syntax", "edition")


def _list_implied_imports(file: ProtoFile) -> list[str]:
    if file.package == "google.protobuf":
        return []
    references = {field.type for message in file.walk() for field in message.fields}
    for service in file.services:
        for method in service.methods:
            references |= {method.request, method.response}
    type_names = {reference.removeprefix(".") for reference in references if "google.protobuf." in reference}
    if not type_names:
        return []
    imported = {import_.name for import_ in file.imports}
    return [name for name in wellknown.FILES if name not in imported and type_names & wellknown.load_types(name).keys()]
