"""Checks that protoc makes after parsing, such as for unknown types, repeated numbers and conflicting names."""

import bisect
import itertools
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from ..syntax_problems import START, Position, Problem, SyntaxProblem, quote_short
from . import wellknown
from .options import OptionChecker, check_scalar
from .parse import EDITIONS, MAX_FIELD_NUMBER
from .symbols import Symbol, Symbols
from .tree import SCALARS, Declaration, Enum, Field, Message, Method, Options, ProtoFile, Range, to_camel_case

_INTERNAL = range(19_000, 20_000)
_KEYS = SCALARS - {"double", "float", "bytes"}
_EXTENSIBLE = wellknown.OPTION_MESSAGES | {wellknown.FEATURE_MESSAGE}
"""The messages of google.protobuf that can be extended, with field numbers from 1,000."""
_INVALID_JSON_NAME = re.compile(r"^\[.*\]$|\\(?:0+(?![1-7])|x0+(?![1-9a-f]))")
_RENAME = "Rename one of the two."


def check(file: ProtoFile) -> list[SyntaxProblem]:
    """Return all problems of a parsed file in order."""
    return sorted({SyntaxProblem(*problem) for problem in _FileChecker(file).check_file()})


class _FileChecker:
    def __init__(self, file: ProtoFile) -> None:
        self.file = file
        self.symbols = Symbols(file)
        self.is_edition = file.syntax in EDITIONS
        self.is_proto3 = file.syntax == "proto3"

    def get_feature(self, declared: Declaration, name: str) -> str:
        """Return the feature that a declaration sets, or else its file."""
        return declared.get_value("features", name) or self.file.get_value("features", name)

    def is_open(self, enum: Enum) -> bool:
        kind = self.get_feature(enum, "enum_type")
        return kind == "OPEN" if kind else self.file.syntax != "proto2"

    def check_file(self) -> Iterator[Problem]:
        yield from self.symbols.problems
        yield from _check_duplicates(((import_.name, import_.at) for import_ in self.file.imports), "is imported twice")
        yield from self.check_options(self.file.options, "file", self.symbols.qualify("_"))
        if self.file.get_value("features", "field_presence") == "LEGACY_REQUIRED":
            yield START, "a file cannot make every field required", "Set it on fields."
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

    def check_options(self, options: Options, target: wellknown.Target, scope: str) -> Iterator[Problem]:
        return OptionChecker(target, scope, self.symbols, is_edition=self.is_edition).check(options)

    def check_method(self, method: Method, scope: str) -> Iterator[Problem]:
        yield from self.check_options(method.options, "method", scope)
        yield from self.check_is_message(method.request, scope, method.request_at, "Name a message.")
        yield from self.check_is_message(method.response, scope, method.response_at, "Name a message.")

    def check_is_message(self, name: str, scope: str, position: Position, fix: str) -> Iterator[Problem]:
        symbol = self.symbols.find(name, scope)
        if symbol is None:
            yield from self.report_unknown(name, scope, position)
        elif symbol.kind != "message":
            yield position, f"{quote_short(name)} is {symbol.kind_description}, not a message", fix

    def report_unknown(self, name: str, scope: str, position: Position) -> Iterator[Problem]:
        if not self.symbols.may_be_elsewhere(name, scope):
            files = [file for file in wellknown.FILES if name.lstrip(".") in wellknown.load_types(file)]
            fix = f'Add import "{files[0]}";.' if files else "Declare it, or correct the name."
            yield position, f"{quote_short(name)} is not declared", fix

    # Messages

    def check_message(self, message: Message) -> Iterator[Problem]:
        full_name = self.symbols.qualify(message.name)
        yield from self.check_options(message.options, "message", full_name)
        yield from self.check_options(message.range_options, "range", full_name)
        used_oneofs = {field.oneof for field in message.fields}
        for oneof in message.oneofs:
            yield from self.check_options(oneof.options, "oneof", f"{full_name}.{oneof.name}")
            if oneof.name not in used_oneofs:
                yield oneof.at, f"the oneof “{oneof.name}” has no field", "Add one, or remove it."
        for field in message.fields:
            yield from self.check_field(field, full_name)
        yield from _check_ranges(message)
        yield from _check_numbers(message)
        yield from _check_map_entries(message)
        json_format = self.get_feature(message, "json_format") or ("" if self.file.syntax == "proto2" else "ALLOW")
        if json_format == "ALLOW" and message.get_value("deprecated_legacy_json_field_conflicts") != "true":
            yield from _check_json_names(message)
        if self.is_proto3 and message.extensible:
            yield message.extensible[0].at, "proto3 has no extensions", "Remove the range, or write proto2."
        if message.get_value("message_set_wire_format") == "true" and (self.is_proto3 or message.fields):
            yield message.at, "a message set is proto2's, and has extensions only", "Remove the option."

    # Fields

    def check_field(self, field: Field, scope: str) -> Iterator[Problem]:
        full_name = f"{scope}.{field.name}" if scope else field.name
        symbol = None if field.type in SCALARS else self.symbols.find(field.type, full_name, types_only=True)
        is_message = (symbol is not None and symbol.kind == "message") or field.is_group
        enum = symbol.node if symbol and isinstance(symbol.node, Enum) else None
        yield from _check_number(field)
        yield from self.check_label(field, scope)
        yield from self.check_options(field.options, "field", full_name)
        yield from _check_restricted_options(field, is_message=is_message)
        yield from self.check_default(field, enum, is_message=is_message)
        if field.type not in SCALARS:
            yield from self.check_type(field, full_name, symbol)
        if field.label == "map":
            yield from self.check_map(field, scope, enum)
        if self.is_edition:
            yield from self.check_features(field, enum, is_message=is_message)

    def check_type(self, field: Field, full_name: str, symbol: Symbol | None) -> Iterator[Problem]:
        name = quote_short(field.type)
        if symbol is None:
            yield from self.report_unknown(field.type, full_name, field.at)
        elif not symbol.is_type:
            yield field.at, f"{name} is {symbol.kind_description}, not a type", "Name a message or an enum."
        elif self.is_proto3 and symbol.kind == "enum" and not symbol.node and not field.extends:
            if symbol.name in wellknown.load_types(wellknown.DESCRIPTOR_FILE):
                yield field.at, f"{name} is a closed enum, which proto3 cannot use", "Use another."

    def check_label(self, field: Field, scope: str) -> Iterator[Problem]:
        if field.label == "required" and self.file.syntax != "proto2":
            yield field.at, f"“{field.name}” is required, which {self.file.syntax} does not have", "Remove it."
        if field.label == "required" and field.extends:
            yield field.at, "an extension cannot be required", "Write optional."
        if field.label == "optional" and self.is_edition:
            fix = "Remove it. To control presence, set features.field_presence."
            yield field.at, "the label optional is not allowed in editions", fix
        if field.label == "optional" and self.is_proto3:
            conflict = self.symbols.find(f".{scope}._{field.name}", scope)
            if conflict is not None and conflict.is_type:
                yield field.at, f"“_{field.name}” conflicts with a name that protoc generates", _RENAME

    def check_map(self, field: Field, scope: str, enum: Enum | None) -> Iterator[Problem]:
        if field.key not in _KEYS:
            yield field.at, f"{quote_short(field.key)} cannot be a map's key", "Use a whole number, bool or string."
        if self.symbols.find(f".{scope}.{field.entry_name}", scope):
            yield field.name_at, f"the map's own message “{field.entry_name}” clashes with a name", "Rename the map."
        if enum and enum.values and enum.values[0].number:
            fix = "Start the enum with 0, or use another type."
            yield field.at, f"the first value of {quote_short(field.type)} is not 0", fix

    def check_features(self, field: Field, enum: Enum | None, *, is_message: bool) -> Iterator[Problem]:
        """Check features of editions that are only allowed on some fields."""
        is_implicit = self.get_feature(field, "field_presence") == "IMPLICIT"
        is_packed = field.get_value("features", "repeated_field_encoding") == "PACKED"
        is_packable = field.type not in ("string", "bytes") and not is_message
        has_presence = field.label not in ("repeated", "map") and not field.oneof
        fits = {
            "packed": False,
            "features.field_presence": has_presence and not (is_message and is_implicit),
            "features.message_encoding": is_message,
            "features.utf8_validation": "string" in (field.type, field.key),
            "features.repeated_field_encoding": field.label == "repeated" and (is_packable or not is_packed),
        }
        for option in field.options:
            if not fits.get(option.full_name, True):
                yield option.at, f"{option.full_name} does not fit “{field.name}”", "Remove it."
        if is_implicit and has_presence and field.find_option("default"):
            yield field.at, "implicit presence allows no default", "Remove it."
        if is_implicit and has_presence and enum and not self.is_open(enum):
            yield field.at, "implicit presence needs an open enum", "Make the enum open."

    def check_default(self, field: Field, enum: Enum | None, *, is_message: bool) -> Iterator[Problem]:
        option = field.find_option("default")
        if option is None:
            return
        if self.is_proto3:
            yield option.at, "proto3 has no defaults", "Remove it."
        elif field.label in ("repeated", "map"):
            yield option.at, f"“{field.name}” holds many values and has no default", "Remove it."
        elif field.type in SCALARS and (mistake := check_scalar(option, field.type)):
            yield option.at, *mistake
        elif is_message or (enum and all(value.name != option.value for value in enum.values)):
            yield option.at, f"{quote_short(option.value)} is not a default for “{field.name}”", "Remove it."

    def check_extensions(self) -> Iterator[Problem]:
        owners: dict[tuple[str, int], str] = {}
        scopes = [(self.symbols.package, self.file.extends)]
        scopes += [(self.symbols.qualify(message.name), message.extends) for message in self.file.walk()]
        for scope, fields in scopes:
            for field in fields:
                full_name = f"{scope}.{field.name}" if scope else field.name
                yield from self.check_field(field, scope)
                yield from self.check_is_message(field.extends, full_name, field.at, "Extend a message.")
                if (extended := self.symbols.find(field.extends, full_name)) and extended.kind == "message":
                    yield from self.check_extension(field, extended)
                    if (owner := owners.setdefault((extended.name, field.number), full_name)) != full_name:
                        message = f"the number {field.number} belongs to {quote_short(owner)}"
                        yield field.number_at, message, "Choose another."

    def check_extension(self, field: Field, extended: Symbol) -> Iterator[Problem]:
        if self.is_proto3 and extended.name not in wellknown.OPTION_MESSAGES:
            yield field.at, "proto3 extends only google.protobuf's options", "Use a field, or proto2."
        is_standard = extended.name in _EXTENSIBLE
        ranges = getattr(extended.node, "extensible", [Range(1_000, MAX_FIELD_NUMBER)] if is_standard else [])
        if not any(field.number in range_ for range_ in ranges):
            message = f"{quote_short(field.extends)} has no extension number {field.number}"
            yield field.number_at, message, "Choose a number from its extension range."
        if is_standard and self.file.get_value("optimize_for") == "LITE_RUNTIME":
            yield field.at, "a lite file cannot extend what is not lite", "Remove optimize_for, or this extension."

    # Enums

    def check_enum(self, enum: Enum) -> Iterator[Problem]:
        full_name = self.symbols.qualify(enum.name)
        yield from self.check_options(enum.options, "enum", full_name)
        yield from _check_reservations(enum, ())
        reserved_numbers, reserved_names = _Ranges(enum.reserved.ranges), dict(enum.reserved.names)
        for value in enum.values:
            yield from self.check_options(value.options, "value", full_name)
            if value.number in reserved_numbers:
                yield value.at, f"the number {value.number} is reserved", "Choose a number not reserved."
            if value.name in reserved_names:
                yield value.at, f"the name “{value.name}” is reserved", "Choose a name not reserved."
        if not enum.values:
            yield enum.at, f"the enum {quote_short(enum.name)} has no value", "Add one, the first with 0."
        elif self.is_open(enum) and enum.values[0].number != 0:
            yield enum.values[0].at, f"the first value of {quote_short(enum.name)} is not 0", "Begin with 0."
        yield from _check_aliases(enum)
        yield from _check_generated_names(enum)


