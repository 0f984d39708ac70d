"""Parses .proto sources (proto2, proto3 and editions) with the grammar of protoc."""

from typing import NoReturn

from ..syntax_problems import START, Position, quote_short, refuse
from .scan import Token, parse_integer, scan
from .tree import SCALARS, Enum, Field, Import, Message, Method, Oneof, Option, ProtoFile, Range, Scope, Service, Value

MAX_LENGTH = 200_000
"""The maximum length in characters, which is that of a record's fields for code."""
MAX_DEPTH = 31
MAX_PACKAGE_LENGTH = 300
MAX_FIELD_NUMBER = 536_870_911
MAX_INTEGER = 2**31 - 1
EDITIONS = ("2023", "2024")


def parse(text: str, default_syntax: str = "proto2") -> ProtoFile:
    """Raises ParseError with the position of the first syntax error."""
    if len(text) > MAX_LENGTH:
        message = f"is {len(text):,} characters long; the limit is {MAX_LENGTH:,}"
        refuse(START, message, "Keep the service and its messages only.")
    return _Parser(scan(text.removeprefix("\ufeff")), default_syntax).parse_file()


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

    def refuse_token(self, problem: str, fix: str) -> NoReturn:
        refuse(self.token.at, f"{format_token(self.token)} {problem}", fix)

    def refuse_unexpected(self, expected: str, fix: str = "") -> NoReturn:
        refuse(
            self.token.at, f"expected {expected}, found {format_token(self.token)}", fix or f"Write {expected} there."
        )

    def expect(self, text: str) -> Token:
        return self.take() if self.is_at(text) else self.refuse_unexpected(text)

    def expect_kind(self, kind: str, description: str) -> Token:
        return self.take() if self.token.kind == kind else self.refuse_unexpected(description)

    def read_name(self, description: str) -> Token:
        return self.expect_kind("name", description)

    def read_dotted_name(self, description: str) -> str:
        """Read a name with dots, which may have spaces between its parts."""
        parts = [self.read_name(description).text]
        while self.accept("."):
            parts.append(self.read_name("a name").text)
        return ".".join(parts)

    def read_reference(self, description: str) -> str:
        """Read the name of a declaration, which begins with a dot if it is the full name."""
        return ("." if self.accept(".") else "") + self.read_dotted_name(description)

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


