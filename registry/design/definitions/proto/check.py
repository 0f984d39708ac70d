"""Checks that protoc makes after parsing, such as for unknown types, repeated numbers and conflicting names."""

import bisect
import itertools
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from ..syntax_problems import START, Position, SyntaxProblem, quote_short
from . import options, wellknown
from .parse import EDITIONS, MAX_FIELD_NUMBER
from .symbols import Symbol, Symbols
from .tree import SCALARS, Enum, Field, Message, Method, Option, Options, ProtoFile, Range, to_camel_case

_INTERNAL = range(19_000, 20_000)
_KEYS = SCALARS - {"double", "float", "bytes"}
_LONG = frozenset({"int64", "uint64", "sint64", "fixed64", "sfixed64"})


def check(file: ProtoFile) -> list[SyntaxProblem]:
    """Return all problems of a parsed file in order."""
    return sorted(dict.fromkeys(_FileChecker(file).check_file()))


class _FileChecker:
    def __init__(self, file: ProtoFile) -> None:
        self.file = file
        self.symbols = Symbols(file)
        self.is_edition = file.syntax in EDITIONS
        self.json = _get_feature(file.options, "json_format") or ("LEGACY" if file.syntax == "proto2" else "ALLOW")
        self.default_enum_type = _get_feature(file.options, "enum_type") or (
            "CLOSED" if file.syntax == "proto2" else "OPEN"
        )

    def check_file(self) -> Iterator[SyntaxProblem]:
        yield from self.symbols.problems
        yield from _check_duplicates(((import_.name, import_.at) for import_ in self.file.imports), "is imported twice")
        yield from self.check_options(self.file.options, "file", self.symbols.qualify("_"))
        if _get_feature(self.file.options, "field_presence") == "LEGACY_REQUIRED":
            yield SyntaxProblem(START, "a file cannot make every field required", "Set it on fields.")
        for message in self.file.walk():
            yield from self.check_message(message)
        for enum in self.file.iter_enums():
            yield from self.check_enum(enum)
        yield from self.check_extensions()
        for service in self.file.services:
            full_name = self.symbols.qualify(service.name)
            yield from self.check_options(service.options, "service", full_name)
            for method in service.methods:
                yield from self.check_method(method, f"{full_name}.{method.name}")

    def check_options(self, declared: Options, target: wellknown.Target, scope: str) -> Iterator[SyntaxProblem]:
        return options.find_problems(declared, target, scope, self.symbols, is_edition=self.is_edition)

    # Services

    def check_method(self, method: Method, scope: str) -> Iterator[SyntaxProblem]:
        yield from self.check_options(method.options, "method", scope)
        for name, position in ((method.request, method.request_at), (method.response, method.response_at)):
            symbol = self.symbols.find(name, scope)
            if symbol is None:
                yield from self.report_unknown(name, scope, position)
            elif symbol.kind != "message":
                yield SyntaxProblem(
                    position, f"{quote_short(name)} is {symbol.kind_description}, not a message", "Name a message."
                )

    def report_unknown(self, name: str, scope: str, position: Position) -> Iterator[SyntaxProblem]:
        if not self.symbols.may_be_elsewhere(name, scope):
            yield SyntaxProblem(position, f"{quote_short(name)} is not declared", self.fix(name))

    def fix(self, name: str) -> str:
        for file, declared in wellknown.FILES.items():
            if any(name.lstrip(".") == declared_name for declared_name, _ in declared):
                return f'Add import "{file}";.'
        return "Declare it, or correct the name."

    # Messages

    def check_message(self, message: Message) -> Iterator[SyntaxProblem]:
        full_name = self.symbols.qualify(message.name)
        yield from self.check_options(message.options, "message", full_name)
        yield from self.check_options(message.range_options, "range", full_name)
        used_oneofs = {field.oneof for field in message.fields}
        for oneof in message.oneofs:
            yield from self.check_options(oneof.options, "oneof", f"{full_name}.{oneof.name}")
            if oneof.name not in used_oneofs:
                yield SyntaxProblem(
                    oneof.at, f"the oneof {quote_short(oneof.name)} has no field", "Add one, or remove it."
                )
        yield from self.check_ranges(message)
        yield from self.check_numbers(message)
        for field in message.fields:
            yield from self.check_field(field, full_name)
        yield from _check_map_entries(message)
        yield from self.check_json_names(message)
        if self.file.syntax == "proto3" and message.extensible:
            yield SyntaxProblem(
                message.extensible[0].at, "proto3 has no extensions", "Remove the range, or write proto2."
            )
        if _has_option_value(message.options, "message_set_wire_format", "true") and (
            self.file.syntax == "proto3" or message.fields
        ):
            yield SyntaxProblem(message.at, "a message set is proto2's, and has extensions only", "Remove the option.")

    def check_ranges(self, message: Message) -> Iterator[SyntaxProblem]:
        for range_ in (*message.reserved.ranges, *message.extensible):
            if range_.start < 1:
                yield SyntaxProblem(range_.at, f"{range_.start} is not a field's number", "Begin at 1 or above.")
        for range_ in message.extensible:
            if range_.end > MAX_FIELD_NUMBER:
                yield SyntaxProblem(
                    range_.at, f"{range_.end} is too large for a field's number", f"End at {MAX_FIELD_NUMBER:,}."
                )
        yield from _check_overlaps(message.reserved.ranges, message.extensible)
        yield from _check_duplicates(message.reserved.names, "is reserved twice")

    def check_numbers(self, message: Message) -> Iterator[SyntaxProblem]:
        by_number: dict[int, Field] = {}
        names = {name for name, _ in message.reserved.names}
        reserved = _Ranges(message.reserved.ranges)
        extensible = _Ranges(message.extensible)
        used = {field.number for field in message.fields}
        candidates = (number + 1 for number in (0, *used, *reserved.ends, *extensible.ends))
        free = min((n for n in candidates if n not in used and n not in reserved and n not in extensible), default=0)
        for field in message.fields:
            first = by_number.setdefault(field.number, field)
            if first is not field:
                problem = f"the number {field.number} of {quote_short(field.name)} belongs to {quote_short(first.name)}"
                yield SyntaxProblem(field.number_at, problem, f"Give it a number of its own; {free} is free.")
            if field.number in reserved:
                yield SyntaxProblem(
                    field.number_at, f"the number {field.number} is reserved", f"Choose another, such as {free}."
                )
            if field.number in extensible:
                yield SyntaxProblem(
                    field.number_at, f"the number {field.number} is kept for extensions", f"{free} is free."
                )
            if field.name in names:
                yield SyntaxProblem(
                    field.name_at, f"the name {quote_short(field.name)} is reserved", "Choose a name not reserved."
                )

    def check_json_names(self, message: Message) -> Iterator[SyntaxProblem]:
        if (_get_feature(message.options, "json_format") or self.json) != "ALLOW":
            return
        if _has_option_value(message.options, "deprecated_legacy_json_field_conflicts", "true"):
            return
        for use_custom in (False, True):
            by_json_name: dict[str, Field] = {}
            for field in message.fields:
                name = field.json_name if use_custom else to_camel_case(field.name)
                first = by_json_name.setdefault(name, field)
                is_new = not use_custom or field.find_option("json_name") or first.find_option("json_name")
                if first is not field and first.name != field.name and is_new:
                    message_ = (
                        f"{quote_short(field.name)} and {quote_short(first.name)} are both {quote_short(name)} in JSON"
                    )
                    yield SyntaxProblem(field.name_at, message_, "Rename one of the two.")

    # Fields

    def check_field(self, field: Field, scope: str) -> Iterator[SyntaxProblem]:
        full_name = f"{scope}.{field.name}" if scope else field.name
        yield from _check_number(field)
        yield from self.check_label(field, full_name)
        yield from self.check_options(field.options, "field", full_name)
        if field.label == "map":
            yield from self.check_map(field, full_name)
        symbol = None if field.type in SCALARS else self.symbols.find(field.type, full_name, types_only=True)
        if field.type not in SCALARS:
            yield from self.check_type(field, full_name, symbol)
        yield from self.check_restricted_options(field, symbol)
        yield from self.check_default(field, symbol)

    def check_type(self, field: Field, full_name: str, symbol: Symbol | None) -> Iterator[SyntaxProblem]:
        if symbol is None:
            yield from self.report_unknown(field.type, full_name, field.at)
        elif not symbol.is_type:
            yield SyntaxProblem(
                field.at,
                f"{quote_short(field.type)} is {symbol.kind_description}, not a type",
                "Name a message or an enum.",
            )
        elif self.file.syntax == "proto3" and symbol.kind == "enum" and symbol.name.startswith("google.protobuf."):
            is_closed = any(symbol.name == name for name, _ in wellknown.FILES["google/protobuf/descriptor.proto"])
            if is_closed and not field.extends:
                yield SyntaxProblem(
                    field.at, f"{quote_short(field.type)} is a closed enum, which proto3 cannot use", "Use another."
                )

    def check_label(self, field: Field, full_name: str) -> Iterator[SyntaxProblem]:
        if field.label == "required" and self.file.syntax != "proto2":
            yield SyntaxProblem(
                field.at, f"{quote_short(field.name)} is required, which {self.file.syntax} does not have", "Remove it."
            )
        if field.label == "optional" and self.is_edition:
            yield SyntaxProblem(
                field.at,
                "the label optional is not allowed in editions",
                "Remove it. To control presence, set features.field_presence.",
            )
        if field.label == "optional" and self.file.syntax == "proto3" and full_name:
            conflict = self.symbols.find(f".{full_name.rpartition('.')[0]}._{field.name}", full_name)
            if conflict is not None and conflict.is_type:
                yield SyntaxProblem(
                    field.at,
                    f"{quote_short('_' + field.name)} conflicts with a name that protoc generates",
                    "Rename one of the two.",
                )
        if field.label == "required" and field.extends:
            yield SyntaxProblem(field.at, "an extension cannot be required", "Write optional.")

    def check_map(self, field: Field, full_name: str) -> Iterator[SyntaxProblem]:
        if field.key not in _KEYS:
            yield SyntaxProblem(
                field.at, f"{quote_short(field.key)} cannot be a map's key", "Use a whole number, bool or string."
            )
        entry = _get_entry_name(field)
        scope = full_name.rpartition(".")[0]
        conflict = self.symbols.find(f".{scope}.{entry}", full_name)
        if conflict is not None:
            yield SyntaxProblem(
                field.name_at, f"the map's own message {quote_short(entry)} clashes with a name", "Rename the map."
            )
        symbol = None if field.type in SCALARS else self.symbols.find(field.type, full_name, types_only=True)
        if symbol is not None and isinstance(symbol.node, Enum) and symbol.node.values and symbol.node.values[0].number:
            yield SyntaxProblem(
                field.at,
                f"the first value of {quote_short(field.type)} is not 0",
                "Start the enum with 0, or use another type.",
            )

    def check_restricted_options(self, field: Field, symbol: Symbol | None) -> Iterator[SyntaxProblem]:
        """Check options that are only allowed on some fields."""
        is_message = (symbol is not None and symbol.kind == "message") or field.is_group
        forbidden = {
            "packed": field.label != "repeated" or field.type in ("string", "bytes") or is_message,
            "lazy": not is_message and field.label != "map",
            "unverified_lazy": not is_message and field.label != "map",
            "jstype": field.type not in _LONG,
        }
        for name, is_forbidden in forbidden.items():
            option = field.find_option(name)
            if option is not None and is_forbidden and option.value not in ("false", "JS_NORMAL"):
                yield SyntaxProblem(option.at, f"{name} does not fit {quote_short(field.name)}", "Remove it.")
        json_name = field.find_option("json_name")
        if json_name is not None and field.extends:
            yield SyntaxProblem(json_name.at, "an extension has no json_name", "Remove it.")
        if json_name is not None and json_name.kind != "string":
            yield SyntaxProblem(json_name.at, "json_name is not in quotes", "Put it in quotes.")
        if json_name is not None and (
            re.fullmatch(r"\[.*\]", json_name.value) or re.search(r"\\(?:0+(?![1-7])|x0+(?![1-9a-f]))", json_name.value)
        ):
            yield SyntaxProblem(json_name.at, "json_name holds brackets or a null character", "Write it without.")
        if self.is_edition:
            yield from self.check_features(field, symbol, is_message=is_message)

    def check_features(self, field: Field, symbol: Symbol | None, *, is_message: bool) -> Iterator[SyntaxProblem]:
        """Check features of editions that are only allowed on some fields."""
        presence = _get_feature(field.options, "field_presence")
        is_many = field.label in ("repeated", "map")
        forbidden = {
            ("packed",): True,
            ("features", "field_presence"): is_many or bool(field.oneof) or (is_message and presence == "IMPLICIT"),
            ("features", "message_encoding"): not is_message,
            ("features", "utf8_validation"): "string" not in (field.type, field.key),
            ("features", "repeated_field_encoding"): field.label != "repeated"
            or (
                _get_feature(field.options, "repeated_field_encoding") == "PACKED"
                and (field.type in ("string", "bytes") or is_message)
            ),
        }
        for option in field.options:
            if forbidden.get(option.name):
                yield SyntaxProblem(
                    option.at, f"{option.full_name} does not fit {quote_short(field.name)}", "Remove it."
                )
        if (presence or _get_feature(self.file.options, "field_presence")) != "IMPLICIT" or is_many or field.oneof:
            return
        if field.find_option("default"):
            yield SyntaxProblem(field.at, "implicit presence allows no default", "Remove it.")
        if symbol is not None and isinstance(symbol.node, Enum) and self.get_enum_type(symbol.node) == "CLOSED":
            yield SyntaxProblem(field.at, "implicit presence needs an open enum", "Make the enum open.")

    def get_enum_type(self, enum: Enum) -> str:
        return _get_feature(enum.options, "enum_type") or self.default_enum_type

    def check_default(self, field: Field, symbol: Symbol | None) -> Iterator[SyntaxProblem]:
        option = field.find_option("default")
        if option is None:
            return
        if self.file.syntax == "proto3":
            yield SyntaxProblem(option.at, "proto3 has no defaults", "Remove it.")
        elif field.label in ("repeated", "map"):
            yield SyntaxProblem(
                option.at, f"{quote_short(field.name)} holds many values and has no default", "Remove it."
            )
        elif field.type in SCALARS:
            problem = options.check_scalar(option, field.type)
            if problem:
                yield SyntaxProblem(option.at, *problem)
        elif symbol is not None and (symbol.kind == "message" or not _has_value(symbol.node, option.value)):
            yield SyntaxProblem(
                option.at, f"{quote_short(option.value)} is not a default for {quote_short(field.name)}", "Remove it."
            )

    def check_extensions(self) -> Iterator[SyntaxProblem]:
        used_numbers: dict[tuple[str, int], str] = {}
        scopes = [(self.symbols.package, self.file.extends)]
        scopes += [(self.symbols.qualify(message.name), message.extends) for message in self.file.walk()]
        for scope, fields in scopes:
            for field in fields:
                yield from self.check_field(field, scope)
                yield from self.check_extension(field, f"{scope}.{field.name}" if scope else field.name, used_numbers)

    def check_extension(
        self, field: Field, full_name: str, used_numbers: dict[tuple[str, int], str]
    ) -> Iterator[SyntaxProblem]:
        symbol = self.symbols.find(field.extends, full_name)
        if symbol is None:
            yield from self.report_unknown(field.extends, full_name, field.at)
            return
        if symbol.kind != "message":
            yield SyntaxProblem(
                field.at,
                f"{quote_short(field.extends)} is {symbol.kind_description}, not a message",
                "Extend a message.",
            )
            return
        if self.file.syntax == "proto3" and symbol.name not in wellknown.DEFINING_OPTIONS:
            yield SyntaxProblem(field.at, "proto3 extends only google.protobuf's options", "Use a field, or proto2.")
        ranges = symbol.node.extensible if isinstance(symbol.node, Message) else _get_external_ranges(symbol.name)
        if not any(field.number in range_ for range_ in ranges):
            message = f"{quote_short(field.extends)} has no extension number {field.number}"
            yield SyntaxProblem(field.number_at, message, "Choose a number from its extension range.")
        if _has_option_value(self.file.options, "optimize_for", "LITE_RUNTIME") and symbol.name in wellknown.EXTENSIBLE:
            yield SyntaxProblem(
                field.at, "a lite file cannot extend what is not lite", "Remove optimize_for, or this extension."
            )
        first = used_numbers.setdefault((symbol.name, field.number), full_name)
        if first != full_name:
            yield SyntaxProblem(
                field.number_at, f"the number {field.number} belongs to {quote_short(first)}", "Choose another."
            )

    # Enums

    def check_enum(self, enum: Enum) -> Iterator[SyntaxProblem]:
        full_name = self.symbols.qualify(enum.name)
        yield from self.check_options(enum.options, "enum", full_name)
        for value in enum.values:
            yield from self.check_options(value.options, "value", full_name)
        if not enum.values:
            yield SyntaxProblem(
                enum.at, f"the enum {quote_short(enum.name)} has no value", "Add one, the first with 0."
            )
            return
        is_open = self.get_enum_type(enum) == "OPEN"
        if is_open and enum.values[0].number != 0:
            yield SyntaxProblem(
                enum.values[0].at, f"the first value of {quote_short(enum.name)} is not 0", "Begin with 0."
            )
        yield from self.check_aliases(enum)
        yield from self.check_enum_reserved(enum)
        yield from _check_generated_names(enum)

    def check_aliases(self, enum: Enum) -> Iterator[SyntaxProblem]:
        by_number: dict[int, str] = {}
        has_alias = False
        allow_alias = _find_option(enum.options, "allow_alias")
        for value in enum.values:
            first = by_number.setdefault(value.number, value.name)
            has_alias = has_alias or first != value.name
            if first != value.name and not (allow_alias and allow_alias.value == "true"):
                message = f"{quote_short(value.name)} has the number of {quote_short(first)}"
                yield SyntaxProblem(value.at, message, "Give it another, or set option allow_alias = true.")
        if allow_alias and (allow_alias.value == "false" or not has_alias):
            yield SyntaxProblem(allow_alias.at, "allow_alias has no effect here", "Remove it.")

    def check_enum_reserved(self, enum: Enum) -> Iterator[SyntaxProblem]:
        yield from _check_overlaps(enum.reserved.ranges, ())
        yield from _check_duplicates(enum.reserved.names, "is reserved twice")
        names = {name for name, _ in enum.reserved.names}
        reserved = _Ranges(enum.reserved.ranges)
        for value in enum.values:
            if value.number in reserved:
                yield SyntaxProblem(value.at, f"the number {value.number} is reserved", "Choose a number not reserved.")
            if value.name in names:
                yield SyntaxProblem(
                    value.at, f"the name {quote_short(value.name)} is reserved", "Choose a name not reserved."
                )


