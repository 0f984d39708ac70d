"""Validates JSON Schemas and examples within limits: no network access, no endless references, and no slow patterns."""

import hashlib
import itertools
import json
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from jsonschema import Draft202012Validator
from jsonschema.exceptions import SchemaError, ValidationError, best_match
from jsonschema.validators import extend
from jsonschema_specifications import REGISTRY as SPECIFICATIONS  # type: ignore[import-untyped]
from referencing.exceptions import Unresolvable

from ..phrases import keep_first
from ..record.findings import InvalidRecord
from ..untrusted import parse_untrusted
from ..untrusted.json_comments import blank_comments
from .schema_traversal import Definitions, iter_references, iter_subschemas

MAX_SIZE = 50_000
"""The maximum length, in characters, of a schema or example. Longer ones are not validated, which is reported."""
MAX_DEPTH = 40
"""The maximum depth. It keeps the recursion of the validator far below Python's limit, whatever the caller's depth."""
MAX_STEPS = 20_000
MAX_TOTAL_STEPS = 20_000
"""The maximum number of steps for all comparisons in one record."""
MAX_TOTAL_NODES = 5_000
"""The maximum number of names in all validated schemas of one record. The largest real API seen has 4,400."""
MAX_ERRORS = 200
MAX_REPORTED = 3
MAX_PATTERN_LENGTH = 500
MAX_MATCHED_LENGTH = 256
_remaining_steps: ContextVar[list[int]] = ContextVar("steps left")
_skipped_patterns: ContextVar[list[str]] = ContextVar("patterns that were not matched")


@dataclass(slots=True)
class Budget:
    """The limits for all schemas of one record. Cached results count as well, so that the result depends only on the
    record.
    """

    nodes: int = MAX_TOTAL_NODES
    steps: int = MAX_TOTAL_STEPS
    affordable: dict[str, bool] = field(default_factory=dict)
    """For each schema's text, whether it was still within the limit of nodes."""
    comparisons: dict[tuple[str, str, str], Comparison] = field(default_factory=dict)
    question_count: int = 0
    """How often an answer has depended on these limits."""


_budget: ContextVar[Budget | None] = ContextVar("budget", default=None)


@contextmanager
def limit_validation(nodes: int = MAX_TOTAL_NODES, steps: int = MAX_TOTAL_STEPS) -> Iterator[Budget]:
    """Apply these limits to all schemas that are validated within this context, usually those of one record."""
    budget = Budget(nodes, steps)
    token = _budget.set(budget)
    try:
        yield budget
    finally:
        _budget.reset(token)


@dataclass(frozen=True, slots=True)
class ParseResult:
    value: Any = None
    problem: str = ""
    fix: str = ""


class TooManySteps(Exception):
    """The validation exceeds the maximum number of steps."""


@lru_cache(maxsize=512)
def read(text: str) -> ParseResult:
    """Parse the JSON in a field, which may have comments."""
    try:
        return ParseResult(parse_untrusted(blank_comments(text), "json", max_bytes=800_000))
    except InvalidRecord as error:
        return ParseResult(problem=error.problems[0].message, fix=error.problems[0].fix)


def hash_schema(text: str) -> str:
    """Return the SHA-256 hash of a JSON Schema, ignoring its formatting. For invalid JSON, hash the text itself."""
    parsed = read(text)
    canonical = text if parsed.problem else json.dumps(parsed.value, sort_keys=True, separators=(",", ":"))
    return hashlib.sha256(canonical.encode()).hexdigest()


def find_problem(text: str) -> str:
    """Return why valid JSON is not a valid JSON Schema, or an empty string if it is valid or too large to check."""
    return _check_schema(text) if reserve_nodes(text) else ""


def reserve_nodes(text: str) -> bool:
    """Count a schema against the limits, and return whether it is within them."""
    budget = _budget.get()
    if budget is None:
        return True
    budget.question_count += 1
    if text not in budget.affordable:
        # Each name in JSON has a colon, so this estimates their number without parsing.
        budget.nodes -= text.count(":")
        budget.affordable[text] = budget.nodes >= 0
    return budget.affordable[text]


@lru_cache(maxsize=512)
def _check_schema(text: str) -> str:
    schema = read(text).value
    if not isinstance(schema, dict | bool):
        return "A schema is an object, or true or false."
    if is_too_large(text):
        return ""
    try:
        Draft202012Validator.check_schema(schema)
    except SchemaError as error:
        return f"{error.json_path}: {_truncate(error.message)}{_describe_other_draft(schema)}"
    except RecursionError, OverflowError:
        return "It is nested too deep, or a pattern repeats too often, to be checked."
    return next(_find_dangling_references(schema), "")


