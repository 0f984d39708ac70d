"""Keeps paragraphs and answers with the places that they are about."""

from ..record import addresses, documents
from ..record.answers import Answer
from ..record.field_names import spell_path
from .drafts import Draft
from .places import RecordNode


def follow_places(before: Draft, after: Draft) -> Draft:
    """Return the edited draft with its notes and answers pointing at the places that they were about before.

    An answer ends when its place gets a value or is deleted. The paragraph of a deleted block becomes a titled note.
    """
    earlier, record = before.record, after.record
    old_root, root = (
        RecordNode.from_record(earlier, before.identities),
        RecordNode.from_record(record, after.identities),
    )
    new_pointers: dict[str | None, str | None] = {}
    for about in [note.about for note in earlier.notes] + [answer.about for answer in earlier.answers]:
        if about and (old_place := old_root.find(about)):
            place = root.find_by_id(old_place.id)
            new_pointers[about] = place.pointer if place else None
    if not new_pointers:
        return after
    for index, note in enumerate(record.notes):
        about = new_pointers.get(note.about, note.about)
        record = addresses.replace(record, f"notes.{index}.about", about)
        if note.about and about is None and note.title is None:
            record = addresses.replace(record, f"notes.{index}.title", spell_path(note.about)[:300].strip())
    answers: dict[str, Answer] = {}
    for identity, answer in zip(after.identities.get("answers", len(record.answers)), record.answers, strict=True):
        if answer.about not in new_pointers:
            answers[identity] = answer
        elif (about := new_pointers[answer.about]) and documents.is_empty_place(record, about):
            answers[identity] = answer.model_copy(update={"about": about})
    record = addresses.replace(record, "answers", tuple(answers.values()))
    return Draft(record, after.identities.replace({"answers": list(answers)}))