def _get_feature(declared: Options, name: str) -> str:
    return next((option.value for option in declared if option.name == ("features", name)), "")


def _find_option(declared: Options, name: str) -> Option | None:
    return next((option for option in declared if option.name == (name,)), None)


def _has_option_value(declared: Options, name: str, value: str) -> bool:
    option = _find_option(declared, name)
    return option is not None and option.value == value


class _Ranges:
    """A set of number ranges with a fast lookup. Overlapping ranges are joined."""

    def __init__(self, ranges: Sequence[Range]) -> None:
        self.starts: list[int] = []
        self.ends: list[int] = []
        for range_ in sorted(ranges, key=lambda range_: range_.start):
            if self.ends and range_.start <= self.ends[-1]:
                self.ends[-1] = max(self.ends[-1], range_.end)
            else:
                self.starts.append(range_.start)
                self.ends.append(range_.end)

    def __contains__(self, number: int) -> bool:
        index = bisect.bisect_right(self.starts, number) - 1
        return index >= 0 and number <= self.ends[index]


def _has_value(node: object, name: str) -> bool:
    """Whether an enum has a value with this name. True for enums outside this file, whose values are unknown."""
    return not isinstance(node, Enum) or any(value.name == name for value in node.values)


def _get_entry_name(field: Field) -> str:
    return "".join(word[:1].upper() + word[1:] for word in field.name.split("_")) + "Entry"


