"""Compares payloads of a message, header by header, with the body as it is displayed.

Values the source hides are hidden on both sides. The result says that a hidden value changed, but contains neither
value.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Literal

from registry.dead_letters.brokers import Headers
from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import BODY, Mask, MaskedHeader, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.design.phrases import join_first
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json

MAX_COMPARED_LENGTH = 50_000
"""The maximum length of a body that is compared line by line, in characters."""
MAX_LINES = 1_000
MAX_NAMED = 6
MAX_NAME_LENGTH = 40
MAX_SUMMARY_LENGTH = 300
BodyChange = Literal["same", "changed", "laid out", "long", "hidden", "bytes"]
"""How the bodies differ: not at all; in their lines; only in their formatting; too long to compare; hidden as a whole;
not text.
"""


@dataclass(frozen=True, slots=True)
class HeaderChange:
    """A header that was added, removed or changed. A side without the header is None."""

    name: str
    before: str | None
    after: str | None
    is_hidden: bool = False

    @property
    def kind(self) -> str:
        if self.before is None:
            return "added"
        return "removed" if self.after is None else "changed"


@dataclass(frozen=True, slots=True)
class EditDiff:
    """The difference between two payloads of one message."""

    headers: tuple[HeaderChange, ...]
    body: BodyChange
    before: str = ""
    """The displayed bodies are only set if `body` is "changed"."""
    after: str = ""
    language: str = ""
    """"json", or "" for any other text."""
    hidden: tuple[str, ...] = ()
    """Paths in the body where a hidden value changed."""

    def __bool__(self) -> bool:
        return bool(self.headers or self.hidden or self.body != "same")

    @property
    def summary(self) -> str:
        """Summarize the changes in one line, without values."""
        parts = [] if self.body == "same" else ["body"]
        if self.headers:
            names = [header.name[:MAX_NAME_LENGTH] for header in self.headers]
            parts.append(f"header{'s' if len(names) > 1 else ''} {join_first(names, MAX_NAMED)}")
        return "; ".join(parts)[:MAX_SUMMARY_LENGTH] or "nothing"


def compare(before: PlainPayload, after: PlainPayload, masked: Iterable[str]) -> EditDiff:
    """Compare two payloads of a message."""
    mask = Mask(masked).bind(before, after)
    old, new = masking.mask_payload(before, mask), masking.mask_payload(after, mask)
    body_diff = _compare_bodies(before.body, after.body, old, new, mask)
    return replace(body_diff, headers=_compare_headers(before.headers, after.headers, mask))


def compare_input(theirs: MaskedPayload, body: str | None, headers: Sequence[tuple[str, str]]) -> EditDiff:
    """Compare unsaved input with an edit that another user saved, both as displayed."""
    my_content = MaskedPayload(theirs.body if body is None else body, theirs.form)
    my_headers = [MaskedHeader(name, value) for name, value in headers]
    changes = _match_headers(_pair_with_values(theirs.headers), _pair_with_values(my_headers))
    return (
        EditDiff(changes, "same")
        if my_content.body == theirs.body
        else EditDiff(changes, *_compare_texts(theirs, my_content))
    )


def _compare_bodies(before: bytes, after: bytes, old: MaskedPayload, new: MaskedPayload, mask: Mask) -> EditDiff:
    if before == after:
        return EditDiff((), "same")
    if "hidden" in (old.form, new.form):
        return EditDiff((), "hidden")
    if "bytes" in (old.form, new.form):
        return EditDiff((), "bytes")
    if old.form == "text" and old.body == new.body and BODY in old.hidden:
        return EditDiff((), "hidden")
    hidden = _find_hidden_changes(before, after, mask)
    body_diff = EditDiff((), *_compare_texts(old, new), hidden)
    return replace(body_diff, body="same") if hidden and body_diff.body == "laid out" else body_diff


def _compare_texts(old: MaskedPayload, new: MaskedPayload) -> tuple[BodyChange, str, str, str]:
    if any(content.is_cut or _is_long(content.body) for content in (old, new)):
        return "long", "", "", ""
    if old.body == new.body:
        return "laid out", "", "", ""
    return "changed", old.body, new.body, "json" if old.form == new.form == "json" else ""


def _is_long(text: str) -> bool:
    return len(text) > MAX_COMPARED_LENGTH or text.count("\n") >= MAX_LINES


def _find_hidden_changes(before: bytes, after: bytes, mask: Mask) -> tuple[str, ...]:
    """Return the paths that are hidden on both sides and whose values differ."""
    if not mask:
        return ()
    try:
        old, new = masking.parse_body(before), masking.parse_body(after)
    except InvalidRecord:
        return ()
    old_values, new_values = (
        {masking.format_path(steps): _dump_at(value, steps) for steps in mask.iter_hidden_paths(value)}
        for value in (old, new)
    )
    return tuple(
        path for path, value in old_values.items() if path in new_values and new_values[path] != value and path != BODY
    )


def _dump_at(value: Any, steps: Sequence[str | int]) -> str:
    for step in steps:
        value = (masking.parse_embedded(value) or value)[step]
    return exact_json.dump(value, sort_keys=True)


def _compare_headers(before: Headers, after: Headers, mask: Mask) -> tuple[HeaderChange, ...]:
    """Compare headers by name. Hidden headers are compared by their real values."""
    old, new = (
        [(header, masking.format_header_value(value)) for header, (_, value) in _pair_with_masked(side, mask)]
        for side in (before, after)
    )
    return _match_headers(old, new)


def _pair_with_masked(headers: Headers, mask: Mask) -> Iterable[tuple[MaskedHeader, tuple[str, Any]]]:
    return zip(masking.mask_payload(PlainPayload(b"", headers), mask).headers, headers, strict=True)


def _pair_with_values(headers: Iterable[MaskedHeader]) -> list[tuple[MaskedHeader, str]]:
    return [(header, header.value) for header in headers]


def _match_headers(
    old: list[tuple[MaskedHeader, str]], new: list[tuple[MaskedHeader, str]]
) -> tuple[HeaderChange, ...]:
    """Pair headers of the same name by their value, then by their order."""
    unmatched: dict[str, list[tuple[MaskedHeader, str]]] = defaultdict(list)
    for pair in old:
        unmatched[pair[0].name].append(pair)
    new_headers = []
    for header, value in new:
        same = next((pair for pair in unmatched[header.name] if pair[1] == value), None)
        if same:
            unmatched[header.name].remove(same)
        else:
            new_headers.append(header)
    changes = []
    for after in new_headers:
        before = unmatched[after.name].pop(0)[0] if unmatched[after.name] else None
        is_hidden = after.is_hidden or bool(before and before.is_hidden)
        changes.append(HeaderChange(after.name, before.value if before else None, after.value, is_hidden))
    removals = [
        HeaderChange(header.name, header.value, None, header.is_hidden)
        for side in unmatched.values()
        for header, _ in side
    ]
    return (*changes, *removals)
