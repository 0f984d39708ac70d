"""House rules: checks that a company declares, in addition to the built-in rules."""

import functools
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import date
from typing import Annotated, Any, Literal, Self

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, ValidationError, model_validator
from pydantic_core import SchemaError, SchemaValidator, core_schema

from ..record import DesignRecord, documents, pointers
from ..record.base import Part, Slug, to_seconds
from ..record.findings import Finding, InvalidRecord, Problem, Severity
from ..record.overview import Overview
from ..record.parties import Party
from .policy_variants import PolicyVariant, list_variants

MAX_RULES = 200
CUSTOM_FIELDS = "custom_fields"
"""Of the overview or of a party's system. It is followed by the short name of a field."""
SystemValues = Mapping[str, Mapping[str, str]]
Scalar = bool | int | float | str


def _to_number(value: Any) -> float | None:
    """Read a number, an ISO 8601 duration as seconds, or a date as days."""
    try:
        if re.fullmatch(r"\d{4}-\d\d-\d\d", str(value)):
            return date.fromisoformat(value).toordinal()
        return float(to_seconds(value) if str(value).startswith("P") else value)
    except TypeError, ValueError, OverflowError:
        return None


def _validate_limit(value: Scalar) -> Scalar:
    if _to_number(value) is None:
        raise ValueError("is not a number, a date or a duration such as PT15M")
    return value


@functools.lru_cache(maxsize=MAX_RULES)
def _compile_pattern(pattern: str) -> SchemaValidator:
    """Pydantic's regular expressions run in linear time, unlike Python's."""
    try:
        return SchemaValidator(core_schema.str_schema(pattern=pattern))
    except SchemaError:
        raise ValueError("is not a regular expression without look-around or backreferences") from None


def _validate_pattern(value: str) -> str:
    _compile_pattern(value)
    return value


def _to_text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


class Condition(BaseModel):
    """What a value must be. A plain value or a list of them is short for `one_of` with `present`."""

    model_config = ConfigDict(extra="forbid")

    present: bool | None = None
    one_of: list[Scalar] | None = None
    none_of: list[Scalar] = []
    includes: Scalar | None = None
    min: Annotated[Scalar, AfterValidator(_validate_limit)] | None = None
    max: Annotated[Scalar, AfterValidator(_validate_limit)] | None = None
    pattern: Annotated[str, Field(max_length=500), AfterValidator(_validate_pattern)] | None = None

    @model_validator(mode="before")
    @classmethod
    def _expand(cls, data: Any) -> Any:
        if isinstance(data, dict):
            return data
        return {"present": True, "one_of": data if isinstance(data, list) else [data]}

    def find_problem(self, value: Any) -> str:
        """Say what is wrong with a value, or return "". A missing value only breaks `present`."""
        if value is None:
            return "is missing" if self.present else ""
        if self.present is False:
            return "must not be set"
        text = _to_text(value)
        number = _to_number(value)
        low, high = _to_number(self.min), _to_number(self.max)
        demands = (
            (
                self.one_of is None or text in map(_to_text, self.one_of),
                f"be {' or '.join(map(_to_text, self.one_of or ()))}",
            ),
            (text not in map(_to_text, self.none_of), "be something else"),
            (low is None or (number is not None and number >= low), f"be at least {self.min}"),
            (high is None or (number is not None and number <= high), f"be at most {self.max}"),
            (self.pattern is None or _compile_pattern(self.pattern).isinstance_python(text), f"match {self.pattern}"),
        )
        return next((f"is {text[:80]}, but must {demand}" for holds, demand in demands if not holds), "")

    def is_missing_from(self, values: list[Any]) -> bool:
        return self.includes is not None and _to_text(self.includes) not in map(_to_text, values)


class HouseRule(BaseModel):
    """For each part at `each` that meets `when`, the fields in `require` must meet their conditions."""

    model_config = ConfigDict(extra="forbid")

    id: Slug
    severity: Literal["error", "warning", "suggestion"] = "error"
    message: str = Field(default="", max_length=500)
    each: str = ""
    when: dict[str, Condition] = Field(default={}, max_length=20)
    require: dict[str, Condition] = Field(min_length=1, max_length=20)

    @model_validator(mode="after")
    def _validate_paths(self) -> Self:
        part = _resolve_part(DesignRecord, self.each) if self.each else DesignRecord
        for path in (*self.when, *self.require):
            _resolve_part(DesignRecord if path.startswith("/") else part, path.removeprefix("/"))
        return self

    @property
    def code(self) -> str:
        return f"house/{self.id}"

    @property
    def is_about_policy(self) -> bool:
        return any("policy" in path.split(".") for path in (self.each, *self.when, *self.require))

    @property
    def finding_severity(self) -> Severity:
        return Severity.HINT if self.severity == "suggestion" else Severity(self.severity)


class _File(BaseModel):
    model_config = ConfigDict(extra="forbid")

    rules: list[HouseRule] = Field(max_length=MAX_RULES)