def _describe_other_draft(schema: Any) -> str:
    """Return a remark if a schema uses another draft, which explains most of its problems."""
    draft = schema.get("$schema") if isinstance(schema, dict) else None
    if not isinstance(draft, str) or "2020-12" in draft:
        return ""
    return f" It names {_truncate(draft)}, and is read as 2020-12."


def is_too_large(text: str) -> bool:
    return len(text) > MAX_SIZE or _measure_depth(read(text).value) > MAX_DEPTH


def _measure_depth(value: Any) -> int:
    depth = 0
    level = [value]
    while level := [child for node in level for child in _list_children(node)]:
        depth += 1
    return depth


def _list_children(value: Any) -> list[Any]:
    if isinstance(value, dict):
        return list(value.values())
    return value if isinstance(value, list) else []


def is_risky(pattern: str) -> bool:
    """Whether a pattern can take extremely long for some texts, because a repeated group contains repetitions or
    alternatives.
    """
    # For each open group, and in `closed` for the one that has just ended: whether it has a repetition or a choice.
    groups = [False]
    closed = False
    for token in re.finditer(r"\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\(|\)|\||[*+]|\{\d*,?\d*\}|.", pattern, re.DOTALL):
        text = token[0]
        repeats = text in ("*", "+") or (len(text) > 2 and text[0] == "{")
        if repeats and closed:
            return True
        closed = False
        if text == "(":
            groups.append(False)
        elif text == ")" and len(groups) > 1:
            closed = groups.pop()
            groups[-1] = groups[-1] or closed
        elif repeats or text == "|":
            groups[-1] = True
    return False


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of validating an example: its problems, and the number of further ones."""

    wrong: tuple[str, ...] = ()
    more: int = 0
    is_unchecked: bool = False
    """Whether the schema or the example was too large to validate."""
    skipped_pattern: str = ""
    """The first pattern that was left out, because matching it could take too long."""

    @property
    def fits(self) -> bool:
        """Whether all of the example was validated and has no problems."""
        return not (self.wrong or self.is_unchecked or self.skipped_pattern)

    def __str__(self) -> str:
        return "; ".join(keep_first(self.wrong, len(self.wrong), "and {} more", total=len(self.wrong) + self.more))


def compare(schema_text: str, example_text: str, part: str = "") -> Comparison:
    """Validate the example, or only its member `part`. Both texts must be valid JSON."""
    budget = _budget.get()
    key = (schema_text, example_text, part)
    if budget is None:
        return _compare(*key)[0]
    budget.question_count += 1
    if key not in budget.comparisons:
        affordable = reserve_nodes(schema_text) and budget.steps > 0
        comparison, steps = _compare(*key) if affordable else (Comparison(is_unchecked=True), 0)
        budget.steps -= steps
        budget.comparisons[key] = comparison
    return budget.comparisons[key]


@contextmanager
def limit_steps(steps: int) -> Iterator[tuple[list[int], list[str]]]:
    """Limit BOUNDED_KEYWORDS. Yield a list with the number of remaining steps, and the patterns that were left out."""
    remaining, skipped_patterns = [steps], list[str]()
    token, patterns_token = _remaining_steps.set(remaining), _skipped_patterns.set(skipped_patterns)
    try:
        yield remaining, skipped_patterns
    finally:
        _remaining_steps.reset(token)
        _skipped_patterns.reset(patterns_token)


def validate_value(
    schema_text: str,
    value: Any,
    steps: int = MAX_STEPS,
    *,
    format_error: Callable[[ValidationError], str] | None = None,
) -> tuple[Comparison, int]:
    """Validate a value, and return the result with the number of steps it took. The value is not cached.

    `format_error` formats an error. By default, messages quote the value.
    """
    if is_too_large(schema_text) or _measure_depth(value) > MAX_DEPTH:
        return Comparison(is_unchecked=True), 0
    schema = read(schema_text).value
    try:
        with limit_steps(steps) as (remaining, skipped_patterns):
            validator = _BoundedValidator(schema, registry=SPECIFICATIONS)
            errors = list(itertools.islice(validator.iter_errors(value), MAX_ERRORS))
    except TooManySteps, RecursionError:
        return Comparison(is_unchecked=True), steps
    except Unresolvable:
        return Comparison(), steps - remaining[0]  # the schema itself is invalid, which is reported separately
    errors.sort(key=lambda error: list(map(str, error.path)))
    messages = tuple(dict.fromkeys((format_error or _describe_error)(error) for error in errors))
    comparison = Comparison(
        messages[:MAX_REPORTED], len(messages[MAX_REPORTED:]), skipped_pattern=next(iter(skipped_patterns), "")
    )
    return comparison, steps - remaining[0]


def describe_without_value(error: ValidationError, *, hides: Callable[[Sequence[str | int]], bool]) -> str:
    """Describe an error by its path and keyword, without the value. Paths within hidden values are cut off."""
    nearest = best_match(iter([error])) or error
    steps = list(nearest.absolute_path)
    visible_depth = next((end for end in range(1, len(steps) + 1) if hides(steps[:end])), len(steps))
    place = ValidationError("", path=steps[:visible_depth]).json_path
    return f"{place}: does not match “{nearest.validator}” of the schema"


@lru_cache(maxsize=512)
def _compare(schema_text: str, example_text: str, part: str) -> tuple[Comparison, int]:
    """Validate an example, and return the result with the number of steps it took."""
    if is_too_large(schema_text) or is_too_large(example_text):
        return Comparison(is_unchecked=True), 0
    example = read(example_text).value
    return validate_value(schema_text, example[part] if part else example)


def _describe_error(error: ValidationError) -> str:
    """Describe an error with its path. If no alternative matches, describe the closest one."""
    nearest = best_match(iter([error])) or error
    return f"{nearest.json_path}: {_truncate(nearest.message)}"


def _truncate(text: str) -> str:
    return text if len(text) <= 160 else f"{text[:157]}…"


def _find_dangling_references(schema: Any) -> Iterator[str]:
    definitions = Definitions(schema)
    has_own_base = any(isinstance(subschema.get("$id"), str) for subschema in iter_subschemas(schema))
    for reference in iter_references(schema):
        if reference.startswith("#") and not has_own_base and definitions.find_target(reference) is None:
            yield f"The reference {_truncate(reference)} can't be resolved."


def _matches(pattern: str, text: str) -> bool:
    """Whether the text matches, or True if checking that could take too long. The latter is recorded."""
    if (
        len(text) > MAX_MATCHED_LENGTH
        or len(pattern) > MAX_PATTERN_LENGTH
        or is_risky(pattern)
        or _count_repeats(pattern) > 3
    ):
        _skipped_patterns.get().append(pattern)
        return True
    return re.search(pattern, text) is not None


def _count_repeats(pattern: str) -> int:
    """A fixed number of repetitions needs no backtracking, and doesn't count."""
    return len(re.findall(r"(?<!\\)(?:[*+]|\{\d*,\d*\})", pattern))


