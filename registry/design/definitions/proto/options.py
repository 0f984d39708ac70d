"""Checks that options are known, set only once, and have a valid value."""

from collections.abc import Iterator
from typing import Any

from ..syntax_problems import Problem, quote_short
from .scan import parse_integer
from .symbols import Symbols
from .tree import INTEGERS, SCALARS, Enum, Field, Message, Option, Options
from .wellknown import FEATURE_MESSAGE, TARGETS, Target, list_targets, load_options

_PSEUDO = ("default", "json_name")
"""Written like options of a field, but not defined as options."""
_Mistake = tuple[str, str] | None
"""What is wrong with an option, and the fix."""


class OptionChecker:
    """Checks the options of one declaration, whose full name is `scope`."""

    def __init__(self, target: Target, scope: str, symbols: Symbols, *, is_edition: bool) -> None:
        self.target = target
        self.scope = scope
        self.symbols = symbols
        self.is_edition = is_edition
        # The message that declares the options of this kind of declaration, such as google.protobuf.FieldOptions.
        self.holder = TARGETS[target][0]

    def check(self, options: Options) -> Iterator[Problem]:
        seen: set[tuple[str, ...]] = set()
        for option in options:
            name = tuple(map(self.normalize_step, option.name))
            if name in seen and not self.is_repeated(option):
                yield option.at, f"the option {option.quoted_name} is set twice", "Keep one of the two."
            seen.add(name)
            if mistake := self.find_mistake(option):
                yield option.at, *mistake

    def normalize_step(self, step: str) -> str:
        symbol = self.symbols.find(step[1:-1], self.scope) if step.startswith("(") else None
        return symbol.name if symbol is not None else step

    def is_repeated(self, option: Option) -> bool:
        first = option.name[0]
        if not first.startswith("("):
            return bool(getattr(load_options(self.holder).get(first), "is_repeated", False))
        symbol = self.symbols.find(first[1:-1], self.scope)
        if symbol is None:
            # An option that another file declares may be repeated there.
            return self.symbols.has_missing_imports
        return isinstance(symbol.node, Field) and symbol.node.label == "repeated"

    def find_mistake(self, option: Option) -> _Mistake:
        first, *rest = option.name
        if first.startswith("("):
            return self.check_custom(option)
        if first == "features":
            return self.check_feature(option, rest)
        if self.target == "field" and first in _PSEUDO:
            return None
        standard = load_options(self.holder)
        if first not in standard or (rest and not standard[first].message_type):
            where = "an enum's value" if self.target == "value" else f"a {self.target}"
            valid_names = ", ".join(sorted(standard)) or "features"
            return f"{option.quoted_name} is not an option of {where}", f"Valid values: {valid_names}."
        return None if rest else _check_standard(option, standard[first])

    def check_feature(self, option: Option, rest: list[str]) -> _Mistake:
        if not self.is_edition:
            return "features belong to editions", "Begin with edition = …, or remove them."
        if not rest:
            return None if option.kind == "block" else ("features are a block", "Write features.name = VALUE.")
        if rest[0].startswith("("):
            return None
        features = load_options(FEATURE_MESSAGE)
        if rest[0] not in features or len(rest) > 1:
            return f"{option.quoted_name} is not a feature", f"Known: {', '.join(features)}."
        if self.target not in (targets := list_targets(features[rest[0]])):
            return f"{option.quoted_name} cannot be set here", f"Set it on a {' or '.join(targets)}."
        return _check_choice(option, [value.name for value in features[rest[0]].enum_type.values if value.number])

    def check_custom(self, option: Option) -> _Mistake:
        """Check a custom option, which is declared as an extension of the options in google.protobuf."""
        holder = self.holder
        for step in option.name:
            field = self.find_extension(step, holder) if step.startswith("(") else self.find_field(option, step, holder)
            if not isinstance(field, Field):
                return field
            symbol = None if field.type in SCALARS else self.symbols.find(field.type, self.scope, types_only=True)
            holder = symbol.name if symbol else field.type
        if holder in SCALARS:
            return check_scalar(option, holder)
        if symbol and isinstance(symbol.node, Enum):
            return _check_choice(option, [value.name for value in symbol.node.values])
        return _check_block(option) if symbol and symbol.node else None

    def find_field(self, option: Option, step: str, holder: str) -> Field | _Mistake:
        if holder in SCALARS:
            return f"{option.quoted_name}: {holder} has no fields", f"Remove .{step}."
        message = self.symbols.find(f".{holder}", self.scope)
        if message is None or not isinstance(message.node, Message):
            return None  # a message of google.protobuf or of an unknown file
        mistake = f"{option.quoted_name}: {quote_short(holder)} has no field “{step}”", "Correct the name."
        return next((field for field in message.node.fields if field.name == step), mistake)

    def find_extension(self, step: str, holder: str) -> Field | _Mistake:
        name = step[1:-1]
        symbol = self.symbols.find(name, self.scope)
        if symbol is None and self.symbols.may_be_elsewhere(name, self.scope):
            return None
        if symbol is None:
            return f"the option {quote_short(step)} is declared nowhere", "Declare it, or remove it."
        if not isinstance(symbol.node, Field) or not symbol.node.extends:
            return f"{quote_short(name)} is {symbol.kind_description}, not an option", "Name an extension."
        extended = self.symbols.find(symbol.node.extends, symbol.name)
        if extended is not None and extended.name != holder:
            return f"{quote_short(name)} is an option of {extended.name}, not of {holder}", "Declare it for this."
        return symbol.node


def _check_standard(option: Option, field: Any) -> _Mistake:
    if field.enum_type:
        return _check_choice(option, [value.name for value in field.enum_type.values])
    if field.message_type:
        return _check_block(option)
    return check_scalar(option, "bool" if field.type == field.TYPE_BOOL else "string")


def _check_block(option: Option) -> _Mistake:
    return None if option.kind == "block" else (f"{option.quoted_name} is a message", "Write its fields in braces.")


def _check_choice(option: Option, names: list[str]) -> _Mistake:
    mistake = f"{quote_short(option.value)} is not a value of {option.quoted_name}", f"Write {' or '.join(names[:12])}."
    return None if option.kind == "name" and option.value in names else mistake


def check_scalar(option: Option, scalar: str) -> _Mistake:
    message = f"{quote_short(option.value)} is no {scalar} for {option.quoted_name}"
    if scalar == "bool":
        is_valid = option.kind == "name" and option.value in ("true", "false")
        return None if is_valid else (message, "Write true or false.")
    if scalar in ("string", "bytes"):
        return None if option.kind == "string" else (message, "Put it in quotes.")
    if scalar in ("float", "double"):
        is_valid = option.kind in ("integer", "float") or (option.kind == "name" and option.value in ("inf", "nan"))
        return None if is_valid else (message, "Write a number.")
    numbers = INTEGERS[scalar]
    sign = -1 if option.value.startswith("-") else 1
    if option.kind == "integer" and sign * parse_integer(option.value.removeprefix("-")) in numbers:
        return None
    return message, f"Write a whole number from {numbers[0]:,} to {numbers[-1]:,}."
