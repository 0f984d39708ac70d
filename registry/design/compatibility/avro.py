"""Compares two Avro schemas. Apache's checker decides; this module says where and why, and adds changes of meaning."""

import json
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from avro import schema as avro
from avro.compatibility import ReaderWriterCompatibilityChecker, SchemaCompatibilityType
from avro.errors import AvroException
from avro.name import Names

from .accounting import declarations
from .effects import BACKWARD, EVENT, FORWARD, Direction, Effect, format_list
from .rest import compare_rest, judge_as

_MEANING = "meaning"
_JUDGED = judge_as(
    object, f"type name namespace aliases fields symbols items values size default precision scale {_MEANING}"
)
MISREAD = "Consumers read the same bytes as another value"


def compare_avro(old: Any, new: Any, subject: str) -> list[Effect]:
    """Compare two schemas, given as JSON values."""
    if json.dumps(old) == json.dumps(new):
        return []
    try:
        effects = list(_AvroComparer(subject).compare(_parse(old), _parse(new)))
        return effects + declarations.list_unjudged(declarations.read_avro(old), declarations.read_avro(new), effects)
    except (AvroException, RecursionError, TypeError, AttributeError, ValueError) as error:
        reason = f"One version is not valid Avro: {str(error)[:200].rstrip('.')}"
        return [Effect("not_compared", subject, "the schema changed", reason)]


def _parse(schema: Any) -> avro.Schema:
    names = Names()
    parsed = avro.make_avsc_object(_describe_logical_types(schema), names)
    # The specification allows aliases without a namespace, but the checker doesn't.
    for named in names.names.values():
        aliases = named.props.get("aliases")
        if isinstance(aliases, list) and named.namespace:
            named.set_prop("aliases", [*aliases, *(f"{named.namespace}.{alias}" for alias in aliases)])
    return parsed


def _describe_logical_types(schema: Any) -> Any:
    """Keep logical types as plain text, because the library drops those that it doesn't know."""
    if isinstance(schema, list):
        return [_describe_logical_types(member) for member in schema]
    if not isinstance(schema, dict):
        return schema
    converted = {
        name: _describe_logical_types(value) if name in ("type", "items", "values", "fields") else value
        for name, value in schema.items()
        if name not in ("logicalType", _MEANING)
    }
    if "logicalType" in schema:
        scale = f" with scale {schema.get('scale', 0)}" if schema["logicalType"] == "decimal" else ""
        converted[_MEANING] = f"{schema['logicalType']}{scale}"
    return converted