def _check_pattern(validator: Any, pattern: str, instance: Any, schema: Any) -> Iterator[ValidationError]:
    if isinstance(instance, str) and not _matches(pattern, instance):
        yield ValidationError(f"{instance!r} does not match {pattern!r}")


def _check_pattern_properties(
    validator: Any, by_pattern: dict[str, Any], instance: Any, schema: Any
) -> Iterator[ValidationError]:
    if isinstance(instance, dict):
        for pattern, subschema in by_pattern.items():
            for name, value in instance.items():
                if _matches(pattern, name):
                    yield from validator.descend(value, subschema, path=name, schema_path=pattern)


def _check_unique_items(validator: Any, must_be_unique: bool, instance: Any, schema: Any) -> Iterator[ValidationError]:
    """Compare items by their text, because the library compares all pairs if they cannot be sorted."""
    if must_be_unique and isinstance(instance, list):
        if len({json.dumps(element, sort_keys=True) for element in instance}) < len(instance):
            yield ValidationError("has an item twice")


def _check_additional_properties(
    validator: Any, extra_schema: Any, instance: Any, schema: Any
) -> Iterator[ValidationError]:
    """Replaces the library's check, which also matches patterns and could take forever with a risky one."""
    if not isinstance(instance, dict):
        return
    properties = schema.get("properties", {})
    patterns = schema.get("patternProperties", {})
    extra = [
        name for name in instance if name not in properties and not any(_matches(regex, name) for regex in patterns)
    ]
    for name in extra:
        if extra_schema is False:
            yield ValidationError(f"{name!r} is not among the properties")
        else:
            yield from validator.descend(instance[name], extra_schema, path=name)


def _count_steps(keyword: Callable[..., Any]) -> Callable[..., Any]:
    def check(validator: Any, value: Any, instance: Any, schema: Any) -> Any:
        remaining = _remaining_steps.get()
        remaining[0] -= 1
        if remaining[0] < 0:
            raise TooManySteps
        return keyword(validator, value, instance, schema)

    return check


_CUSTOM_KEYWORDS = {
    "pattern": _check_pattern,
    "patternProperties": _check_pattern_properties,
    "additionalProperties": _check_additional_properties,
    "uniqueItems": _check_unique_items,
}
BOUNDED_KEYWORDS = {
    name: _count_steps(keyword) for name, keyword in {**Draft202012Validator.VALIDATORS, **_CUSTOM_KEYWORDS}.items()
}
_BoundedValidator = extend(Draft202012Validator, BOUNDED_KEYWORDS)  # type: ignore[no-untyped-call]