def _resolve_part(part: type[Part] | None, path: str) -> type[Part] | None:
    names = path.split(".")
    for position, name in enumerate(names):
        if name == CUSTOM_FIELDS and part in (Overview, Party) and names[position + 1 :]:
            return None
        fields = part.model_fields if part else {}
        if name not in fields:
            raise ValueError(
                f"{name[:80]} in {path[:200]} is not a field; here are: {', '.join(fields) or 'no fields'}"
            )
        part = documents.get_part_type(fields[name].annotation)
    return part


def parse(data: Any) -> list[HouseRule]:
    """Read the content of a rules file. Raises InvalidRecord, also for a field that design records don't have."""
    try:
        return _File.model_validate(data if isinstance(data, dict) else {}).rules
    except ValidationError as error:
        raise _convert_error(error) from None


def parse_rule(definition: dict[str, Any]) -> HouseRule:
    """Read one rule. Raises InvalidRecord."""
    try:
        return HouseRule.model_validate(definition)
    except ValidationError as error:
        raise _convert_error(error) from None


def _convert_error(error: ValidationError) -> InvalidRecord:
    first = error.errors()[0]
    path = ".".join(map(str, first["loc"]))
    message = first["msg"].removeprefix("Value error, ")
    return InvalidRecord([Problem(path, message, "Correct the rule.", first["loc"])])


def check(
    record: DesignRecord,
    rules: Iterable[HouseRule],
    systems: SystemValues | None = None,
    environment_names: Mapping[str, str] | None = None,
) -> list[Finding]:
    """A rule about a policy also applies to the policy of each environment and operation."""
    findings: list[Finding] = []
    variants: list[PolicyVariant] | None = None
    for rule in rules:
        common = list(_check_rule(record, rule, systems or {}))
        findings += common
        if not rule.is_about_policy:
            continue
        if variants is None:
            variants = list_variants(record, environment_names or {})
        findings += _check_variants(variants, rule, systems or {}, common)
    return list(dict.fromkeys(findings))


def _check_variants(
    variants: list[PolicyVariant], rule: HouseRule, systems: SystemValues, common: list[Finding]
) -> Iterator[Finding]:
    """Yield each finding once, at the place that sets its value."""
    reported = {(finding.path, finding.message) for finding in common}
    for variant in variants:
        for finding in _check_rule(variant.record, rule, systems):
            path = variant.locate(finding.path)
            if (path, finding.message) not in reported:
                reported.add((path, finding.message))
                yield replace(finding, path=path, message=f"{variant.label}, {finding.message}")


def _check_rule(record: DesignRecord, rule: HouseRule, systems: SystemValues) -> Iterator[Finding]:
    for pointer, part in _walk(record, "", rule.each.split(".") if rule.each else [], systems):
        if part is None or not all(
            _is_met(precondition, _list_values(record, part, pointer, path, systems))
            for path, precondition in rule.when.items()
        ):
            continue
        for path, condition in rule.require.items():
            values = _list_values(record, part, pointer, path, systems)
            problems = [
                (value_pointer, problem)
                for value_pointer, value in values
                if (problem := condition.find_problem(value))
            ]
            if condition.is_missing_from([value for _, value in values]):
                problems.append((values[0][0], f"must include {_to_text(condition.includes)}"))
            for value_pointer, problem in problems:
                yield Finding(
                    rule.code,
                    rule.finding_severity,
                    value_pointer,
                    f"{path.removeprefix('/')} {problem}.",
                    rule.message,
                )


def _is_met(condition: Condition, located_values: list[tuple[str, Any]]) -> bool:
    values = [value for _, value in located_values if value is not None or condition.present is False]
    return not condition.is_missing_from(values) and any(not condition.find_problem(value) for value in values)


def _list_values(
    record: DesignRecord, part: Part, pointer: str, path: str, systems: SystemValues
) -> list[tuple[str, Any]]:
    located_values = (
        _walk(record, "", path[1:].split("."), systems)
        if path.startswith("/")
        else _walk(part, pointer, path.split("."), systems)
    )
    return [
        (location, None if isinstance(value, Part) and not documents.dump(value) else value)
        for location, value in located_values
    ]


def _walk(value: Any, pointer: str, names: list[str], systems: SystemValues) -> Iterator[tuple[str, Any]]:
    """Yield the values at a path, for every item of each list on the way. An empty list gives None."""
    if value is None or value == ():
        yield pointer, None
    elif isinstance(value, tuple):
        for step, element in zip(pointers.list_item_steps(value), value, strict=True):
            yield from _walk(element, pointer + step, names, systems)
    elif names[1:] and names[0] == CUSTOM_FIELDS:
        slug = ".".join(names[1:])
        if isinstance(value, Party):
            yield pointers.join(pointer, "system"), systems.get(value.system or "", {}).get(slug)
        else:
            yield pointers.join(pointer, CUSTOM_FIELDS), value.custom_values.get(slug)
    elif names:
        yield from _walk(getattr(value, names[0]), pointers.join(pointer, names[0]), names[1:], systems)
    else:
        yield pointer, value
