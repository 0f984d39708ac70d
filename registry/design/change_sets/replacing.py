"""The edits that put another system in a system's place, wherever a record names it."""

from collections.abc import Iterator, Mapping

from ..record import DesignRecord, labels, pointers
from ..record.contracts import BaseUrl
from ..record.references import list_references
from ..record.system_names import SystemNames
from ..writing.copies import list_addresses, list_groups
from ..writing.renames import rename_systems
from .copying import Copy
from .edits import ASKED, DoesNotFit, Edit, apply_edits


def replace_system(record: DesignRecord, names: SystemNames, old_slug: str, party: Mapping[str, str]) -> Copy:
    """Return the edits that replace a system.

    The addresses of the old system are asked for again, so that none of them stays unnoticed.
    """
    new_slug = party["system"]
    copy = Copy(_replace_party(record, old_slug, party))
    copy.edits += _iter_renames(apply_edits(record, copy.edits), record, names, {old_slug: new_slug})
    for group in list_groups(names, [old_slug]):
        copy.questions[group.pointer] = f"The consumer group {group.text} is named like the old system."
    copy.edits += [Edit(pointer, ASKED) for pointer in copy.questions]
    # Base URLs come first, because services call them.
    addresses = list_addresses(record, names, [old_slug])
    for address in sorted(addresses, key=lambda address: not isinstance(address.parts[-1], BaseUrl)):
        if address.section != "parties":
            # Without the section and the row's name, the same address has the same text in all records.
            place = "".join(pointers.split(address.pointer)[2:])
            copy.edits.append(Edit(address.pointer, ASKED, f"{place} {address.text}", new_slug))
    _offer_addresses_behind(copy, record, names, old_slug)
    return copy


def _replace_party(record: DesignRecord, old_slug: str, party: Mapping[str, str]) -> list[Edit]:
    parties = {other.system: other for other in record.parties}
    if old_slug not in parties:
        return []
    if party["system"] in parties:
        raise DoesNotFit(f"It names {party['system']} already.")
    edits = [Edit(f"parties[{old_slug}].{name}", text or None) for name, text in sorted(party.items())]
    if parties[old_slug].company:
        edits.append(Edit(f"parties[{old_slug}].company", None))
    return edits


def _iter_renames(
    followed: DesignRecord, record: DesignRecord, names: SystemNames, new_slugs: Mapping[str, str]
) -> Iterator[Edit]:
    """Yield an edit for each other place that names the system.

    `followed` has the names that follow the party by themselves.
    """
    renamed = rename_systems(record, names, new_slugs)
    references = [name for name in names.references if name.section != "parties" and names.identify(name) in new_slugs]
    for pointer in dict.fromkeys(reference.pointer for reference in references):
        content = pointers.resolve(renamed, pointer)
        if content != pointers.resolve(followed, pointer):
            yield Edit(pointer, list(dict.fromkeys(content)) if isinstance(content, tuple) else content)


def _offer_addresses_behind(copy: Copy, record: DesignRecord, names: SystemNames, middleware: str) -> None:
    """Offer the addresses of contracts that pass the middleware for editing.

    A record doesn't say whether an address is the provider's own, or the gateway's.
    """
    passing = [
        name for name in names.references if (name.meaning.names_system, name.text) == ("middleware", middleware)
    ]
    # `parts[0]` is the record, and `parts[1]` the contract.
    contracts = [name.parts[1] for name in passing]
    edited_paths = {edit.path for edit in copy.edits}
    for address in list_references(record, "address_of"):
        if address.parts[1] in contracts and address.pointer not in edited_paths:
            copy.edits.append(Edit(address.pointer, address.text))
            copy.doubts.append(f"This address may be that of {middleware}: {labels.format_path(address.pointer)}.")
