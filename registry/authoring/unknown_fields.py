"""Keeps the fields of a record that a program can't send, because its token is pinned to a release without them.

`stored` is the whole record, `visible` what the program was shown of it, and `sent` what it sends back.
"""

from collections.abc import Sequence

from registry.design.diff.matching import match
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part
from registry.design.record.monitoring import AlertRoute
from registry.design.record.parties import Party
from registry.design.writing import annotations, deriving, renames
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities, create_identity
from registry.support import released_api


def hide(record: DesignRecord, pinned_release: str) -> DesignRecord:
    """Return the record as a program with this pin reads it."""
    if released_api.load(pinned_release) is None:
        return record
    return documents.parse_stored(released_api.cut_record(documents.dump(record), pinned_release))


def list_hidden_pointers(record: DesignRecord, pinned_release: str) -> list[str]:
    visible_parts = dict(pointers.walk(hide(record, pinned_release)))
    hidden_pointers = []
    for part_pointer, part in pointers.walk(record):
        if part_pointer not in visible_parts:
            continue
        for pointer, name, content in pointers.iter_fields(part, part_pointer):
            if content not in (None, ()) and getattr(visible_parts[part_pointer], name) in (None, ()):
                hidden_pointers.append(pointer)
    return hidden_pointers


def keep(stored: DesignRecord, sent: DesignRecord, pinned_release: str) -> DesignRecord:
    """Return the sent record with the stored values that the program wasn't shown. Raises InvalidRecord."""
    visible = hide(stored, pinned_release)
    if visible == stored:
        return sent
    if visible == sent:
        return stored
    completed = sent.model_copy(update=_find_kept_fields(stored, visible, sent))
    if visible.monitoring.alert_routes != stored.monitoring.alert_routes:
        completed = deriving.unlist_deleted_metrics(stored, renames.follow_metric_names(stored, completed))
    before = Draft(stored, Identities())
    after = Draft(completed, _follow_identities(visible, sent))
    return documents.parse(documents.dump(annotations.follow_places(before, after).record))


def _follow_identities(visible: DesignRecord, sent: DesignRecord) -> Identities:
    identities = Identities().follow(visible, sent)
    party_identities = identities.get("parties", len(sent.parties))
    for index, origin in match(visible.parties, sent.parties).items():
        if _is_other_system(visible.parties[origin], sent.parties[index]):
            party_identities[index] = create_identity()
    return identities.replace({"parties": party_identities})


def _is_other_system(visible: Part, sent: Part) -> bool:
    """A party with another system is not a renamed one: what was said of the old system isn't true of it."""
    return isinstance(visible, Party) and visible.system not in (None, sent.item_key)


def _find_kept_fields(stored: Part, visible: Part, sent: Part) -> dict[str, object]:
    kept_fields: dict[str, object] = {}
    for name, sent_content in vars(sent).items():
        stored_content, visible_content = getattr(stored, name), getattr(visible, name)
        if stored_content == visible_content:
            continue
        if isinstance(sent_content, Part):
            inner_fields = _find_kept_fields(stored_content, visible_content, sent_content)
            kept_fields[name] = sent_content.model_copy(update=inner_fields)
        elif visible_content:
            kept_fields[name] = _complete_items(stored_content, visible_content, sent_content)
        elif sent_content in (None, ()):
            kept_fields[name] = stored_content
    return kept_fields


def _complete_items(stored: Sequence[Part], visible: Sequence[Part], sent: Sequence[Part]) -> tuple[Part, ...]:
    parts = list(sent)
    for index, origin in _match_items(visible, sent).items():
        if _is_other_system(visible[origin], sent[index]):
            continue
        parts[index] = sent[index].model_copy(update=_find_kept_fields(stored[origin], visible[origin], sent[index]))
    return tuple(parts)


def _match_items(visible: Sequence[Part], sent: Sequence[Part]) -> dict[int, int]:
    """Map the index of each sent item to that of the item it was before.

    Alert routes have too few fields to be matched by similarity. So a route in the same position also matches if its
    condition or its target is unchanged.
    """
    origins = match(visible, sent)
    for index, (old, new) in enumerate(zip(visible, sent, strict=False)):
        if not isinstance(old, AlertRoute) or not isinstance(new, AlertRoute):
            break
        is_unmatched = index not in origins and index not in origins.values()
        if is_unmatched and (old.condition == new.condition or old.target == new.target):
            origins[index] = index
    return origins
