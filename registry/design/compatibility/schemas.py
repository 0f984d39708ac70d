"""Compares the JSON Schemas of two documents. Each pair of shared schemas is compared once for each direction."""

import itertools
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from .constraints import Difference, compare_types, format_types
from .documents import Document
from .effects import Direction, Effect, VerdictName, format_list
from .keywords import Inner, KeywordComparer
from .shapes import Shape, Shapes, TooComplex

MAX_PAIRS = 1_000_000
"""Inheritance can multiply the pairs. The largest public descriptions have less than a twentieth of this."""
MAX_TRIAL_DEPTH = 20
MAX_OVERLAP_TRIALS = 50_000
MAX_PATH_LENGTH = 300
TOO_COMPLEX = "The schema has too many combinations"


@dataclass(eq=False, slots=True)
class _Pair:
    old: Shape
    new: Shape
    direction: Direction
    is_alternative: bool = False
    """Whether the types and alternatives were already compared by the pair around this one."""
    differences: list[Difference] = field(default_factory=list)
    inner: list[tuple["_Pair", Inner]] = field(default_factory=list)
    is_compared: bool = False
    subject: str = ""
    path: str = ""
    reach: int = 0
    """One bit for each operation or event that leads here."""


class SchemaComparison:
    """Collects the schemas of operations and events, and then compares them all."""

    def __init__(self, old: Document, new: Document) -> None:
        self.shapes = self._old, self._new = Shapes(old), Shapes(new)
        self._pairs: dict[tuple[Shape, Shape, Direction, bool], _Pair] = {}
        self._roots: list[_Pair] = []
        self._bits: dict[str, int] = {}
        self._trial_depth = 0
        self._safe_pairs: set[_Pair] = set()

    def add(
        self, old: Any, new: Any, direction: Direction, subject: str, label: str, reaches: Iterable[str] = ()
    ) -> None:
        """Add the schemas of one value, such as the `request body` of the subject `POST /payments`."""
        pair = self._get_pair(self._old.build([old]), self._new.build([new]), direction)
        if not pair.subject:
            _name_pair(pair, subject, f"{label} › " if label else "")
        for name in reaches or (subject,):
            pair.reach |= self._bits.setdefault(name, 1 << len(self._bits))
        self._roots.append(pair)

    def list_effects(self) -> Iterator[Effect]:
        pairs = self._walk()
        self._spread_reach()
        names_by_reach: dict[int, tuple[str, ...]] = {}
        for pair in pairs:
            if pair.differences and pair.reach not in names_by_reach:
                names_by_reach[pair.reach] = tuple(name for name, bit in self._bits.items() if pair.reach & bit)
            for difference in pair.differences:
                yield _build_effect(pair, difference, names_by_reach[pair.reach])

    def _get_pair(self, old: Shape, new: Shape, direction: Direction, *, is_alternative: bool = False) -> _Pair:
        key = (old, new, direction, is_alternative)
        if key not in self._pairs:
            self._pairs[key] = _Pair(*key)
        return self._pairs[key]

    def _walk(self) -> list[_Pair]:
        """Compare all pairs, and name each after the shortest way to it."""
        pairs = list(dict.fromkeys(self._roots))
        for pair in pairs:
            self._compare(pair)
            for inner_pair, inner in pair.inner:
                if not inner_pair.subject:
                    subject, path = (inner.owner, "") if inner.owner else (pair.subject, pair.path)
                    _name_pair(inner_pair, subject, _join(path, inner.step))
                    pairs.append(inner_pair)
        return pairs

    def _spread_reach(self) -> None:
        pending = deque(dict.fromkeys(self._roots))
        waiting = set(pending)
        while pending:
            pair = pending.popleft()
            waiting.discard(pair)
            for inner_pair, _ in pair.inner:
                if pair.reach & ~inner_pair.reach:
                    inner_pair.reach |= pair.reach
                    if inner_pair not in waiting:
                        waiting.add(inner_pair)
                        pending.append(inner_pair)

    def _compare(self, pair: _Pair) -> None:
        if pair.is_compared:
            return
        pair.is_compared = True
        try:
            findings = list(self._list_findings(pair))
        except TooComplex:
            findings = [Difference("may have changed", unknown=TOO_COMPLEX)]
        for finding in findings:
            if isinstance(finding, Difference):
                pair.differences.append(finding)
                continue
            direction = pair.direction
            if finding.is_negated:
                direction = replace(direction, is_new_reader=not direction.is_new_reader)
            inner_pair = self._get_pair(finding.old, finding.new, direction, is_alternative=not finding.step)
            pair.inner.append((inner_pair, finding))

    def _list_findings(self, pair: _Pair) -> Iterator[Difference | Inner]:
        old, new = pair.old, pair.new
        if len(self._pairs) > MAX_PAIRS:
            raise TooComplex
        if {self._old.document.is_modern, self._new.document.is_modern} == {True, False}:
            for keyword in sorted(old.version_dependent_keywords & new.version_dependent_keywords):
                yield Difference(f"still has {keyword}", unknown="One of the two versions of the format ignores it")
        before, after = _list_broken_references(self._old, old), _list_broken_references(self._new, new)
        if before != after:
            yield Difference(f"refers to {format_list(sorted(before ^ after))}", unknown="The target is missing")
        elif pair.is_alternative or not (old.is_choice or new.is_choice):
            if not pair.is_alternative:
                yield from compare_types([old], [new])
            yield from KeywordComparer(self._old, self._new, pair.direction).compare(old, new)
        else:
            yield from self._compare_alternatives(pair)

    def _compare_alternatives(self, pair: _Pair) -> Iterator[Difference | Inner]:
        """Find for each alternative that is written one that reads it."""
        before, after = self._old.list_alternatives(pair.old), self._new.list_alternatives(pair.new)
        old_types, new_types = (frozenset[str]().union(*(form.types for form in forms)) for forms in (before, after))
        yield from compare_types(before, after)
        is_new_reader = pair.direction.is_new_reader
        writers, readers = (before, after) if is_new_reader else (after, before)
        writer_names = {writer.name for writer in writers} - {""}
        matches: dict[tuple[Shape, Shape], None] = {}
        for writer in writers:
            for kind in sorted(writer.types & old_types & new_types - {"null"}):
                candidates = [reader for reader in readers if kind in reader.types]
                reader = self._choose_reader(writer, candidates, writer_names, pair.direction)
                if reader is None:
                    yield _describe_alternative(writer, is_new=not is_new_reader)
                    break
                matches[writer, reader] = None
        for writer, reader in matches:
            yield Inner(writer, reader, "") if is_new_reader else Inner(reader, writer, "")
        matched = {reader for _, reader in matches}
        for reader in readers:
            if reader not in matched and reader.types & old_types & new_types - {"null"}:
                yield _describe_alternative(reader, is_new=is_new_reader)
        was_exclusive, is_exclusive = ("oneOf" in shape.keywords for shape in (pair.old, pair.new))
        if pair.old.is_choice and pair.new.is_choice and was_exclusive != is_exclusive and _may_overlap(after):
            what = "must now match exactly one alternative" if is_exclusive else "can now match several alternatives"
            yield Difference(what, is_exclusive, was_exclusive)
        elif is_new_reader and is_exclusive and "discriminator" not in pair.new.keywords:
            yield from self._find_new_overlap(list(matches), readers, pair.direction)

    def _find_new_overlap(
        self, matches: list[tuple[Shape, Shape]], readers: list[Shape], direction: Direction
    ) -> Iterator[Difference]:
        """`oneOf` refuses a value that a new or changed alternative now matches as well."""
        origins = {reader: writer for writer, reader in matches}
        changed = [form for form in readers if form not in origins or origins[form].parts[:1] != form.parts[:1]]
        if len(matches) * len(changed) > MAX_OVERLAP_TRIALS:
            raise TooComplex
        for (writer, reader), other in itertools.product(matches, changed):
            if other is reader or not _may_match(writer, other, self._old, self._new):
                continue
            if other in origins and _may_match(writer, origins[other], self._old, self._old):
                continue
            # Alternatives that overlapped before are often meant as anyOf.
            others = (form for form, _ in matches if form is not writer)
            was_exact = not any(_may_match(writer, form, self._old, self._old) for form in others)
            if was_exact and self._is_safe(self._get_pair(writer, other, direction, is_alternative=True)):
                yield Difference("now matches more than one alternative of oneOf", narrows=True)
            else:
                yield Difference("has alternatives that may overlap", unknown="oneOf refuses a value that matches two")
            return

    def _choose_reader(
        self, writer: Shape, candidates: list[Shape], writer_names: set[str], direction: Direction
    ) -> Shape | None:
        """Prefer the same name, then any that reads all values, then the most similar one without another partner."""
        named = [reader for reader in candidates if writer.name and reader.name == writer.name]
        candidates = sorted(named or candidates, key=lambda reader: -_measure_similarity(writer, reader))
        free = named or [reader for reader in candidates if reader.name not in writer_names]
        if writer.name:
            candidates = free
        if len(candidates) == len(free) == 1:
            return free[0]
        for reader in candidates:
            old, new = (writer, reader) if direction.is_new_reader else (reader, writer)
            if self._is_safe(self._get_pair(old, new, direction, is_alternative=True)):
                return reader
        return next((reader for reader in candidates if reader in free), None)

    def _is_safe(self, start: _Pair) -> bool:
        if self._trial_depth == MAX_TRIAL_DEPTH:
            raise TooComplex
        self._trial_depth += 1
        try:
            pairs, seen = [start], {start}
            for pair in pairs:
                self._compare(pair)
                if any(difference.unknown or difference.breaks(pair.direction) for difference in pair.differences):
                    return False
                unseen = [inner for inner, _ in pair.inner if inner not in seen and inner not in self._safe_pairs]
                seen.update(unseen)
                pairs += unseen
        finally:
            self._trial_depth -= 1
        self._safe_pairs |= seen
        return True


