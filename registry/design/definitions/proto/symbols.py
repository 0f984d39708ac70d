"""Resolves names to declarations, searching from the innermost scope outwards like protoc."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from ..syntax_problems import Position, Problem, quote_short
from . import wellknown
from .tree import Enum, Field, Message, ProtoFile, Scope

Kind = Literal["package", "message", "enum", "value", "field", "extension", "oneof", "service", "method"]
Node = Message | Enum | Field | None
_HOLDERS = ("package", "message", "enum", "service")
"""The kinds that contain further names."""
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
        self.has_missing_imports = any(import_.name not in wellknown.FILES for import_ in file.imports)
        self.problems: list[Problem] = []
        self._by_name: dict[str, Symbol] = {}
        for import_ in file.imports:
            for name, descriptor in wellknown.load_types(import_.name).items():
                self._by_name[name] = Symbol("enum" if hasattr(descriptor, "values") else "message", name)
                self._by_name |= {package: Symbol("package", package) for package in ("google", "google.protobuf")}
        steps = file.package.split(".") if file.package else []
        for end in range(1, len(steps) + 1):
            self._add(Symbol("package", ".".join(steps[:end])), file.package_position)
        for symbol, position in _iter_symbols(file, file.package):
            self._add(symbol, position)

    def _add(self, symbol: Symbol, position: Position) -> None:
        existing = self._by_name.get(symbol.name)
        if existing is None:
            self._by_name[symbol.name] = symbol
        elif not (existing.kind == symbol.kind == "package"):
            name = symbol.name.removeprefix(f"{self.package}.") if self.package else symbol.name
            message = f"{quote_short(name)} is declared already, as {existing.kind_description}"
            if symbol.kind == "value":
                message += "; values of an enum share the names around it"
            self.problems.append((position, message, "Rename one of the two."))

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
        if not self.has_missing_imports:
            return False
        first = name.lstrip(".").partition(".")[0]
        holder = self._by_name.get(first) if name.startswith(".") else self.find(first, scope)
        return holder is None or holder.kind == "package"


def _iter_symbols(scope: Scope, full_name: str) -> Iterator[tuple[Symbol, Position]]:
    prefix = f"{full_name}." if full_name else ""
    for oneof in getattr(scope, "oneofs", ()):
        yield Symbol("oneof", prefix + oneof.name), oneof.at
    for field in getattr(scope, "fields", ()):
        yield Symbol("field", prefix + field.name, field), field.name_at
    for message in scope.messages:
        name = prefix + message.name.rpartition(".")[2]
        yield Symbol("message", name, message), message.at
        yield from _iter_symbols(message, name)
    for enum in scope.enums:
        yield Symbol("enum", prefix + enum.name.rpartition(".")[2], enum), enum.at
        yield from ((Symbol("value", prefix + value.name), value.at) for value in enum.values)
    for service in getattr(scope, "services", ()):
        yield Symbol("service", prefix + service.name), service.at
        yield from ((Symbol("method", f"{prefix}{service.name}.{rpc.name}"), rpc.at) for rpc in service.methods)
    for field in scope.extends:
        yield Symbol("extension", prefix + field.name, field), field.name_at
