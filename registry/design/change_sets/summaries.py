"""A change as lines of plain text, with every value in full. Equal changes of different records give equal lines."""

import difflib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from ..diff import Change, Verdict, assess, compare
from ..diff.wording import rewords_terms
from ..fields.specs import Spec, get_specs
from ..record import DesignRecord, pointers
from ..record.base import Part, holds_parts
from ..record.contracts import BaseUrl, Contract
from ..record.field_names import rename_labels
from ..record.parties import Party
from ..record.references import list_address_owners, list_references
from .apis import format_route, index_contracts
from .merging import is_unordered

SEPARATOR = " › "


class Line(NamedTuple):
    label: str
    before: str
    after: str
    provider: str = ""
    """For a URL, whose it is. Those of different providers are expected to differ."""

    def __str__(self) -> str:
        return f"{rename_labels(self.label)}: {self.before or 'not stated'} → {self.after or 'removed'}"

    @property
    def is_long(self) -> bool:
        return "\n" in self.before or "\n" in self.after

    @property
    def difference(self) -> list[str]:
        """The lines of a unified diff, without its three header lines."""
        return list(difflib.unified_diff(self.before.split("\n"), self.after.split("\n"), lineterm=""))[3:]


@dataclass(frozen=True, slots=True, kw_only=True)
class Summary:
    lines: tuple[Line, ...] = ()
    verdict: str = "harmless"
    risks: tuple[str, ...] = ()
    """What a single review and its mail warn of: what breaks, what wasn't compared, and what gets worse."""
    is_first_version: bool = False
    has_files: bool = False
    """Whether attachments or API descriptions change, which no line can show."""
    rewords_terms: bool = False

    @classmethod
    def from_json(cls, stored: dict[str, Any]) -> Summary:
        lines = tuple(Line(*line) for line in stored.get("lines", ()))
        fields: dict[str, Any] = stored | {"lines": lines, "risks": tuple(stored.get("risks", ()))}
        return cls(**fields)

    @property
    def change(self) -> object:
        """Equal for records with the same old and new values, and the same verdict."""
        return frozenset(self.lines), self.verdict


def find_largest_group(summaries: Mapping[int, Summary]) -> set[int]:
    """Return the keys with the most common change, or none after a tie. First versions count as one change."""
    groups: dict[object, set[int]] = {}
    for key, summary in summaries.items():
        groups.setdefault(summary.is_first_version or summary.change, set()).add(key)
    largest, second, *_ = [*sorted(groups.values(), key=len, reverse=True), set[int](), set[int]()]
    return largest if len(largest) > len(second) else set()


def summarize(before: DesignRecord | None, after: DesignRecord, verdict: Verdict, slug: str = "") -> Summary:
    old = before or DesignRecord()
    risks = [*verdict.breaking, *verdict.not_compared, *_iter_unmoved_urls(old, after)]
    if before:
        consequences = assess(before, after, slug=slug)
        risks += [str(consequence) for consequence in consequences if consequence.verdict == "worse"]
    if len(old.contracts) <= 1 and len(after.contracts) == 1:
        name = after.contracts[0].name
        risks = [risk.removeprefix(f"{name}: ").removeprefix(f"{name}{SEPARATOR}") for risk in risks]
    return Summary(
        lines=tuple(_list_lines(list(compare(old, after)), old, after)),
        verdict=verdict.name,
        risks=tuple(dict.fromkeys(risks)),
        is_first_version=before is None,
        rewords_terms=before is not None and rewords_terms(before, after),
        has_files=old.attachments != after.attachments or bool(verdict.changed_descriptions),
    )


def list_short_lines(before: DesignRecord, after: DesignRecord) -> list[Line]:
    """Return lines without the items that a list keeps, so that one edit of different lists reads the same."""
    return _list_lines([_drop_kept_items(change) for change in compare(before, after)], before, after)


def _drop_kept_items(change: Change) -> Change:
    if not is_unordered(change.spec):
        return change
    old, new = set(change.before or ()), set(change.after or ())
    if old == new:
        return change
    titles = (*change.titles[:-1], f"{change.titles[-1]} (changed items)")
    return replace(change, titles=titles, before=sorted(old - new), after=sorted(new - old))


def _list_lines(changes: list[Change], before: DesignRecord, after: DesignRecord) -> list[Line]:
    lines, other_changes = _extract_swaps(changes, before, after)
    for change in other_changes:
        lines += _describe(change, before, after)
    lines = _name_operations_by_route(lines, (*after.contracts, *before.contracts))
    if len(before.contracts) > 1 or len(after.contracts) != 1:
        return lines
    own_name = f"Contracts{SEPARATOR}{after.contracts[0].name}"
    return [line._replace(label=line.label.replace(own_name, "Contract")) for line in lines]