def _check_map_entries(message: Message) -> Iterator[SyntaxProblem]:
    maps = [field for field in message.fields if field.label == "map"]
    counts = Counter(map(_get_entry_name, maps))
    for field in maps:
        if counts[_get_entry_name(field)] > 1:
            yield SyntaxProblem(
                field.name_at,
                f"two maps make a message {quote_short(_get_entry_name(field))}",
                "Rename one of the two.",
            )


def _get_external_ranges(name: str) -> tuple[Range, ...]:
    return (Range(1_000, MAX_FIELD_NUMBER),) if name in wellknown.EXTENSIBLE else ()


def _check_number(field: Field) -> Iterator[SyntaxProblem]:
    if not 1 <= field.number <= MAX_FIELD_NUMBER:
        message = f"{field.number} is not a field's number"
        yield SyntaxProblem(field.number_at, message, f"Write a number from 1 to {MAX_FIELD_NUMBER:,}.")
    elif field.number in _INTERNAL:
        message = f"{field.number} is reserved for Protocol Buffers"
        yield SyntaxProblem(field.number_at, message, "Choose a number outside 19,000 to 19,999.")


def _check_duplicates(names: Iterable[tuple[str, Position]], message: str) -> Iterator[SyntaxProblem]:
    seen: set[str] = set()
    for name, position in names:
        if name in seen:
            yield SyntaxProblem(position, f"{quote_short(name)} {message}", "Keep one of the two.")
        seen.add(name)