class _Ranges:
    """A set of number ranges with a fast lookup."""

    def __init__(self, ranges: Sequence[Range]) -> None:
        ordered = sorted(ranges, key=lambda range_: range_.start)
        self.starts = [range_.start for range_ in ordered]
        self.ends = list(itertools.accumulate((range_.end for range_ in ordered), max))

    def __contains__(self, number: int) -> bool:
        index = bisect.bisect_right(self.starts, number) - 1
        return index >= 0 and number <= self.ends[index]


def _check_ranges(message: Message) -> Iterator[Problem]:
    for range_ in (*message.reserved.ranges, *message.extensible):
        if range_.start < 1:
            yield range_.at, f"{range_.start} is not a field's number", "Begin at 1 or above."
    for range_ in message.extensible:
        if range_.end > MAX_FIELD_NUMBER:
            yield range_.at, f"{range_.end} is too large for a field's number", f"End at {MAX_FIELD_NUMBER:,}."
    yield from _check_reservations(message, message.extensible)


def _check_reservations(declared: Message | Enum, extensible: Sequence[Range]) -> Iterator[Problem]:
    yield from _check_duplicates(declared.reserved.names, "is reserved twice")
    ordered = sorted((*declared.reserved.ranges, *extensible), key=lambda range_: (range_.start, range_.end))
    for range_ in ordered:
        if range_.end < range_.start:
            yield range_.at, f"{range_.start} to {range_.end} ends before it begins", "Swap the two."
    for first, second in itertools.pairwise(ordered):
        if second.start <= first.end:
            message = f"{second.start} to {second.end} overlaps with {first.start} to {first.end}"
            yield max(first.at, second.at), message, "Make the ranges meet without overlap."


