"""What two people saw and typed, and what the draft must then hold. It knows nothing of the editor.

People recognize an item by its tag: a value that nobody changes. A target is a tag and a field, or "" and an address.
"""

from collections import Counter
from dataclasses import dataclass, field

from tests import landscape

TAG_FIELDS = {"contracts.0.errors": "notes", "events": "source"}


def build_document():
    document = landscape.build_document()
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


@dataclass(eq=False)
class Deletion:
    person: str
    tag: str
    seen: list[str]
    is_undone: bool = False


@dataclass
class Model:
    start: dict[tuple[str, str], str]
    inputs: list[Input] = field(default_factory=list)
    deletions: list[Deletion] = field(default_factory=list)
    moved_tags: set[str] = field(default_factory=set)
    steps: Counter[str] = field(default_factory=Counter)

    def list_faults(self, document, waiting):
        """`waiting` has, for each person, the texts that their page shows as waiting for a decision."""
        end = read_values(document)
        return [*self.find_lost(end, waiting), *self.find_misplaced(end), *self.find_wrong_items(end, waiting)]

    def find_lost(self, end, waiting):
        for index, typed in enumerate(self.inputs):
            if typed.is_undone or end.get(typed.target) == typed.text or typed.text in waiting[typed.person]:
                continue
            is_replaced = False
            for later in self.inputs[index + 1 :]:
                # Undoing a text that waits discards it, with what it replaced in the same field.
                counts = not later.is_undone or (later.person == typed.person and self.is_contested(typed))
                is_replaced |= counts and later.target == typed.target and later.seen == typed.text
            # A choice was changed and changed back, while a colleague's edit of that very value was on its way.
            rivals = [
                other for other in self.inputs[:index] if (other.target, other.seen) == (typed.target, typed.text)
            ]
            if any(other.person == typed.person for other in rivals):
                is_replaced |= any(
                    other.person != typed.person and other.text == end.get(typed.target) for other in rivals
                )
            for deletion in self.deletions:
                counts = not deletion.is_undone or (deletion.person == typed.person and self.is_contested(typed))
                is_replaced |= counts and deletion.tag == typed.target[0] and self.was_known(typed, deletion)
            if not is_replaced:
                yield f"lost: {typed}, where the draft has {end.get(typed.target)}"

    def was_known(self, typed, deletion):
        """Until the answer to one's undo arrives, the page shows the undone text instead of the one before it."""
        texts = {typed.text}
        for later in self.inputs:
            is_own_undo = later.is_undone and later.person == deletion.person
            if is_own_undo and later.target == typed.target and later.seen == typed.text:
                texts.add(later.text)
        return not texts.isdisjoint(deletion.seen)

    def is_contested(self, typed):
        others = [other.person for other in self.inputs if other.target == typed.target]
        others += [deletion.person for deletion in self.deletions if deletion.tag == typed.target[0]]
        return set(others) != {typed.person}

    def find_misplaced(self, end):
        end_tags = {tag for tag, _ in end}
        for target in self.start | end:
            allowed = {self.start.get(target)}
            for typed in self.inputs:
                if typed.target == target and (not typed.is_undone or self.is_contested(typed)):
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