class _AvroComparer:
    def __init__(self, subject: str) -> None:
        self.subject = subject
        self.checker = ReaderWriterCompatibilityChecker()  # type: ignore[no-untyped-call]
        self.seen: set[tuple[int, int]] = set()

    def compare(self, old: avro.Schema, new: avro.Schema) -> Iterator[Effect]:
        effects = list(self._compare_types(old, new, self.subject, "the value"))
        yield from effects
        for direction in EVENT:
            is_explained = any(
                effect.verdict == "breaking" and effect.mode in (direction.mode, "full") for effect in effects
            )
            if not is_explained and (messages := self._check(old, new, direction)):
                yield _breaking(self.subject, f"Avro's checker reports “{format_list(messages)}”", direction)

    def _check(self, old: avro.Schema, new: avro.Schema, direction: Direction) -> list[str]:
        """Return the checker's objections."""
        reader, writer = (new, old) if direction.is_new_reader else (old, new)
        outcome = self.checker.get_compatibility(reader, writer)
        if outcome.compatibility is not SchemaCompatibilityType.incompatible:
            return []
        return sorted(outcome.messages) or ["incompatible"]

    def _judge(self, old: avro.Schema, new: avro.Schema, subject: str, what: str) -> Iterator[Effect]:
        yield Effect("harmless", subject, what)
        yield from (_breaking(subject, what, direction) for direction in EVENT if self._check(old, new, direction))

    def _compare_types(self, old: Any, new: Any, subject: str, place: str) -> Iterator[Effect]:
        if (id(old), id(new)) in self.seen:
            return
        self.seen.add((id(old), id(new)))
        before, after = _index_branches(old), _index_branches(new)
        is_single = len(before.keys() - {"null"}) == len(after.keys() - {"null"}) == 1
        pairs = [(before[name], after[name]) for name in before if name in after]
        if is_single and before.keys() - {"null"} != after.keys() - {"null"}:
            pairs.append((_find_only_branch(before), _find_only_branch(after)))
        if before.keys() != after.keys():
            yield from self._judge(
                old, new, subject, f"{place} is now {' or '.join(after)} instead of {' or '.join(before)}"
            )
        for old_branch, new_branch in pairs:
            yield from _compare_meanings(old_branch, new_branch, subject, place)
            yield from compare_rest((old_branch.props, new_branch.props), subject, place, judged=_JUDGED)
            if old_branch.type == new_branch.type:
                yield from self._compare_branch(old_branch, new_branch, subject, place)

    def _compare_branch(self, old: Any, new: Any, subject: str, place: str) -> Iterator[Effect]:
        if old.type == "array":
            yield from self._compare_types(old.items, new.items, subject, f"{place}[]")
        elif old.type == "map":
            yield from self._compare_types(old.values, new.values, subject, f"{place}.*")
        if not isinstance(old, avro.NamedSchema):
            return
        if old.namespace != new.namespace and old.fullname not in (new.props.get("aliases") or ()):
            reason = "Consumers that find their class or schema by its full name fail"
            yield Effect("breaking", old.name, f"the namespace is now {new.namespace or 'empty'}", reason)
        yield from _compare_aliases(old, new, old.name, "the type")
        if old.props.get("default") != new.props.get("default"):
            yield Effect("harmless", old.name, "unknown values get another default")
        yield from self._compare_named(old, new)

    def _compare_named(self, old: Any, new: Any) -> Iterator[Effect]:
        if old.type == "fixed" and old.size != new.size:
            yield from self._judge(old, new, old.name, f"the size is now {new.size} instead of {old.size}")
        elif old.type == "enum":
            for first, second, words, direction in ((old, new, "no longer", BACKWARD), (new, old, "now", FORWARD)):
                if symbols := [symbol for symbol in first.symbols if symbol not in second.symbols]:
                    what = f"the value can {words} be {format_list(symbols)}"
                    is_refused = self._check(old, new, direction)
                    yield _breaking(old.name, what, direction) if is_refused else Effect("harmless", old.name, what)
        elif old.type in ("record", "error"):
            yield from self._compare_fields(old, new)

    def _compare_fields(self, old: Any, new: Any) -> Iterator[Effect]:
        remaining = dict(old.fields_dict)
        for field in new.fields:
            names = (field.name, *(field.props.get("aliases") or ()))
            before = next((remaining.pop(name) for name in names if name in remaining), None)
            if before is None:
                yield _judge_presence(old.name, field, "is new", BACKWARD)
                continue
            if before.name != field.name:
                yield _judge_presence(old.name, before, f"is now called {field.name}", FORWARD)
            yield from _compare_aliases(before, field, old.name, field.name)
            if before.has_default != field.has_default or before.default != field.default:
                yield Effect("harmless", old.name, f"{field.name} has another default")
            yield from compare_rest((before.props, field.props), old.name, field.name, judged=_JUDGED)
            yield from self._compare_types(before.type, field.type, old.name, field.name)
        yield from (_judge_presence(old.name, field, "was removed", FORWARD) for field in remaining.values())


def _compare_aliases(old: Any, new: Any, subject: str, label: str) -> Iterator[Effect]:
    before, after = ({alias.rpartition(".")[2] for alias in part.props.get("aliases") or ()} for part in (old, new))
    if before != after and old.name == new.name:
        yield Effect("harmless", subject, f"{label} has other aliases")


def _breaking(subject: str, what: str, direction: Direction) -> Effect:
    return Effect("breaking", subject, what, direction.reason, mode=direction.mode)


def _judge_presence(subject: str, field: Any, change: str, direction: Direction) -> Effect:
    if field.has_default:
        return Effect("harmless", subject, f"{field.name} {change}")
    return _breaking(subject, f"{field.name}, which has no default, {change}", direction)


def _index_branches(schema: Any) -> dict[str, Any]:
    branches = schema.schemas if schema.type == "union" else [schema]
    names = [branch.name if isinstance(branch, avro.NamedSchema) else branch.type for branch in branches]
    counts = Counter(names)
    return {
        name if counts[name] == 1 else branch.fullname: branch for name, branch in zip(names, branches, strict=True)
    }


def _find_only_branch(branches: dict[str, Any]) -> Any:
    return next(branch for name, branch in branches.items() if name != "null")


def _compare_meanings(old: Any, new: Any, subject: str, place: str) -> Iterator[Effect]:
    before, after = (schema.props.get(_MEANING) or f"plain {schema.type}" for schema in (old, new))
    if old.props.get(_MEANING) != new.props.get(_MEANING):
        yield Effect("breaking", subject, f"{place} now means {after} instead of {before}", MISREAD)
        return
    old_digits, new_digits = old.props.get("precision"), new.props.get("precision")
    if before.startswith("decimal") and old_digits != new_digits:
        effect = Effect("breaking", subject, f"{place} now has {new_digits} digits instead of {old_digits}")
        direction = FORWARD if new_digits > old_digits else BACKWARD
        yield replace(effect, reason=direction.reason, mode=direction.mode)