def _list_broken_references(shapes: Shapes, shape: Shape) -> set[str]:
    references = map(str, (*shape.get_all("$ref"), *shape.get_all("$dynamicRef")))
    return {reference for reference in references if shapes.document.find_target(reference) is None}


def _measure_similarity(writer: Shape, reader: Shape) -> float:
    if writer.parts[:1] == reader.parts[:1] or (writer.values and writer.values == reader.values):
        return 3
    names = writer.properties.keys() | reader.properties.keys()
    equal = sum(writer.properties.get(name) == reader.properties.get(name) for name in names)
    shared = len(writer.properties.keys() & reader.properties.keys())
    return (equal + shared) / (len(names) + 1)


def _may_overlap(alternatives: list[Shape]) -> bool:
    if any("discriminator" in form.keywords for form in alternatives):
        return False
    kinds = [kind for form in alternatives for kind in form.types - {"null"}]
    return len(kinds) > len(set(kinds))


def _may_match(writer: Shape, reader: Shape, writers: Shapes, readers: Shapes) -> bool:
    """Whether a value with only the writer's own fields may be valid for the reader."""
    if not _may_share_values(writer, reader):
        return False
    if "object" not in writer.types & reader.types:
        return True
    is_closed = False in reader.get_all("additionalProperties")
    if is_closed and not writer.required_names <= reader.properties.keys():
        return False
    return reader.required_names <= writer.required_names | writer.properties.keys() and all(
        _may_share_values(
            writers.build(writer.properties.get(name, [])), readers.build(reader.properties.get(name, []))
        )
        for name in writer.required_names | reader.required_names
    )


