"""Parses .proto sources (proto2, proto3 and editions) with the grammar of protoc."""

from collections.abc import Callable
from dataclasses import dataclass, field

from ..syntax_problems import START, Position, quote_short, refuse
from .scan import DEFAULT_FIX, Token, parse_integer, scan
from .tree import (
    SCALARS,
    Enum,
    Field,
    Import,
    Message,
    Method,
    Oneof,
    Option,
    ProtoFile,
    Range,
    Reservations,
    Service,
    Value,
)

MAX_LENGTH = 200_000
"""The maximum length in characters, which is that of a record's fields for code."""
MAX_DEPTH = 31
MAX_PACKAGE_LENGTH = 300
MAX_FIELD_NUMBER = 536_870_911
MAX_INTEGER = 2**31 - 1
EDITIONS = ("2023", "2024")


def parse(text: str) -> ProtoFile:
    """Parse `read_string`. Raises ParseError with the position of the first syntax error."""
    if len(text) > MAX_LENGTH:
        message = f"is {len(text):,} characters long; the limit is {MAX_LENGTH:,}"
        refuse(START, message, "Keep the service and its messages only.")
    return _Parser(scan(text.removeprefix("\ufeff"))).parse_file()


class _TokenCursor:
    def __init__(self, tokens: list[Token]) -> None:
        self.tokens = tokens
        self.next = 0

    @property
    def token(self) -> Token:
        return self.tokens[self.next]

    def take(self) -> Token:
        token = self.token
        if token.kind == "end":
            refuse(token.at, "the file ends too early", "Close what is open: a bracket or a statement.")
        self.next += 1
        return token

    def is_at(self, *texts: str) -> bool:
        return self.token.text in texts and self.token.kind in ("name", "sign")

    def accept(self, *texts: str) -> bool:
        if self.is_at(*texts):
            self.next += 1
            return True
        return False

    def expect(self, text: str) -> Token:
        if not self.is_at(text):
            refuse(self.token.at, f"expected {text}, found {format_token(self.token)}", f"Write {text} there.")
        return self.take()

    def expect_kind(self, kind: str, description: str) -> Token:
        if self.token.kind != kind:
            refuse(
                self.token.at,
                f"expected {description}, found {format_token(self.token)}",
                f"Write {description} there.",
            )
        return self.take()

    def read_name(self, description: str) -> Token:
        return self.expect_kind("name", description)

    def read_dotted_name(self, description: str) -> str:
        """Read a name with dots, which may have spaces between its parts."""
        parts = [self.read_name(description).text]
        while self.accept("."):
            parts.append(self.read_name("a name").text)
        return ".".join(parts)

    def read_string(self, description: str) -> str:
        """Read a quoted string. Adjacent strings are joined."""
        parts = [self.expect_kind("string", description).text[1:-1]]
        while self.token.kind == "string":
            parts.append(self.take().text[1:-1])
        return "".join(parts)

    def read_integer(self, description: str, maximum: int = MAX_INTEGER) -> int:
        token = self.expect_kind("integer", description)
        number = parse_integer(token.text)
        if number > maximum:
            refuse(token.at, f"{quote_short(token.text)} is too large", f"Write a number up to {maximum:,}.")
        return number

    def get_comment(self, start: Token) -> str:
        """Return the comment of the last statement, which is before it or after it on the same line."""
        return start.comment or self.tokens[self.next - 1].trailing


