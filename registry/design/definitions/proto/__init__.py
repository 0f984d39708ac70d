"""Parses .proto sources of Protocol Buffers, and finds the errors that protoc would report."""

from dataclasses import dataclass
from functools import lru_cache

from ..syntax_problems import MAX_PROBLEMS, ParseError, SyntaxProblem
from .check import check
from .parse import parse
from .preamble import add_preamble, parse_excerpt
from .tree import Enum, Field, Import, Message, Method, ProtoFile, Service, Value
from .wellknown import FILES


@dataclass(frozen=True, slots=True)
class ParseResult:
    """The result of parsing a source. After a syntax error, there is no file. Other problems are only listed."""

    file: ProtoFile | None
    problems: tuple[SyntaxProblem, ...] = ()


@lru_cache(maxsize=16)
def read(text: str) -> ParseResult:
    """Parse a source, which may lack its preamble, and find its first problems."""
    try:
        file = parse_excerpt(text)
    except ParseError as error:
        return ParseResult(None, (error.problem,))
    return ParseResult(file, tuple(check(file)[:MAX_PROBLEMS]))


def read_methods(source: str | None) -> dict[str, Method] | None:
    """Return the methods by their paths, or None if the source can't be read, as while it is typed."""
    file = read(source).file if source else None
    if file is None:
        return None
    methods: dict[str, Method] = {}
    for service in file.services:
        qualified_name = f"{file.package}.{service.name}" if file.package else service.name
        methods |= {f"/{qualified_name}/{method.name}": method for method in service.methods}
    return methods


def list_missing_imports(file: ProtoFile) -> list[Import]:
    """Return the imported files whose declarations are unknown, because they are not part of protoc."""
    return [import_ for import_ in file.imports if import_.name not in FILES]
