"""Checks that options are known, set only once, and have a valid value."""

from collections.abc import Iterator

from ..syntax_problems import SyntaxProblem, quote_short
from .scan import parse_integer
from .symbols import Symbols
from .tree import SCALARS, Enum, Field, Message, Option, Options
from .wellknown import BOOL, FEATURES, OPTION_MESSAGES, OPTIONS, REPEATED, TEXT, Target

_PSEUDO = {"default": "a default", "json_name": TEXT}
"""Written like options of a field, but not defined as options."""
_INTEGERS = {
    **dict.fromkeys(("int32", "sint32", "sfixed32"), (-(2**31), 2**31 - 1)),
    **dict.fromkeys(("uint32", "fixed32"), (0, 2**32 - 1)),
    **dict.fromkeys(("int64", "sint64", "sfixed64"), (-(2**63), 2**63 - 1)),
    **dict.fromkeys(("uint64", "fixed64"), (0, 2**64 - 1)),
}


def find_problems(
    options: Options, target: Target, scope: str, symbols: Symbols, *, is_edition: bool
) -> Iterator[SyntaxProblem]:
    """Find the problems in the options of one declaration, whose full name is `scope`."""
    checker = _OptionChecker(target, scope, symbols, is_edition)
    seen: set[tuple[str, ...]] = set()
    for option in options:
        name = tuple(map(checker.normalize_step, option.name))
        if name in seen and not checker.is_repeated(option):
            yield SyntaxProblem(
                option.at, f"the option {quote_short(option.full_name)} is set twice", "Keep one of the two."
            )
        seen.add(name)
        problem = checker.find_problem(option)
        if problem:
            yield SyntaxProblem(option.at, *problem)