@dataclass(slots=True)
class _Body:
    """The content of a message while it is parsed."""

    fields: list[Field] = field(default_factory=list)
    messages: list[Message] = field(default_factory=list)
    enums: list[Enum] = field(default_factory=list)
    oneofs: list[Oneof] = field(default_factory=list)
    extends: list[Field] = field(default_factory=list)
    ranges: list[Range] = field(default_factory=list)
    names: list[tuple[str, Position]] = field(default_factory=list)
    extensible: list[Range] = field(default_factory=list)
    range_options: list[Option] = field(default_factory=list)
    options: list[Option] = field(default_factory=list)

    def to_message(self, name: str, start: Token) -> Message:
        return Message(
            name,
            tuple(self.fields),
            tuple(self.messages),
            tuple(self.enums),
            tuple(self.oneofs),
            tuple(self.extends),
            Reservations(tuple(self.ranges), tuple(self.names)),
            tuple(self.extensible),
            tuple(self.range_options),
            start.comment,
            tuple(self.options),
            start.at,
        )


class _Parser(_TokenCursor):
    def __init__(self, tokens: list[Token]) -> None:
        super().__init__(tokens)
        self.syntax = "proto2"
        self.package = ""
        self.package_position = START
        self.imports: list[Import] = []
        self.services: list[Service] = []
        self.top = _Body()

    # The file

    def parse_file(self) -> ProtoFile:
        if self.is_at("syntax", "edition"):
            self.parse_version()
        while self.token.kind != "end":
            self.parse_declaration()
        return ProtoFile(
            self.syntax,
            self.package,
            tuple(self.imports),
            tuple(self.services),
            tuple(self.top.messages),
            tuple(self.top.enums),
            tuple(self.top.extends),
            tuple(self.top.options),
            self.package_position,
        )

    def parse_version(self) -> None:
        keyword = self.take()
        self.expect("=")
        position = self.token.at
        self.syntax = self.read_string("a version in quotes")
        versions = ("proto2", "proto3") if keyword.text == "syntax" else EDITIONS
        if self.syntax not in versions:
            refuse(
                position,
                f"{keyword.text} {quote_short(self.syntax)} is not known",
                f"Write {versions[0]} or {versions[1]} in quotes.",
            )
        self.expect(";")

    def parse_declaration(self) -> None:
        token = self.take()
        if self.syntax == "2024" and token.kind == "name" and token.text in ("export", "local"):
            token = self.take()
        parsers: dict[str, Callable[[Token], None]] = {
            ";": lambda start: None,
            "package": self.parse_package,
            "import": self.parse_import,
            "option": lambda start: self.parse_option_statement(self.top.options),
            "message": lambda start: self.parse_message("", start, 1, self.top),
            "enum": lambda start: self.parse_enum("", start, self.top),
            "extend": lambda start: self.extend("", 1, self.top),
            "service": self.parse_service,
        }
        if token.text not in parsers or token.kind not in ("name", "sign"):
            fix = "Begin with package, import, option, message, enum or service."
            refuse(token.at, f"{format_token(token)} does not start a declaration", fix)
        parsers[token.text](token)

    def parse_package(self, start: Token) -> None:
        if self.package:
            refuse(start.at, "a second package is named", "Keep one of the two.")
        self.package_position = self.token.at
        self.package = self.read_dotted_name("a package name")
        if len(self.package) > MAX_PACKAGE_LENGTH:
            refuse(
                self.package_position,
                f"the package's name is longer than {MAX_PACKAGE_LENGTH} characters",
                "Shorten it.",
            )
        self.expect(";")

    def parse_import(self, start: Token) -> None:
        self.accept("public", "weak", *(["option"] if self.syntax == "2024" else []))
        position = self.token.at
        self.imports.append(Import(self.read_string("a file name in quotes"), position))
        self.expect(";")

    # Services

    def parse_service(self, start: Token) -> None:
        name = self.read_name("a service's name").text
        self.expect("{")
        methods: list[Method] = []
        options: list[Option] = []
        while not self.accept("}"):
            if self.is_at("option"):
                self.take()
                self.parse_option_statement(options)
            elif self.is_at("rpc"):
                methods.append(self.parse_method(self.take()))
            elif not self.accept(";"):
                refuse(self.token.at, f"{format_token(self.token)} does not start an rpc", "Write rpc, option or }.")
        self.services.append(Service(name, tuple(methods), start.comment, tuple(options), start.at))

    def parse_method(self, start: Token) -> Method:
        name = self.read_name("an rpc's name").text
        request_position, request, request_streams = self.parse_method_type()
        self.expect("returns")
        response_position, response, response_streams = self.parse_method_type()
        options: list[Option] = []
        if self.accept("{"):
            while not self.accept("}"):
                if self.accept("option"):
                    self.parse_option_statement(options)
                elif not self.accept(";"):
                    refuse(self.token.at, f"{format_token(self.token)} is not an option", "Write option or }.")
        else:
            self.expect(";")
        streams = (request_streams, response_streams)
        doc = self.get_comment(start)
        return Method(
            name, request, response, *streams, doc, tuple(options), start.at, request_position, response_position
        )

    def parse_method_type(self) -> tuple[Position, str, bool]:
        """Read the type of a request or response, such as `(stream Item)`."""
        self.expect("(")
        streams = self.accept("stream")
        position, name = self.parse_message_type()
        self.expect(")")
        return position, name, streams

    def parse_message_type(self) -> tuple[Position, str]:
        position = self.token.at
        if self.token.text in SCALARS:
            refuse(position, f"{format_token(self.token)} is not a message", "Name a message.")
        dot = "." if self.accept(".") else ""
        return position, dot + self.read_dotted_name("a message's name")

    # Messages

    def parse_message(self, outer: str, start: Token, depth: int, into: _Body) -> None:
        name = outer + self.read_name("a message's name").text
        into.messages.append(self.parse_message_body(name, start, depth))

    def parse_message_body(self, name: str, start: Token, depth: int) -> Message:
        if depth > MAX_DEPTH:
            refuse(start.at, f"is nested more than {MAX_DEPTH} levels deep", "Flatten it.")
        body = _Body()
        self.expect("{")
        while not self.accept("}"):
            self.parse_member(name, depth, body)
        return body.to_message(name, start)

    def parse_member(self, outer: str, depth: int, body: _Body) -> None:
        """Read one statement within a message."""
        start = self.token
        if self.syntax == "2024" and self.is_at("export", "local"):
            self.take()
        keyword = self.token.text if self.token.kind in ("name", "sign") else ""
        parsers: dict[str, Callable[[], None]] = {
            ";": lambda: None,
            "message": lambda: self.parse_message(f"{outer}.", start, depth + 1, body),
            "enum": lambda: self.parse_enum(f"{outer}.", start, body),
            "extend": lambda: self.extend(outer, depth, body),
            "oneof": lambda: self.parse_oneof(outer, depth, body),
            "option": lambda: self.parse_option_statement(body.options),
            "reserved": lambda: self.parse_reserved(body.ranges, body.names, is_enum=False),
            "extensions": lambda: self.parse_extensions(body),
        }
        if keyword in parsers:
            self.take()
            parsers[keyword]()
        else:
            self.parse_field(outer, depth, body)

    def parse_oneof(self, outer: str, depth: int, body: _Body) -> None:
        start = self.token
        name = self.read_name("a oneof's name").text
        options: list[Option] = []
        self.expect("{")
        while not self.accept("}"):
            if self.accept("option"):
                self.parse_option_statement(options)
            else:
                self.parse_field(outer, depth, body, oneof=name)
        body.oneofs.append(Oneof(name, tuple(options), start.at))

    def extend(self, outer: str, depth: int, body: _Body) -> None:
        _, extends = self.parse_message_type()
        holder = _Body(messages=body.messages)
        self.expect("{")
        while True:
            self.parse_field(outer, depth, holder, extends=extends)
            if self.accept("}"):
                break
        body.extends += holder.fields

    def parse_field(self, outer: str, depth: int, body: _Body, *, oneof: str = "", extends: str = "") -> None:
        start = self.token
        label = self.parse_label(oneof)
        if self.is_at("map") and self.tokens[self.next + 1].text == "<":
            key, type_ = self.parse_map(start, bool(oneof or extends or label))
            label = "map"
        elif self.accept("group"):
            body.fields.append(self.group(start, outer, depth, label, body, oneof, extends))
            return
        else:
            if not label and not oneof and self.syntax == "proto2":
                refuse(
                    start.at,
                    f"{format_token(start)} has no label",
                    "Write optional, required or repeated before the type.",
                )
            key = ""
            type_ = self.parse_type()
        name = self.read_name("a field's name")
        self.expect("=")
        number_position = self.token.at
        number = self.read_integer("a field's number")
        options = self.parse_option_list()
        self.expect(";")
        body.fields.append(
            Field(name.text, type_, number, label, key, oneof, extends, False, self.get_comment(start), options,
                  start.at, name.at, number_position)
        )  # fmt: skip

    def parse_label(self, oneof: str) -> str:
        if not self.is_at("optional", "repeated", "required"):
            return ""
        token = self.take()
        if oneof:
            refuse(token.at, f"{format_token(token)} cannot stand in a oneof", "Remove it.")
        return token.text

    def parse_type(self) -> str:
        if self.token.text in SCALARS and self.token.kind == "name":
            return self.take().text
        dot = "." if self.accept(".") else ""
        return dot + self.read_dotted_name("a type")

    def parse_map(self, start: Token, is_misplaced: bool) -> tuple[str, str]:
        if is_misplaced:
            refuse(
                start.at, "a map has no label, and cannot stand in a oneof or extend", "Write map<key, value> alone."
            )
        self.take()
        self.expect("<")
        key = self.parse_type()
        self.expect(",")
        value = self.parse_type()
        self.expect(">")
        return key, value

    def group(self, start: Token, outer: str, depth: int, label: str, body: _Body, oneof: str, extends: str) -> Field:
        if self.syntax != "proto2":
            refuse(start.at, "a group is not allowed here", "Declare a message and a field of it.")
        if not label and not oneof:
            refuse(start.at, "the group has no label", "Write optional, required or repeated before it.")
        name = self.read_name("a group's name")
        if not name.text[0].isupper():
            refuse(
                name.at, f"{quote_short(name.text)} begins with a small letter", "Begin a group's name with a capital."
            )
        self.expect("=")
        number_position = self.token.at
        number = self.read_integer("a field's number")
        options = self.parse_option_list()
        full_name = f"{outer}.{name.text}" if outer else name.text
        body.messages.append(self.parse_message_body(full_name, start, depth + 1))
        return Field(name.text.lower(), name.text, number, label, "", oneof, extends, True, start.comment, options,
                     start.at, name.at, number_position)  # fmt: skip

    # Ranges

    def parse_extensions(self, body: _Body) -> None:
        body.extensible += self.parse_ranges(MAX_FIELD_NUMBER)
        body.range_options += self.parse_option_list()
        self.expect(";")

    def parse_reserved(self, ranges: list[Range], names: list[tuple[str, Position]], *, is_enum: bool) -> None:
        name_kind = "name" if self.syntax in EDITIONS else "string"
        if self.token.kind not in ("string", "name"):
            ranges += self.parse_ranges(MAX_INTEGER if is_enum else MAX_FIELD_NUMBER, signed=is_enum)
        elif self.token.kind != name_kind:
            fix = "Put the name in quotes." if name_kind == "string" else "Write the name without quotes."
            refuse(self.token.at, f"{format_token(self.token)} is not how a name is reserved", fix)
        else:
            while True:
                position = self.token.at
                names.append((self.read_string("a name") if name_kind == "string" else self.take().text, position))
                if not self.accept(","):
                    break
                if self.token.kind != name_kind:
                    refuse(self.token.at, f"expected a name, found {format_token(self.token)}", DEFAULT_FIX)
        self.expect(";")

    def parse_ranges(self, maximum: int, *, signed: bool = False) -> list[Range]:
        ranges = []
        while True:
            position = self.token.at
            start = self.parse_bound(signed=signed)
            end = start
            if self.accept("to"):
                end = maximum if self.accept("max") else self.parse_bound(signed=signed)
            if end == MAX_INTEGER and not signed:
                refuse(position, f"{end} is too large for a field's number", f"End at {MAX_FIELD_NUMBER:,}.")
            ranges.append(Range(start, end, position))
            if not self.accept(","):
                return ranges

    def parse_bound(self, *, signed: bool) -> int:
        minus = signed and self.accept("-")
        number = self.read_integer("a number", MAX_INTEGER + minus)
        return -number if minus else number

    # Enums

    def parse_enum(self, outer: str, start: Token, into: _Body) -> None:
        name = outer + self.read_name("an enum's name").text
        values: list[Value] = []
        options: list[Option] = []
        ranges: list[Range] = []
        names: list[tuple[str, Position]] = []
        self.expect("{")
        while not self.accept("}"):
            if self.accept("option"):
                self.parse_option_statement(options)
            elif self.accept("reserved"):
                self.parse_reserved(ranges, names, is_enum=True)
            elif not self.accept(";"):
                values.append(self.parse_value())
        reserved = Reservations(tuple(ranges), tuple(names))
        into.enums.append(Enum(name, tuple(values), reserved, start.comment, tuple(options), start.at))

    def parse_value(self) -> Value:
        start = self.read_name("a value's name")
        self.expect("=")
        number = self.parse_bound(signed=True)
        options = self.parse_option_list()
        self.expect(";")
        return Value(start.text, number, self.get_comment(start), options, start.at)

    # Options

    def parse_option_statement(self, into: list[Option]) -> None:
        into.append(self.parse_option())
        self.expect(";")

    def parse_option_list(self) -> tuple[Option, ...]:
        """Read `[name = value, …]`, which is optional."""
        if not self.accept("["):
            return ()
        options = [self.parse_option()]
        while self.accept(","):
            options.append(self.parse_option())
        self.expect("]")
        return tuple(options)

    def parse_option(self) -> Option:
        position = self.token.at
        steps = [self.parse_option_step()]
        while self.accept("."):
            steps.append(self.parse_option_step())
        self.expect("=")
        if self.accept("{"):
            return Option(tuple(steps), "block", self.read_block(), position)
        return self.parse_scalar_option(tuple(steps), position)

    def parse_option_step(self) -> str:
        if not self.accept("("):
            return self.read_name("an option's name").text
        dot = "." if self.accept(".") else ""
        name = self.read_dotted_name("an option's name")
        self.expect(")")
        return f"({dot}{name})"

    def parse_scalar_option(self, name: tuple[str, ...], position: Position) -> Option:
        minus = "-" if self.accept("-") else ""
        token = self.token
        if token.kind not in ("name", "integer", "float", "string") or (minus and token.kind == "string"):
            refuse(
                token.at,
                f"expected a value, found {format_token(token)}",
                "Write a name, a number or a text in quotes.",
            )
        if token.kind == "string":
            return Option(name, "string", self.read_string("a text"), position)
        if minus and token.kind == "name" and token.text not in ("inf", "nan"):
            refuse(token.at, f"{format_token(token)} has no negative", "Remove the minus.")
        if token.kind == "integer" and parse_integer(token.text) >= (2**63 + 1 if minus else 2**64):
            kind = "float"
        else:
            kind = "float" if minus and token.kind == "name" else token.kind
        return Option(name, kind, minus + self.take().text, position)

    def read_block(self) -> str:
        """Skip a block in braces and return its text."""
        depth = 1
        words: list[str] = []
        while True:
            token = self.take()
            depth += (token.text == "{") - (token.text == "}") if token.kind == "sign" else 0
            if not depth:
                return " ".join(words)
            words.append(token.text)


def format_token(token: Token) -> str:
    return token.text if token.kind == "end" else quote_short(token.text, 40)