def _iter_unmoved_urls(before: DesignRecord, after: DesignRecord) -> Iterator[str]:
    """Yield a warning for each address that stays although its system is replaced.

    No line shows a URL that stays when its provider is replaced. Behind a gateway, that can be right.
    """
    old_contracts = index_contracts(before)
    for path, contract in index_contracts(after).items():
        old = old_contracts.get(path)
        if old is None or old.provider in (None, contract.provider):
            continue
        old_urls = {row.url.rstrip("/") for row in old.base_urls if row.url}
        for row in contract.base_urls:
            if row.url and row.url.rstrip("/") in old_urls:
                yield f"In {row.environment}, calls still go to the URL of {old.provider}: {row.url}"
    yield from _iter_unmoved_addresses(before, after)


def _iter_unmoved_addresses(before: DesignRecord, after: DesignRecord) -> Iterator[str]:
    old_addresses = {(address.pointer, address.text): address for address in list_references(before, "address_of")}
    for address in list_references(after, "address_of"):
        old = old_addresses.get((address.pointer, address.text))
        if old is None or isinstance(old.parts[-1], BaseUrl):
            continue
        owners = list_address_owners(before, old)
        if owners and set(owners).isdisjoint(list_address_owners(after, address)):
            yield f"It keeps an address of {', '.join(owners)}: {address.text}"


def _extract_swaps(changes: list[Change], before: DesignRecord, after: DesignRecord) -> tuple[list[Line], list[Change]]:
    """Return one line for each party that takes the place of another, and the remaining changes."""
    lines = []
    for role in ("consumer", "provider"):
        removed = _list_parties(changes, "removed", before, role)
        added = _list_parties(changes, "added", after, role)
        if len(removed) == len(added) == 1:
            (removal, old_party), (addition, new_party) = removed[0], added[0]
            lines.append(Line(f"Parties{SEPARATOR}{role.title()}", _format_party(old_party), _format_party(new_party)))
            changes = [change for change in changes if change not in (removal, addition)]
    return lines, changes


def _list_parties(changes: list[Change], kind: str, record: DesignRecord, role: str) -> list[tuple[Change, Party]]:
    parties = []
    for change in changes:
        if change.kind == kind and change.path.startswith("parties[") and change.path.endswith("]"):
            party = pointers.resolve(record, change.was or change.path)
            if party.role == role and party.system:
                parties.append((change, party))
    return parties


def _format_party(party: Party) -> str:
    details = party.model_dump(exclude={"role", "system"}, exclude_none=True)
    return ", ".join([str(party.system), *(f"{name} {text}" for name, text in details.items())])


def _name_operations_by_route(lines: list[Line], contracts: tuple[Contract, ...]) -> list[Line]:
    """Put routes in place of the operations' names in the labels. Each consumer has its own name for an operation."""
    routes: dict[tuple[str | None, ...], str] = {}
    for contract in contracts:
        for operation in contract.operations:
            routes.setdefault(("Contracts", contract.name, "Operations", operation.name), format_route(operation))
    renamed = []
    for line in lines:
        steps = line.label.split(SEPARATOR)
        if route := routes.get(tuple(steps[:4])):
            steps[2:4] = [route]
        renamed.append(line._replace(label=SEPARATOR.join(steps)))
    return renamed


def _describe(change: Change, before: DesignRecord, after: DesignRecord) -> list[Line]:
    provider = ""
    for path, contract in index_contracts(after).items():
        if change.path.startswith(f"{path}.base_urls"):
            provider = contract.provider or ""
    if change.kind == "moved":
        return [Line(change.label, f"place {change.before}", f"place {change.after}")]
    if change.kind == "added" and isinstance(change.after, dict):
        values = _iter_values(pointers.resolve(after, change.path), change.label)
        return [Line(label, "", text, provider) for label, text in values] or [Line(change.label, "", "an empty row")]
    if change.kind == "removed" and isinstance(change.before, dict):
        values = _iter_values(pointers.resolve(before, change.was or change.path), change.label)
        return [Line(label, text, "", provider) for label, text in values] or [Line(change.label, "an empty row", "")]
    return [Line(change.label, _format(change.before, change.spec), _format(change.after, change.spec), provider)]


def _iter_values(part: Part, label: str) -> Iterator[tuple[str, str]]:
    is_named_by_label = part.KEY == "environment" and label.endswith(f"{SEPARATOR}{part.item_key}")
    for field in get_specs(type(part)):
        content = getattr(part, field.name)
        field_label = f"{label}{SEPARATOR}{field.label}"
        if isinstance(content, Part):
            yield from _iter_values(content, field_label)
        elif holds_parts(content):
            for step, row in zip(pointers.list_item_steps(content), content, strict=True):
                row_label = f"{field_label}{SEPARATOR}{step[1:-1]}"
                yield from list(_iter_values(row, row_label)) or [(row_label, "an empty row")]
        elif content not in (None, ()) and not (is_named_by_label and field.name == part.KEY):
            yield field_label, _format(content, field)


def _format(stored: Any, spec: Spec | None) -> str:
    if spec is None:
        return str(stored)
    if spec.kind == "lines" and any("," in text for text in stored or ()):
        return "\n".join(stored)
    return spec.format_value(stored)