class _Parser(_TokenCursor):
    def __init__(self, tokens: list[Token], default_syntax: str) -> None:
        super().__init__(tokens)
        self.file = ProtoFile(syntax=default_syntax)

    # The file

    def parse_file(self) -> ProtoFile:
        if self.is_at("syntax", "edition"):
            self.parse_version()
        while self.token.kind != "end":
            self.parse_declaration()
        return self.file

    def parse_version(self) -> None:
        keyword = self.take().text
        self.expect("=")
        position = self.token.at
        self.file.syntax = self.read_string("a version in quotes")
        versions = ("proto2", "proto3") if keyword == "syntax" else EDITIONS
        if self.file.syntax not in versions:
            fix = f"Write {' or '.join(versions)} in quotes."
            refuse(position, f"{keyword} {quote_short(self.file.syntax)} is not known", fix)
        self.expect(";")

    def parse_declaration(self) -> None:
        parsers = {"package": self.parse_package, "import": self.parse_import, "service": self.parse_service}
        if self.parse_shared_statement(self.file, 0):
            return
        if not self.is_at(*parsers):
            fix = "Begin with package, import, option, message, enum or service."
            self.refuse_token("does not start a declaration", fix)
        start = self.take()
        parsers[start.text](start)

    def parse_shared_statement(self, scope: Scope, depth: int) -> bool:
        """Read a statement that both files and messages can have, and return whether there was one."""
        start = self.token
        if self.file.syntax == "2024":
            self.accept("export", "local")
        if self.accept("message"):
            self.parse_message(self.read_name("a message's name").text, start, scope, depth + 1)
        elif self.accept("enum"):
            self.parse_enum(start, scope)
        elif self.accept("extend"):
            self.parse_extend(scope, depth)
        else:
            return self.accept_option(scope.options) or self.accept(";")
        return True

    def parse_package(self, start: Token) -> None:
        if self.file.package:
            refuse(start.at, "a second package is named", "Keep one of the two.")
        self.file.package_position = position = self.token.at
        self.file.package = self.read_dotted_name("a package name")
        if len(self.file.package) > MAX_PACKAGE_LENGTH:
            refuse(position, f"the package's name is longer than {MAX_PACKAGE_LENGTH} characters", "Shorten it.")
        self.expect(";")

    def parse_import(self, start: Token) -> None:
        self.accept("public", "weak", *(["option"] if self.file.syntax == "2024" else []))
        position = self.token.at
        self.file.imports.append(Import(self.read_string("a file name in quotes"), position))
        self.expect(";")

    # Services

    def parse_service(self, start: Token) -> None:
        service = Service(self.read_name("a service's name").text, doc=start.comment, at=start.at)
        self.expect("{")
        while not self.accept("}"):
            if self.is_at("rpc"):
                service.methods.append(self.parse_method(self.take()))
            elif not self.accept_option(service.options) and not self.accept(";"):
                self.refuse_token("does not start an rpc", "Write rpc, option or }.")
        self.file.services.append(service)

    def parse_method(self, start: Token) -> Method:
        method = Method(self.read_name("an rpc's name").text, "", "", at=start.at)
        method.request_streams, method.request_at, method.request = self.parse_method_type()
        self.expect("returns")
        method.response_streams, method.response_at, method.response = self.parse_method_type()
        if self.accept("{"):
            while not self.accept("}"):
                if not self.accept_option(method.options) and not self.accept(";"):
                    self.refuse_token("is not an option", "Write option or }.")
        else:
            self.expect(";")
        method.doc = self.get_comment(start)
        return method

    def parse_method_type(self) -> tuple[bool, Position, str]:
        """Read the type of a request or response, such as `(stream Item)`."""
        self.expect("(")
        streams = self.accept("stream")
        position, name = self.token.at, self.parse_message_type()
        self.expect(")")
        return streams, position, name

    def parse_message_type(self) -> str:
        if self.token.text in SCALARS:
            self.refuse_token("is not a message", "Name a message.")
        return self.read_reference("a message's name")

    # Messages

    def parse_message(self, name: str, start: Token, outer: Scope, depth: int) -> None:
        if depth > MAX_DEPTH:
            refuse(start.at, f"is nested more than {MAX_DEPTH} levels deep", "Flatten it.")
        message = Message(_qualify(name, outer), doc=start.comment, at=start.at)
        outer.messages.append(message)
        self.expect("{")
        while not self.accept("}"):
            if self.parse_shared_statement(message, depth):
                continue
            if self.accept("oneof"):
                self.parse_oneof(message, depth)
            elif self.accept("reserved"):
                self.parse_reserved(message)
            elif self.accept("extensions"):
                message.extensible += self.parse_ranges(MAX_FIELD_NUMBER)
                message.range_options += self.parse_option_list()
                self.expect(";")
            else:
                message.fields.append(self.parse_field(message, depth))

    def parse_oneof(self, message: Message, depth: int) -> None:
        name = self.read_name("a oneof's name")
        message.oneofs.append(oneof := Oneof(name.text, at=name.at))
        self.expect("{")
        while not self.accept("}"):
            if not self.accept_option(oneof.options):
                message.fields.append(self.parse_field(message, depth, oneof=oneof.name))

    def parse_extend(self, scope: Scope, depth: int) -> None:
        extends = self.parse_message_type()
        self.expect("{")
        scope.extends.append(self.parse_field(scope, depth, extends=extends))
        while not self.accept("}"):
            scope.extends.append(self.parse_field(scope, depth, extends=extends))

    def parse_field(self, scope: Scope, depth: int, *, oneof: str = "", extends: str = "") -> Field:
        start = self.token
        field = Field("", "", 0, self.parse_label(oneof), oneof=oneof, extends=extends, at=start.at)
        self.parse_field_type(field, start)
        name = self.read_name("a group's name" if field.is_group else "a field's name")
        if field.is_group and not name.text[0].isupper():
            refuse(name.at, f"“{name.text}” begins with a small letter", "Begin a group's name with a capital.")
        self.expect("=")
        field.name, field.name_at, field.number_at = name.text, name.at, self.token.at
        field.number = self.read_integer("a field's number")
        field.options = self.parse_option_list()
        if field.is_group:
            field.name, field.type, field.doc = name.text.lower(), name.text, start.comment
            self.parse_message(name.text, start, scope, depth + 1)
        else:
            self.expect(";")
            field.doc = self.get_comment(start)
        return field

    def parse_label(self, oneof: str) -> str:
        if not self.is_at("optional", "repeated", "required"):
            return ""
        return self.refuse_token("cannot stand in a oneof", "Remove it.") if oneof else self.take().text

    def parse_field_type(self, field: Field, start: Token) -> None:
        if self.is_at("map") and self.tokens[self.next + 1].text == "<":
            self.parse_map(field)
        elif not field.label and not field.oneof and self.file.syntax == "proto2":
            refuse(
                start.at, f"{format_token(start)} has no label", "Write optional, required or repeated before the type."
            )
        elif not self.accept("group"):
            field.type = self.parse_type()
        elif self.file.syntax == "proto2":
            field.is_group = True
        else:
            refuse(start.at, "a group is not allowed here", "Declare a message and a field of it.")

    def parse_type(self) -> str:
        return self.take().text if self.is_at(*SCALARS) else self.read_reference("a type")

    def parse_map(self, field: Field) -> None:
        if field.label or field.oneof or field.extends:
            refuse(
                field.at, "a map has no label, and cannot stand in a oneof or extend", "Write map<key, value> alone."
            )
        field.label = self.take().text
        self.expect("<")
        field.key = self.parse_type()
        self.expect(",")
        field.type = self.parse_type()
        self.expect(">")

    # Ranges

    def parse_reserved(self, declared: Message | Enum) -> None:
        is_enum = isinstance(declared, Enum)
        name_kind = "name" if self.file.syntax in EDITIONS else "string"
        if self.token.kind not in ("string", "name"):
            declared.reserved.ranges += self.parse_ranges(MAX_INTEGER if is_enum else MAX_FIELD_NUMBER, signed=is_enum)
        elif self.token.kind != name_kind:
            fix = "Put the name in quotes." if name_kind == "string" else "Write the name without quotes."
            self.refuse_token("is not how a name is reserved", fix)
        else:
            while True:
                position = self.token.at
                name = self.read_string("a name") if name_kind == "string" else self.read_name("a name").text
                declared.reserved.names.append((name, position))
                if not self.accept(","):
                    break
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

    def parse_enum(self, start: Token, outer: Scope) -> None:
        enum = Enum(_qualify(self.read_name("an enum's name").text, outer), doc=start.comment, at=start.at)
        self.expect("{")
        while not self.accept("}"):
            if self.accept("reserved"):
                self.parse_reserved(enum)
            elif not self.accept_option(enum.options) and not self.accept(";"):
                enum.values.append(self.parse_value())
        outer.enums.append(enum)

    def parse_value(self) -> Value:
        start = self.read_name("a value's name")
        self.expect("=")
        number = self.parse_bound(signed=True)
        options = self.parse_option_list()
        self.expect(";")
        return Value(start.text, number, doc=self.get_comment(start), options=options, at=start.at)

    # Options

    def accept_option(self, into: list[Option]) -> bool:
        """Read `option name = value;`, if that comes next."""
        if is_option := self.accept("option"):
            into.append(self.parse_option())
            self.expect(";")
        return is_option

    def parse_option_list(self) -> list[Option]:
        """Read `[name = value, …]`, which is optional."""
        if not self.accept("["):
            return []
        options = [self.parse_option()]
        while self.accept(","):
            options.append(self.parse_option())
        self.expect("]")
        return options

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
        name = self.read_reference("an option's name")
        self.expect(")")
        return f"({name})"

    def parse_scalar_option(self, name: tuple[str, ...], position: Position) -> Option:
        minus = "-" if self.accept("-") else ""
        token = self.token
        if token.kind not in ("name", "integer", "float", "string") or (minus and token.kind == "string"):
            self.refuse_unexpected("a value", "Write a name, a number or a text in quotes.")
        if token.kind == "string":
            return Option(name, "string", self.read_string("a text"), position)
        if minus and token.kind == "name" and token.text not in ("inf", "nan"):
            self.refuse_token("has no negative", "Remove the minus.")
        is_too_large = token.kind == "integer" and parse_integer(token.text) >= (2**63 + 1 if minus else 2**64)
        kind = "float" if is_too_large or (minus and token.kind == "name") else token.kind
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


def _qualify(name: str, outer: Scope) -> str:
    return f"{outer.name}.{name}" if isinstance(outer, Message) else name


def format_token(token: Token) -> str:
    return token.text if token.kind == "end" else quote_short(token.text, 40)
