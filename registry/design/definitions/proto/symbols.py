"""Resolves names to declarations, searching from the innermost scope outwards like protoc."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from ..syntax_problems import Position, SyntaxProblem, quote_short
from . import wellknown
from .tree import Enum, Field, Message, ProtoFile

Kind = Literal["package", "message", "enum", "value", "field", "extension", "oneof", "service", "method"]
Node = Message | Enum | Field | None
_HOLDERS = ("package", "message", "enum", "service")
_KIND_DESCRIPTIONS = {"extension": "a field", "value": "a value of an enum"}


@dataclass(frozen=True, slots=True)
class Symbol:
    """The declaration of a full name. `node` is only set for declarations in this file."""

    kind: Kind
    name: str
    node: Node = None

    @property
    def is_type(self) -> bool:
        """Whether this is a type that a field can have."""
        return self.kind in ("message", "enum")

    @property
    def kind_description(self) -> str:
        """The kind with its article, such as "an enum"."""
        article = "an" if self.kind in ("enum", "oneof") else "a"
        return _KIND_DESCRIPTIONS.get(self.kind, f"{article} {self.kind}")


class Symbols:
    """All names that a file declares or imports."""

    def __init__(self, file: ProtoFile) -> None:
        self.package = file.package
        self.missing = tuple(import_ for import_ in file.imports if import_.name not in wellknown.FILES)
        """Imported files whose declarations are unknown."""
        self.problems: list[SyntaxProblem] = []
        self._by_name: dict[str, Symbol] = {}
        for import_ in file.imports:
            for name, is_enum in wellknown.FILES.get(import_.name, ()):
                self._by_name[name] = Symbol("enum" if is_enum else "message", name)
                self._by_name["google"] = Symbol("package", "google")
                self._by_name["google.protobuf"] = Symbol("package", "google.protobuf")
        self._add_packages(file)
        for symbol, position in _iter_symbols(file):
            self._add(symbol, position)

    def _add_packages(self, file: ProtoFile) -> None:
        steps = file.package.split(".") if file.package else []
        for end in range(1, len(steps) + 1):
            name = ".".join(steps[:end])
            self._add(Symbol("package", name), file.package_position)

    def _add(self, symbol: Symbol, position: Position) -> None:
        existing = self._by_name.get(symbol.name)
        if existing is None:
            self._by_name[symbol.name] = symbol
        elif not (existing.kind == symbol.kind == "package"):
            name = symbol.name.removeprefix(f"{self.package}.") if self.package else symbol.name
            message = f"{quote_short(name)} is declared already, as {existing.kind_description}"
            if symbol.kind == "value":
                message += "; values of an enum share the names around it"
            self.problems.append(SyntaxProblem(position, message, "Rename one of the two."))

    def qualify(self, name: str) -> str:
        """Return a name in this file with its package."""
        return f"{self.package}.{name}" if self.package else name

    def find(self, name: str, scope: str, *, types_only: bool = False) -> Symbol | None:
        """Return the declaration that `name` refers to within `scope`, or None if there is none."""
        if name.startswith("."):
            return self._by_name.get(name[1:])
        first, _, rest = name.partition(".")
        outer = scope
        while outer:
            outer = outer.rpartition(".")[0]
            symbol = self._by_name.get(f"{outer}.{first}" if outer else first)
            if symbol is None:
                continue
            if rest and symbol.kind in _HOLDERS:
                return self._by_name.get(f"{symbol.name}.{rest}")
            if not rest and (symbol.is_type or not types_only):
                return symbol
        return None

    def may_be_elsewhere(self, name: str, scope: str) -> bool:
        """Whether an unresolved name may be declared in an unknown file."""
        if not self.missing:
            return False
        first = name.lstrip(".").partition(".")[0]
        holder = self._by_name.get(first) if name.startswith(".") else self.find(first, scope)
        return holder is None or holder.kind == "package"


def _iter_symbols(file: ProtoFile) -> Iterator[tuple[Symbol, Position]]:
    package = f"{file.package}." if file.package else ""
    for message in file.messages:
        yield from _iter_message_symbols(message, package)
    for enum in file.enums:
        yield from _iter_enum_symbols(enum, package)
    for service in file.services:
        yield Symbol("service", package + service.name), service.at
        for method in service.methods:
            yield Symbol("method", f"{package}{service.name}.{method.name}"), method.at
    for field in file.extends:
        yield Symbol("extension", package + field.name, field), field.name_at


def _iter_message_symbols(message: Message, package: str) -> Iterator[tuple[Symbol, Position]]:
    full_name = package + message.name
    yield Symbol("message", full_name, message), message.at
    for oneof in message.oneofs:
        yield Symbol("oneof", f"{full_name}.{oneof.name}"), oneof.at
    for field in message.fields:
        yield Symbol("field", f"{full_name}.{field.name}", field), field.name_at
    for inner in message.messages:
        yield from _iter_message_symbols(inner, package)
    for enum in message.enums:
        yield from _iter_enum_symbols(enum, package)
    for field in message.extends:
        yield Symbol("extension", f"{full_name}.{field.name}", field), field.name_at


def _iter_enum_symbols(enum: Enum, package: str) -> Iterator[tuple[Symbol, Position]]:
    full_name = package + enum.name
    yield Symbol("enum", full_name, enum), enum.at
    scope = full_name.rpartition(".")[0]
    for value in enum.values:
        yield Symbol("value", f"{scope}.{value.name}" if scope else value.name), value.at
