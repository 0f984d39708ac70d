"""The declarations in a .proto source as written, with unresolved names."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from ..syntax_problems import START, Position

SCALARS = frozenset(
    [
        "double",
        "float",
        "int32",
        "int64",
        "uint32",
        "uint64",
        "sint32",
        "sint64",
        "fixed32",
        "fixed64",
        "sfixed32",
        "sfixed64",
        "bool",
        "string",
        "bytes",
    ]
)


@dataclass(frozen=True, slots=True)
class Option:
    """An option `name = value`. Each step of the name is plain or in parentheses. The value of a block is its source
    text.
    """

    name: tuple[str, ...]
    kind: str
    """One of "name", "integer", "float", "string" and "block"."""
    value: str
    at: Position = START

    @property
    def full_name(self) -> str:
        return ".".join(self.name)


Options = tuple[Option, ...]


@dataclass(frozen=True, slots=True)
class Range:
    """The numbers from `start` to `end`, both included."""

    start: int
    end: int
    at: Position = START

    def __contains__(self, number: int) -> bool:
        return self.start <= number <= self.end


@dataclass(frozen=True, slots=True)
class Field:
    """A field of a message. `label` is "repeated", "optional", "required", "map" or empty."""

    name: str
    type: str
    number: int
    label: str = ""
    key: str = ""
    """The type of the keys of a map."""
    oneof: str = ""
    extends: str = ""
    """For an extension, the name of the extended message."""
    is_group: bool = False
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)
    name_at: Position = field(default=START, compare=False)
    number_at: Position = field(default=START, compare=False)

    @property
    def labeled_type(self) -> str:
        if self.label == "map":
            return f"map<{self.key}, {self.type}>"
        return f"{self.label} {self.type}" if self.label == "repeated" else self.type

    def find_option(self, name: str) -> Option | None:
        return next((option for option in self.options if option.name == (name,)), None)

    @property
    def is_deprecated(self) -> bool:
        option = self.find_option("deprecated")
        return option is not None and option.value == "true"

    @property
    def json_name(self) -> str:
        option = self.find_option("json_name")
        return option.value if option is not None else to_camel_case(self.name)


@dataclass(frozen=True, slots=True)
class Value:
    name: str
    number: int
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)


@dataclass(frozen=True, slots=True)
class Reservations:
    """Numbers and names that must not be used."""

    ranges: tuple[Range, ...] = ()
    names: tuple[tuple[str, Position], ...] = ()


@dataclass(frozen=True, slots=True)
class Enum:
    """An enum with its values. The name of a nested enum has the form Outer.Inner."""

    name: str
    values: tuple[Value, ...] = ()
    reserved: Reservations = Reservations()
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)


@dataclass(frozen=True, slots=True)
class Oneof:
    """A group of fields of which only one can be set."""

    name: str
    options: Options = ()
    at: Position = START


@dataclass(frozen=True, slots=True)
class Message:
    """A message with its fields. The name of a nested message has the form Outer.Inner."""

    name: str
    fields: tuple[Field, ...] = ()
    messages: tuple["Message", ...] = ()
    enums: tuple[Enum, ...] = ()
    oneofs: tuple[Oneof, ...] = ()
    extends: tuple[Field, ...] = ()
    """Extensions of other messages that are declared in this message."""
    reserved: Reservations = Reservations()
    extensible: tuple[Range, ...] = ()
    range_options: Options = ()
    """The options of all extension ranges."""
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)

    def walk(self) -> Iterator["Message"]:
        """Yield this message and all messages nested in it."""
        yield self
        for nested in self.messages:
            yield from nested.walk()


@dataclass(frozen=True, slots=True)
class Method:
    name: str
    request: str
    response: str
    request_streams: bool = False
    response_streams: bool = False
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)
    request_at: Position = field(default=START, compare=False)
    response_at: Position = field(default=START, compare=False)

    @property
    def kind(self) -> str:
        """Which sides stream, in a word or two."""
        streams = (self.request_streams, self.response_streams)
        return {
            (False, False): "one answer",
            (True, False): "client streams",
            (False, True): "server streams",
            (True, True): "both stream",
        }[streams]


@dataclass(frozen=True, slots=True)
class Service:
    name: str
    methods: tuple[Method, ...] = ()
    doc: str = field(default="", compare=False)
    options: Options = field(default=(), compare=False)
    at: Position = field(default=START, compare=False)


@dataclass(frozen=True, slots=True)
class Import:
    name: str
    at: Position = START


@dataclass(frozen=True, slots=True)
class ProtoFile:
    """The declarations in a .proto source. `syntax` is "proto2", "proto3" or an edition such as "2023"."""

    syntax: str = "proto2"
    package: str = ""
    imports: tuple[Import, ...] = ()
    services: tuple[Service, ...] = ()
    messages: tuple[Message, ...] = ()
    enums: tuple[Enum, ...] = ()
    extends: tuple[Field, ...] = ()
    options: Options = ()
    package_position: Position = START
    path: str = ""
    """Empty for the main file."""

    def walk(self) -> Iterator[Message]:
        """Yield every message, followed by those nested in it."""
        for message in self.messages:
            yield from message.walk()

    def iter_enums(self) -> Iterator[Enum]:
        """Yield every enum, including those nested in messages."""
        yield from self.enums
        for message in self.walk():
            yield from message.enums

    def find_message(self, name: str) -> Message | None:
        """Return the message with this name, which may include the package."""
        local_name = name.removeprefix(".").removeprefix(f"{self.package}." if self.package else "")
        return next((message for message in self.walk() if message.name == local_name), None)


def to_camel_case(name: str) -> str:
    """Convert a name such as `order_id` to orderId."""
    return re.sub("_+([^_]?)", lambda match: match[1].upper(), name)