def _check_numbers(message: Message) -> Iterator[Problem]:
    by_number = {field.number: field for field in reversed(message.fields)}
    reserved_names = dict(message.reserved.names)
    reserved, extensible = _Ranges(message.reserved.ranges), _Ranges(message.extensible)
    candidates = (number + 1 for number in (0, *by_number, *reserved.ends, *extensible.ends))
    free = min((n for n in candidates if n not in by_number and n not in reserved and n not in extensible), default=0)
    for field in message.fields:
        if (first := by_number[field.number]) is not field:
            problem = f"the number {field.number} of “{field.name}” belongs to “{first.name}”"
            yield field.number_at, problem, f"Give it a number of its own; {free} is free."
        if field.number in reserved:
            yield field.number_at, f"the number {field.number} is reserved", f"Choose another, such as {free}."
        if field.number in extensible:
            yield field.number_at, f"the number {field.number} is kept for extensions", f"{free} is free."
        if field.name in reserved_names:
            yield field.name_at, f"the name “{field.name}” is reserved", "Choose a name not reserved."


def _check_json_names(message: Message) -> Iterator[Problem]:
    """Names have to differ with and without the option json_name."""
    for use_custom in (False, True):
        by_json_name: dict[str, Field] = {}
        for field in message.fields:
            name = field.json_name if use_custom else to_camel_case(field.name)
            first = by_json_name.setdefault(name, field)
            if first.name != field.name:
                yield field.name_at, f"“{field.name}” and “{first.name}” are both {quote_short(name)} in JSON", _RENAME


