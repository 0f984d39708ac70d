"""What two people saw and typed, and what the draft must then hold. It knows nothing of the editor.

People recognize an item by its tag: a value that nobody changes. A target is a tag and a field, or "" and an address.
"""

from collections import Counter
from dataclasses import dataclass, field

from tests import sample_data

TAG_FIELDS = {"contracts.0.errors": "notes", "events": "source"}


def build_document():
    document = sample_data.build_document()
    document["contracts"][0]["errors"] = [
        {"status": str(400 + number), "code": f"E{number}", "action": "fix_request", "notes": f"row-{number}"}
        for number in range(5)
    ]
    document["events"] = [{"name": f"event{n}", "type": f"type{n}", "source": f"block-{n}"} for n in range(3)]
    del document["contracts"][0]["operations"]
    document["overview"]["purpose"] = "Pay."
    return document


def read_values(content, address=""):
    """Return the texts of a document by target. The order of the tags is that of their items."""
    values: dict[tuple[str, str], str] = {}
    if address in TAG_FIELDS:
        for item in content:
            tag = item.get(TAG_FIELDS[address], "no tag")
            assert (tag, TAG_FIELDS[address]) not in values, f"{tag} is there twice"
            values |= {(tag, name): str(value) for name, value in item.items()}
    elif isinstance(content, dict | list):
        for name, inner in content.items() if isinstance(content, dict) else enumerate(content):
            values |= read_values(inner, f"{address}.{name}".lstrip("."))
    else:
        values["", address] = str(content)
    return values


@dataclass(eq=False)
class Input:
    person: str
    target: tuple[str, str]
    seen: str
    text: str
    is_undone: bool = False
    is_shown_late: bool = False
    """A pasted table or an applied suggestion only appears with the registry's answer."""


@dataclass(frozen=True)
class Paragraph:
    person: str
    about: str
    text: str


@dataclass(eq=False)
class Deletion:
    person: str
    tag: str
    seen: list[str]
    is_undone: bool = False


@dataclass(eq=False)
class Insertion:
    """*Insert the usual values…* among the test environments, with the cells that it showed."""

    person: str
    rows: list[list[str]]
    is_undone: bool = False


