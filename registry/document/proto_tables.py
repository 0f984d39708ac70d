"""Shows a .proto source as tables of its types. Each type name links to its declaration."""

from collections.abc import Iterator
from dataclasses import dataclass

from registry.design.definitions import proto
from registry.design.definitions.proto.symbols import Symbols
from registry.design.definitions.proto.tree import Enum, Message

MAX_ROWS = 1_200
"""The most fields and values shown. The rest can be read in the source."""


@dataclass(frozen=True, slots=True)
class TypeLink:
    """A type's name, and the anchor of its table if the type is declared in this source."""

    text: str
    anchor: str = ""


@dataclass(frozen=True, slots=True)
class Call:
    """One rpc."""

    method: proto.Method
    takes: TypeLink
    returns: TypeLink


@dataclass(frozen=True, slots=True)
class Row:
    """A field of a message, or a value of an enum."""

    number: int
    name: str
    type: TypeLink
    before: str = ""
    after: str = ""
    doc: str = ""
    note: str = ""


@dataclass(frozen=True, slots=True)
class TypeTable:
    """A message or an enum with its rows."""

    name: str
    anchor: str
    doc: str
    rows: tuple[Row, ...]
    is_enum: bool = False


@dataclass(frozen=True, slots=True)
class ProtoTables:
    """A .proto source as it is shown on a page."""

    services: tuple[tuple[proto.Service, tuple[Call, ...]], ...]
    groups: tuple[TypeTable, ...]
    is_cut: bool

    @property
    def explains_fields(self) -> bool:
        """Whether any field has more information than its type."""
        return any(row.doc or row.note for group in self.groups for row in group.rows)


def build_tables(text: str, prefix: str) -> ProtoTables | None:
    """Return the tables of a source, or None if it cannot be parsed. Anchors start with `prefix`."""
    file = proto.read(text).file
    return _TableBuilder(file, prefix).build_tables() if file is not None else None


class _TableBuilder:
    def __init__(self, file: proto.ProtoFile, prefix: str) -> None:
        self.file = file
        self.prefix = prefix
        self.symbols = Symbols(file)

    def build_tables(self) -> ProtoTables:
        services = tuple((service, tuple(self.calls(service))) for service in self.file.services)
        tables: list[TypeTable] = []
        rows_left = MAX_ROWS
        for group in self.groups():
            rows_left -= len(group.rows) + 1
            if rows_left < 0:
                return ProtoTables(services, tuple(tables), is_cut=True)
            tables.append(group)
        return ProtoTables(services, tuple(tables), is_cut=False)

    def calls(self, service: proto.Service) -> Iterator[Call]:
        for method in service.methods:
            scope = self.symbols.qualify(f"{service.name}.{method.name}")
            yield Call(method, self.link_type(method.request, scope), self.link_type(method.response, scope))

    def groups(self) -> Iterator[TypeTable]:
        for message in self.file.walk():
            yield self.build_message_table(message)
        for enum in self.file.iter_enums():
            yield self.build_enum(enum)

    def build_message_table(self, message: Message) -> TypeTable:
        return TypeTable(message.name, self.get_anchor(message.name), message.doc, tuple(self.iter_field_rows(message)))

    def iter_field_rows(self, message: Message) -> Iterator[Row]:
        for field in message.fields:
            type_ = self.link_type(field.type, self.symbols.qualify(f"{message.name}.{field.name}"))
            prefix, suffix = (f"map<{field.key}, ", ">") if field.label == "map" else ("", "")
            if field.label in ("repeated", "optional", "required"):
                prefix = f"{field.label} "
            notes = [f"one of {field.oneof}"] if field.oneof else []
            notes += ["deprecated"] if field.is_deprecated else []
            yield Row(field.number, field.name, type_, prefix, suffix, field.doc, ", ".join(notes))

    def build_enum(self, enum: Enum) -> TypeTable:
        rows = tuple(Row(member.number, member.name, TypeLink(""), doc=member.doc) for member in enum.values)
        return TypeTable(enum.name, self.get_anchor(enum.name), enum.doc, rows, is_enum=True)

    def link_type(self, name: str, scope: str) -> TypeLink:
        symbol = self.symbols.find(name, scope, types_only=True)
        if symbol is None or symbol.node is None or not symbol.is_type:
            return TypeLink(name)
        local_name = symbol.name.removeprefix(f"{self.file.package}." if self.file.package else "")
        return TypeLink(name, self.get_anchor(local_name))

    def get_anchor(self, name: str) -> str:
        return f"{self.prefix}-{name.replace('.', '-')}"