def _may_share_values(first: Shape, second: Shape) -> bool:
    if first.values is not None and second.values is not None:
        return not first.values.keys().isdisjoint(second.values)
    return bool(first.implied_types & second.implied_types - {"null"})


def _describe_alternative(alternative: Shape, *, is_new: bool) -> Difference:
    name = alternative.name or format_types(alternative.types)
    if not alternative.name and alternative.properties:
        name = f"an object with {format_list(alternative.properties, 3)}"
    return Difference(f"can now also be {name}" if is_new else f"can no longer be {name}", not is_new, is_new)


def _name_pair(pair: _Pair, subject: str, path: str) -> None:
    name = pair.old.name and pair.new.name
    pair.subject, pair.path = (name, "") if name else (subject, path)


def _join(path: str, step: str) -> str:
    if not path or path.endswith(" "):
        step = step.removeprefix(".").lstrip()
    joined = path + step
    return joined if len(joined) <= MAX_PATH_LENGTH else f"…{joined[-MAX_PATH_LENGTH:]}"


def _build_effect(pair: _Pair, difference: Difference, reaches: tuple[str, ...]) -> Effect:
    subject, path = (difference.owner, "") if difference.owner else (pair.subject, pair.path)
    place = _join(path, f".{difference.field}") if difference.field else path.removesuffix(" › ")
    verdict: VerdictName = "not_compared" if difference.unknown else "harmless"
    effect = Effect(verdict, subject, f"{place or 'the value'} {difference.what}", difference.unknown, reaches)
    if difference.breaks(pair.direction):
        reason = difference.reason or pair.direction.reason
        return replace(effect, verdict="breaking", reason=reason, mode=pair.direction.mode)
    return effect