def _check_overlaps(reserved: Sequence[Range], extensible: Sequence[Range]) -> Iterator[SyntaxProblem]:
    """Find ranges that end before they start, or that overlap."""
    for range_ in (*reserved, *extensible):
        if range_.end < range_.start:
            yield SyntaxProblem(range_.at, f"{range_.start} to {range_.end} ends before it begins", "Swap the two.")
    ordered = sorted((*reserved, *extensible), key=lambda range_: (range_.start, range_.end))
    for first, second in itertools.pairwise(ordered):
        if second.start <= first.end:
            message = f"{second.start} to {second.end} overlaps with {first.start} to {first.end}"
            yield SyntaxProblem(max(first.at, second.at), message, "Make the ranges meet without overlap.")


def _check_generated_names(enum: Enum) -> Iterator[SyntaxProblem]:
    """Find values that have the same name in generated code and JSON, such as ORDER_OPEN and OPEN in the enum Order."""
    prefix = enum.name.rpartition(".")[2].replace("_", "").lower()
    by_name: dict[str, tuple[str, int]] = {}
    for value in enum.values:
        name = _strip_prefix(value.name, prefix)
        first, number = by_name.setdefault(name, (value.name, value.number))
        if first != value.name and number != value.number:
            message = (
                f"{quote_short(value.name)} and {quote_short(first)} are the same but for case and the enum's name"
            )
            yield SyntaxProblem(value.at, message, "Rename one of the two.")


def _strip_prefix(name: str, prefix: str) -> str:
    """Return a value's name as in generated code, without the enum's name and underscores, in a normalized case."""
    matched = 0
    for index, character in enumerate(name):
        if matched == len(prefix):
            rest = name[index:].lstrip("_")
            return _to_pascal_case(rest or name)
        if character == "_":
            continue
        if character.lower() != prefix[matched]:
            break
        matched += 1
    return _to_pascal_case(name)


def _to_pascal_case(name: str) -> str:
    return "".join(word[:1].upper() + word[1:].lower() for word in name.split("_"))