@dataclass
class Model:
    start: dict[tuple[str, str], str]
    inputs: list[Input] = field(default_factory=list)
    deletions: list[Deletion] = field(default_factory=list)
    insertions: list[Insertion] = field(default_factory=list)
    paragraphs: list[Paragraph] = field(default_factory=list)
    ever_saved: set[tuple[tuple[str, str], str]] = field(default_factory=set)
    """Each target with each text that it had in the draft at some time."""
    moved_tags: set[str] = field(default_factory=set)
    steps: Counter[str] = field(default_factory=Counter)

    def list_faults(self, document, waiting):
        """`waiting` has, for each person, the texts that their page shows as waiting for a decision."""
        end = read_values({name: content for name, content in document.items() if name not in ("notes", "testing")})
        return [
            *self.find_lost(end, waiting),
            *self.find_misplaced(end),
            *self.find_wrong_items(end, waiting),
            *self.find_wrong_paragraphs(document.get("notes", []), waiting),
            *self.find_wrong_insertions(document.get("testing", {}).get("environments", []), waiting),
        ]

    def find_lost(self, end, waiting):
        for index, typed in enumerate(self.inputs):
            if typed.is_undone or end.get(typed.target) == typed.text or typed.text in waiting[typed.person]:
                continue
            is_replaced = False
            for later in self.inputs[index + 1 :]:
                is_replaced |= later.target == typed.target and self.replaces(later, [later.seen], typed)
            # A choice was changed and changed back, while a colleague's edit of that very value was on its way.
            rivals = [
                other for other in self.inputs[:index] if (other.target, other.seen) == (typed.target, typed.text)
            ]
            if any(other.person == typed.person for other in rivals):
                is_replaced |= any(
                    other.person != typed.person and other.text == end.get(typed.target) for other in rivals
                )
            for deletion in self.deletions:
                is_replaced |= deletion.tag == typed.target[0] and self.replaces(deletion, deletion.seen, typed)
            if not is_replaced:
                yield f"lost: {typed}, where the draft has {end.get(typed.target)}"

    def replaces(self, later, seen_texts, typed):
        """Whether a later input or deletion has knowingly taken the place of a text."""
        is_own = later.person == typed.person
        undone_texts = self.list_undone_successors(typed)
        if typed.text in seen_texts or (is_own and typed.is_shown_late):
            # A text that waits is never saved. Undoing the edit that replaced it doesn't bring it back.
            is_discarded = is_own and (typed.target, typed.text) not in self.ever_saved and self.is_contested(typed)
            if not later.is_undone or is_discarded:
                return True
        # The undone text is shown until the undo arrives. After a colleague's edit, the undo is refused.
        return not undone_texts.isdisjoint(seen_texts) and not (is_own and later.is_undone)

    def list_undone_successors(self, typed):
        return {
            later.text
            for later in self.inputs
            if later.is_undone and (later.target, later.seen) == (typed.target, typed.text)
        }

    def is_contested(self, typed):
        others = [other.person for other in self.inputs if other.target == typed.target]
        others += [deletion.person for deletion in self.deletions if deletion.tag == typed.target[0]]
        return set(others) != {typed.person}

    def was_built_on(self, typed):
        """Whether a colleague changed or deleted this very text. Their own undo may bring it back."""
        seen_texts = [
            other.seen for other in self.inputs if other.person != typed.person and other.target == typed.target
        ]
        for deletion in self.deletions:
            if deletion.person != typed.person and deletion.tag == typed.target[0]:
                seen_texts += deletion.seen
        return typed.text in seen_texts

    def find_misplaced(self, end):
        end_tags = {tag for tag, _ in end}
        for target in self.start | end:
            allowed = {self.start.get(target)}
            for typed in self.inputs:
                if typed.target == target and (not typed.is_undone or self.was_built_on(typed)):
                    allowed.add(typed.text)
            if target[0] in end_tags and end.get(target) not in allowed:
                yield f"nobody wanted {end.get(target)!r} in {target}"

    def find_wrong_items(self, end, waiting):
        start_tags, end_tags = (list(dict.fromkeys(tag for tag, _ in values if tag)) for values in (self.start, end))
        deleters = {deletion.tag: deletion.person for deletion in self.deletions if not deletion.is_undone}
        for tag in start_tags:
            if tag not in end_tags and tag not in deleters:
                yield f"nobody deleted {tag}"
        for tag, person in deleters.items():
            if tag in end_tags and not any(text.startswith("Delete") for text in waiting[person]):
                yield f"{tag} is not deleted"
        displaced_tags = self.moved_tags | {deletion.tag for deletion in self.deletions}
        for kind in ("row", "block"):
            resting = [
                tag for tag in end_tags if tag.startswith(kind) and tag in start_tags and tag not in displaced_tags
            ]
            if resting != sorted(resting):
                yield f"nobody moved {resting}"

    def find_wrong_paragraphs(self, notes, waiting):
        saved = Counter((note.get("about"), note.get("text")) for note in notes)
        for paragraph in self.paragraphs:
            count = saved.pop((paragraph.about, paragraph.text), 0)
            if count + (paragraph.text in waiting[paragraph.person]) != 1:
                yield f"{paragraph} is there {count} times"
        for about, text in saved:
            yield f"nobody wrote {text!r} about {about}"

    def find_wrong_insertions(self, environments, waiting):
        """The first insertion fills the block, so any other has to wait."""
        wanted = [insertion for insertion in self.insertions if not insertion.is_undone]
        waiting_count = sum(texts.count("Insert into Test environments") for texts in waiting.values())
        saved_cells = [sorted(row.values()) for row in environments]
        shown_cells = [sorted(row) for insertion in wanted[waiting_count:] for row in insertion.rows]
        if saved_cells != shown_cells or len(wanted) - waiting_count > 1:
            yield f"{wanted} gave {environments}, and {waiting_count} wait"