class _OptionChecker:
    def __init__(self, target: Target, scope: str, symbols: Symbols, is_edition: bool) -> None:
        self.target = target
        self.scope = scope
        self.symbols = symbols
        self.is_edition = is_edition

    def normalize_step(self, step: str) -> str:
        symbol = self.symbols.find(step[1:-1], self.scope) if step.startswith("(") else None
        return symbol.name if symbol is not None else step

    def is_repeated(self, option: Option) -> bool:
        if option.name[-1] in REPEATED:
            return True
        symbol = self.symbols.find(option.name[0][1:-1], self.scope) if option.name[0].startswith("(") else None
        if symbol is None:
            # An option that another file declares may be repeated there.
            return option.name[0].startswith("(") and bool(self.symbols.missing)
        return isinstance(symbol.node, Field) and symbol.node.label == "repeated"

    def find_problem(self, option: Option) -> tuple[str, str] | None:
        first, *rest = option.name
        if first.startswith("("):
            return self.check_custom(option)
        if first == "features":
            return self.check_feature(option, rest)
        if self.target == "field" and first in _PSEUDO:
            return None
        kind = OPTIONS[self.target].get(first)
        if kind is None or (rest and kind != "message"):
            where = {"value": "an enum's value", "range": "a range"}.get(self.target, f"a {self.target}")
            valid_names = ", ".join(sorted(OPTIONS[self.target])) or "features"
            return f"{quote_short(option.full_name)} is not an option of {where}", f"Valid values: {valid_names}."
        return _check_value(option, kind) if not rest else None

    def check_feature(self, option: Option, rest: list[str]) -> tuple[str, str] | None:
        if not self.is_edition:
            return "features belong to editions", "Begin with edition = …, or remove them."
        if not rest:
            return None if option.kind == "block" else ("features are a block", "Write features.name = VALUE.")
        if rest[0].startswith("("):
            return None
        values, targets = FEATURES.get(rest[0], ("", ()))
        if not values or len(rest) > 1:
            return f"{quote_short(option.full_name)} is not a feature", f"Known: {', '.join(FEATURES)}."
        if self.target not in targets:
            return f"{quote_short(option.full_name)} cannot be set here", f"Set it on a {' or '.join(targets)}."
        return _check_value(option, values)

    def check_custom(self, option: Option) -> tuple[str, str] | None:
        """Check a custom option, which is declared as an extension of the options in google.protobuf."""
        holder: str = OPTION_MESSAGES[self.target]
        field: Field | None = None
        for step in option.name:
            if step.startswith("("):
                field, problem = self.find_extension(step[1:-1], holder)
                if field is None:
                    return problem
            else:
                if holder in SCALARS:
                    return f"{quote_short(option.full_name)}: {holder} has no fields", f"Remove .{step}."
                message = self.symbols.find(f".{holder}", self.scope)
                if message is None or not isinstance(message.node, Message):
                    return None  # a message of google.protobuf or of an unknown file
                field = next((candidate for candidate in message.node.fields if candidate.name == step), None)
                if field is None:
                    return (
                        f"{quote_short(option.full_name)}: {quote_short(holder)} has no field {quote_short(step)}",
                        "Correct the name.",
                    )
            holder = self.resolve_type(field)
        return self.check_field_value(option, field) if field is not None else None

    def find_extension(self, name: str, holder: str) -> tuple[Field | None, tuple[str, str] | None]:
        symbol = self.symbols.find(name, self.scope)
        if symbol is None:
            if self.symbols.may_be_elsewhere(name, self.scope):
                return None, None
            return None, (f"the option {quote_short(f'({name})')} is declared nowhere", "Declare it, or remove it.")
        if not isinstance(symbol.node, Field) or not symbol.node.extends:
            return None, (f"{quote_short(name)} is {symbol.kind_description}, not an option", "Name an extension.")
        extended = self.symbols.find(symbol.node.extends, symbol.name)
        if extended is not None and extended.name != holder:
            return None, (
                f"{quote_short(name)} is an option of {extended.name}, not of {holder}",
                "Declare it for this.",
            )
        return symbol.node, None

    def resolve_type(self, field: Field) -> str:
        if field.type in SCALARS:
            return field.type
        symbol = self.symbols.find(field.type, self.scope, types_only=True)
        return symbol.name if symbol is not None else field.type

    def check_field_value(self, option: Option, field: Field) -> tuple[str, str] | None:
        if field.type in SCALARS:
            return check_scalar(option, field.type)
        symbol = self.symbols.find(field.type, self.scope, types_only=True)
        if symbol is None or symbol.node is None:
            return None
        if isinstance(symbol.node, Enum):
            return _check_value(option, " ".join(value.name for value in symbol.node.values))
        if option.kind != "block":
            return f"{quote_short(option.full_name)} is a message", "Write its fields in braces."
        return None


def _check_value(option: Option, kind: str) -> tuple[str, str] | None:
    """Return the problem if the value is not a valid bool, string, message or enum value."""
    if kind in (BOOL, TEXT):
        return check_scalar(option, kind)
    if kind == "message":
        return (
            None if option.kind == "block" else (f"{quote_short(option.full_name)} is a message", "Write it in braces.")
        )
    names = kind.split()
    if option.kind == "name" and option.value in names:
        return None
    return (
        f"{quote_short(option.value)} is not a value of {quote_short(option.full_name)}",
        f"Write {' or '.join(names[:12])}.",
    )


def check_scalar(option: Option, scalar: str) -> tuple[str, str] | None:
    """Return the problem if the value is invalid for a scalar type, or None."""
    message = f"{quote_short(option.value)} is no {scalar} for {quote_short(option.full_name)}"
    if scalar == "bool":
        is_valid = option.kind == "name" and option.value in ("true", "false")
        return None if is_valid else (message, "Write true or false.")
    if scalar in ("string", "bytes"):
        return None if option.kind == "string" else (message, "Put it in quotes.")
    if scalar in ("float", "double"):
        is_valid = option.kind in ("integer", "float") or (option.kind == "name" and option.value in ("inf", "nan"))
        return None if is_valid else (message, "Write a number.")
    low, high = _INTEGERS[scalar]
    sign = -1 if option.value.startswith("-") else 1
    if option.kind == "integer" and low <= sign * parse_integer(option.value.removeprefix("-")) <= high:
        return None
    return message, f"Write a whole number from {low:,} to {high:,}."
