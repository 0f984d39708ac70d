"""Compares payloads of a message, header by header, with the body as it is displayed.

Values the source hides are hidden on both sides. The result says that a hidden value changed, but contains neither
value.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Literal

from registry.dead_letters import exact_json, masking
from registry.dead_letters.brokers import Headers
from registry.dead_letters.masking import BODY, Mask, Shown, ShownHeader
from registry.dead_letters.payloads import Opened
from registry.record.findings import InvalidRecord

MAX_COMPARED_LENGTH = 50_000
"""The maximum length of a body that is compared line by line, in characters."""
MAX_LINES = 1_000
MAX_NAMED = 6
MAX_NAME_LENGTH = 40
MAX_SUMMARY_LENGTH = 300
Body = Literal["same", "changed", "laid out", "long", "hidden", "bytes"]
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
    body: Body
    before: str = ""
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
        said = [] if self.body == "same" else ["body"]
        if self.headers:
            named = [each.name[:MAX_NAME_LENGTH] for each in self.headers[:MAX_NAMED]]
            more = f" and {len(self.headers) - MAX_NAMED:,} more" if len(self.headers) > MAX_NAMED else ""
            said.append(f"header{'s' if len(self.headers) > 1 else ''} {', '.join(named)}{more}")
        return "; ".join(said)[:MAX_SUMMARY_LENGTH] or "nothing"


def between(before: Opened, after: Opened, masked: Iterable[str]) -> EditDiff:
    """Compare two payloads of a message."""
    mask = Mask(masked).bind(before, after)
    old, new = masking.shown(before, mask), masking.shown(after, mask)
    found = _bodies(before.body, after.body, old, new, mask)
    return replace(found, headers=_headers(before.headers, after.headers, mask))


def typed(theirs: Shown, body: str | None, headers: Sequence[tuple[str, str]]) -> EditDiff:
    """Compare unsaved input with an edit that another user saved, both as displayed."""
    mine = Shown(theirs.body if body is None else body, theirs.form)
    given = [ShownHeader(name, value) for name, value in headers]
    changes = _paired(_named(theirs.headers), _named(given))
    return EditDiff(changes, "same") if mine.body == theirs.body else EditDiff(changes, *_texts(theirs, mine))


def _bodies(before: bytes, after: bytes, old: Shown, new: Shown, mask: Mask) -> EditDiff:
    if before == after:
        return EditDiff((), "same")
    if "hidden" in (old.form, new.form):
        return EditDiff((), "hidden")
    if "bytes" in (old.form, new.form):
        return EditDiff((), "bytes")
    hidden = _hidden(before, after, mask)
    found = EditDiff((), *_texts(old, new), hidden)
    return replace(found, body="same") if hidden and found.body == "laid out" else found


def _texts(old: Shown, new: Shown) -> tuple[Body, str, str, str]:
    if any(each.is_cut or _is_long(each.body) for each in (old, new)):
        return "long", "", "", ""
    if old.body == new.body:
        return "laid out", "", "", ""
    return "changed", old.body, new.body, "json" if old.form == new.form == "json" else ""


def _is_long(text: str) -> bool:
    return len(text) > MAX_COMPARED_LENGTH or text.count("\n") >= MAX_LINES


def _hidden(before: bytes, after: bytes, mask: Mask) -> tuple[str, ...]:
    """Return the paths that are hidden on both sides and whose values differ."""
    if not mask:
        return ()
    try:
        old, new = masking.parsed(before), masking.parsed(after)
    except InvalidRecord:
        return ()
    was, now = ({masking.path_of(steps): _at(value, steps) for steps in mask.found(value)} for value in (old, new))
    return tuple(path for path, value in was.items() if path in now and now[path] != value and path != BODY)


def _at(value: Any, steps: Sequence[str | int]) -> str:
    for step in steps:
        value = value[step]
    return exact_json.dump(value, sort_keys=True)


def _headers(before: Headers, after: Headers, mask: Mask) -> tuple[HeaderChange, ...]:
    """Compare headers by name. Hidden headers are compared by their real values."""
    old, new = ([(each, masking.text(value)) for each, (_, value) in _shown(side, mask)] for side in (before, after))
    return _paired(old, new)


def _shown(headers: Headers, mask: Mask) -> Iterable[tuple[ShownHeader, tuple[str, Any]]]:
    return zip(masking.shown(Opened(b"", headers), mask).headers, headers, strict=True)


def _named(headers: Iterable[ShownHeader]) -> list[tuple[ShownHeader, str]]:
    return [(each, each.value) for each in headers]


def _paired(old: list[tuple[ShownHeader, str]], new: list[tuple[ShownHeader, str]]) -> tuple[HeaderChange, ...]:
    """Pair headers of the same name by their value, then by their order."""
    left: dict[str, list[tuple[ShownHeader, str]]] = defaultdict(list)
    for each in old:
        left[each[0].name].append(each)
    rest = []
    for shown, value in new:
        same = next((each for each in left[shown.name] if each[1] == value), None)
        if same:
            left[shown.name].remove(same)
        else:
            rest.append(shown)
    changes = []
    for after in rest:
        before = left[after.name].pop(0)[0] if left[after.name] else None
        is_hidden = after.is_hidden or bool(before and before.is_hidden)
        changes.append(HeaderChange(after.name, before.value if before else None, after.value, is_hidden))
    gone = [HeaderChange(each.name, each.value, None, each.is_hidden) for side in left.values() for each, _ in side]
    return (*changes, *gone)
