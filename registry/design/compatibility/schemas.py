"""Compares the JSON Schemas of two documents. Each pair of shared schemas is compared once for each direction."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from .alternatives import Alternatives, may_match, may_overlap, measure_similarity
from .budget import TOO_COMPLEX, TooComplex, limit_work, spend
from .constraints import Difference, compare_types, format_types
from .documents import Document
from .effects import Direction, Effect, VerdictName, format_list
from .examples import ExampleFinder, Level, Root
from .keywords import Inner, KeywordComparer
from .reach import Reach
from .rest import NO_RULE, find_extension
from .shapes import Shape, Shapes
from .texts import compare_as_text

MAX_TRIAL_DEPTH = 20
MAX_PATH_LENGTH = 300
PAIR_COST = 12
"""The steps that comparing two schemas takes, apart from their properties."""
MAX_EXAMPLE_STEPS = 300_000
MAX_EXAMPLE_DEPTH = 30


@dataclass(eq=False, slots=True)
class _Pair:
    """An old and a new schema in one direction. `subject` and `path` name it in effects."""

    old: Shape
    new: Shape
    direction: Direction
    is_alternative: bool = False
    """Whether the types and alternatives were already compared by the pair around this one."""
    differences: list[Difference] = field(default_factory=list)
    inner: list[tuple[_Pair, Inner]] = field(default_factory=list)
    is_compared: bool = False
    subject: str = ""
    path: str = ""
    root: Root | None = None
    outer: tuple[_Pair, str] | None = None
    """The pair before it on the shortest way from a root, and the step from there."""


class SchemaComparison:
    """Collects the schemas of operations and events, and then compares them all."""

    def __init__(self, old: Document, new: Document) -> None:
        self.shapes = self._old, self._new = Shapes(old), Shapes(new)
        self._pairs: dict[tuple[Shape, Shape, Direction, bool, bool], _Pair] = {}
        self._roots: list[_Pair] = []
        self._roots_by_user: dict[str, list[_Pair]] = {}
        self._trial_depth = 0
        self._safe_pairs: set[_Pair] = set()

    def add(
        self, old: Any, new: Any, direction: Direction, subject: str, label: str, reaches: Iterable[str] = ()
    ) -> None:
        """Add the schemas of one value, such as the `request body` of the subject `POST /payments`."""
        pair = self._get_pair(self._old.build([old]), self._new.build([new]), direction)
        if not pair.subject:
            _name_pair(pair, subject, f"{label} › " if label else "")
            pair.root = Root(f"{label} of {subject}" if label else subject, old, new, direction)
        for name in reaches or (subject,):
            self._roots_by_user.setdefault(name, []).append(pair)
        self._roots.append(pair)

    def has_differences(self) -> bool:
        return any(pair.differences for pair in self._walk())

    def list_effects(self) -> Iterator[Effect]:
        pairs = self._walk()
        changes = [(pair, difference) for pair in pairs for difference in pair.differences]
        if not changes:
            return
        reach = Reach(self._roots_by_user, lambda pair: [inner_pair for inner_pair, _ in pair.inner])
        effects = [_build_effect(pair, difference, reach.list_users(pair)) for pair, difference in changes]
        with suppress(TooComplex), limit_work(MAX_EXAMPLE_STEPS):
            self._add_examples(changes, effects)
        yield from effects

    def _add_examples(self, changes: list[tuple[_Pair, Difference]], effects: list[Effect]) -> None:
        finders: dict[Direction, ExampleFinder] = {}
        illustrated: set[tuple[str, str]] = set()
        for index, ((pair, difference), effect) in enumerate(zip(changes, effects, strict=True)):
            if effect.verdict != "breaking" or (effect.subject, effect.what) in illustrated:
                continue
            root, levels = _list_levels(pair)
            if root is None:
                continue
            if root.direction not in finders:
                finders[root.direction] = ExampleFinder(self._old, self._new, root.direction)
            if example := finders[root.direction].find(root, levels, difference):
                effects[index] = replace(effect, example=example)
                illustrated.add((effect.subject, effect.what))

    def _get_pair(self, old: Shape, new: Shape, direction: Direction, *, is_alternative: bool = False) -> _Pair:
        key = (old, new, direction, is_alternative, direction.is_text)
        if key not in self._pairs:
            self._pairs[key] = _Pair(old, new, direction, is_alternative)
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
                    inner_pair.outer = pair, inner.step
                    pairs.append(inner_pair)
        return pairs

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
        spend(PAIR_COST + len(old.properties) + len(old.values or ()))
        if {self._old.document.is_modern, self._new.document.is_modern} == {True, False}:
            for keyword in sorted(old.version_dependent_keywords & new.version_dependent_keywords):
                yield Difference(f"still has {keyword}", unknown="One of the two versions of the format ignores it")
        before, after = _list_broken_references(self._old, old), _list_broken_references(self._new, new)
        if before != after:
            yield Difference(f"refers to {format_list(sorted(before ^ after))}", unknown="The target is missing")
        elif (
            pair.direction.is_text
            and not pair.is_alternative
            and (findings := compare_as_text(old, new, self.shapes, pair.direction))
        ):
            yield from findings
        elif pair.is_alternative or not (old.is_choice or new.is_choice):
            if not pair.is_alternative:
                yield from compare_types([old], [new], pair.direction)
            yield from KeywordComparer(self._old, self._new, pair.direction).compare(old, new)
        else:
            yield from self._compare_alternatives(pair)

    def _compare_alternatives(self, pair: _Pair) -> Iterator[Difference | Inner]:
        """For each alternative of the writer, find an alternative of the reader that accepts it."""
        before, after = self._old.list_alternatives(pair.old), self._new.list_alternatives(pair.new)
        old_types, new_types = (frozenset[str]().union(*(form.types for form in forms)) for forms in (before, after))
        yield from compare_types(before, after, pair.direction)
        is_new_reader = pair.direction.is_new_reader
        writers, readers = (before, after) if is_new_reader else (after, before)
        writer_shapes, reader_shapes = self.shapes if is_new_reader else self.shapes[::-1]
        alternatives = Alternatives(readers, reader_shapes)
        writer_names = {writer.name for writer in writers} - {""}
        matches: dict[tuple[Shape, Shape], None] = {}
        for writer in writers:
            for kind in sorted(writer.types & old_types & new_types - {"null"}):
                candidates = alternatives.list_likely(writer, kind, writer_shapes)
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
        if pair.old.is_choice and pair.new.is_choice and was_exclusive != is_exclusive and may_overlap(after):
            what = "must now match exactly one alternative" if is_exclusive else "can now match several alternatives"
            yield Difference(what, is_exclusive, was_exclusive)
        elif is_new_reader and is_exclusive and "discriminator" not in pair.new.keywords:
            yield from self._find_new_overlap(list(matches), alternatives, pair.direction)

    def _find_new_overlap(
        self, matches: list[tuple[Shape, Shape]], readers: Alternatives, direction: Direction
    ) -> Iterator[Difference]:
        """`oneOf` refuses a value that a new or changed alternative now matches as well."""
        origins = {reader: writer for writer, reader in matches}
        changed = {form for form in readers.forms if form not in origins or origins[form].parts[:1] != form.parts[:1]}
        if not changed:
            return
        trials = ((*match, other) for match in matches for other in readers.list_possible(match[0], self._old))
        for writer, reader, other in trials:
            if other is reader or other not in changed or not may_match(writer, other, self._old, self._new):
                continue
            if other in origins and may_match(writer, origins[other], self._old, self._old):
                continue
            # Alternatives that overlapped before are often meant as anyOf.
            others = (form for form, _ in matches if form is not writer)
            was_exact = not any(may_match(writer, form, self._old, self._old) for form in others)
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
        candidates = sorted(named or candidates, key=lambda reader: -measure_similarity(writer, reader))
        free = named or [reader for reader in candidates if reader.name not in writer_names]
        if writer.name:
            candidates = free
        if len(candidates) == len(free) == 1:
            return free[0]
        for reader in candidates:
            old, new = (writer, reader) if direction.is_new_reader else (reader, writer)
            if self._is_safe(self._get_pair(old, new, direction, is_alternative=True)):
                return reader
        return next(filter(set(free).__contains__, candidates), None)

    def _is_safe(self, start: _Pair) -> bool:
        """Whether nothing in or below a pair breaks or is unknown. It is a trial, which reports no effect."""
        if self._trial_depth == MAX_TRIAL_DEPTH:
            raise TooComplex
        self._trial_depth += 1
        try:
            pairs, seen = [start], {start}
            for pair in pairs:
                spend()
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


def _list_levels(pair: _Pair) -> tuple[Root | None, list[Level]]:
    levels = [Level(pair.old, pair.new)]
    while pair.outer and len(levels) < MAX_EXAMPLE_DEPTH:
        pair, step = pair.outer
        levels.append(Level(pair.old, pair.new, step))
    return pair.root, levels


def _list_broken_references(shapes: Shapes, shape: Shape) -> set[str]:
    references = map(str, (*shape.get_all("$ref"), *shape.get_all("$dynamicRef")))
    return {reference for reference in references if shapes.document.find_target(reference) is None}


def _describe_alternative(alternative: Shape, *, is_new: bool) -> Difference:
    name = alternative.name or format_types(alternative.types)
    if not alternative.name and alternative.properties:
        name = f"an object with {format_list(alternative.properties, 3)}"
    return Difference(
        f"can now also be {name}" if is_new else f"can no longer be {name}", not is_new, is_new, alternative=alternative
    )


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
    if difference.unknown == NO_RULE:
        return replace(effect, keyword=find_extension(difference.keywords[0]))
    return effect