def _check_map_entries(message: Message) -> Iterator[Problem]:
    maps = [field for field in message.fields if field.label == "map"]
    counts = Counter(field.entry_name for field in maps)
    for field in maps:
        if counts[field.entry_name] > 1:
            yield field.name_at, f"two maps make a message “{field.entry_name}”", _RENAME


def _check_number(field: Field) -> Iterator[Problem]:
    position, number = field.number_at, field.number
    if not 1 <= number <= MAX_FIELD_NUMBER:
        yield position, f"{number} is not a field's number", f"Write a number from 1 to {MAX_FIELD_NUMBER:,}."
    elif number in _INTERNAL:
        yield position, f"{number} is reserved for Protocol Buffers", "Choose a number outside 19,000 to 19,999."


def _check_restricted_options(field: Field, *, is_message: bool) -> Iterator[Problem]:
    """Check options that are only allowed on some fields."""
    fits = {
        "packed": field.label == "repeated" and field.type not in ("string", "bytes") and not is_message,
        "lazy": is_message or field.label == "map",
        "unverified_lazy": is_message or field.label == "map",
        "jstype": field.type in SCALARS and field.type.endswith("64"),
    }
    for option in field.options:
        if not fits.get(option.full_name, True) and option.value not in ("false", "JS_NORMAL"):
            yield option.at, f"{option.full_name} does not fit “{field.name}”", "Remove it."
    if json_name := field.find_option("json_name"):
        if field.extends:
            yield json_name.at, "an extension has no json_name", "Remove it."
        if json_name.kind != "string":
            yield json_name.at, "json_name is not in quotes", "Put it in quotes."
        if _INVALID_JSON_NAME.search(json_name.value):
            yield json_name.at, "json_name holds brackets or a null character", "Write it without."


def _check_duplicates(names: Iterable[tuple[str, Position]], message: str) -> Iterator[Problem]:
    seen: set[str] = set()
    for name, position in names:
        if name in seen:
            yield position, f"{quote_short(name)} {message}", "Keep one of the two."
        seen.add(name)


def _check_aliases(enum: Enum) -> Iterator[Problem]:
    first_names = {value.number: value.name for value in reversed(enum.values)}
    aliases = [value for value in enum.values if first_names[value.number] != value.name]
    option = enum.find_option("allow_alias")
    if option and (option.value == "false" or not aliases):
        yield option.at, "allow_alias has no effect here", "Remove it."
    for value in aliases if enum.get_value("allow_alias") != "true" else ():
        message = f"“{value.name}” has the number of “{first_names[value.number]}”"
        yield value.at, message, "Give it another, or set option allow_alias = true."


def _check_generated_names(enum: Enum) -> Iterator[Problem]:
    """Find values that have the same name in generated code and JSON, such as ORDER_OPEN and OPEN in the enum Order."""
    letters = enum.name.rpartition(".")[2].replace("_", "")
    by_name: dict[str, tuple[str, int]] = {}
    for value in enum.values:
        first, number = by_name.setdefault(_to_generated_name(value.name, letters), (value.name, value.number))
        if first != value.name and number != value.number:
            yield value.at, f"“{value.name}” and “{first}” are the same but for case and the enum's name", _RENAME


def _to_generated_name(name: str, prefix: str) -> str:
    """Remove the prefix, whatever underscores are in it, unless nothing else is left."""
    letters = name.replace("_", "").lower()
    if letters.startswith(prefix.lower()) and len(letters) > len(prefix):
        name = re.sub("_*[^_]", "", name, count=len(prefix)) if prefix else name
    return "".join(map(str.capitalize, name.split("_")))
