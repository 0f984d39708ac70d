"""A place in a record, with the answer that it may have instead of a value, such as "not known"."""

from collections.abc import Mapping
from functools import cached_property

from registry.design.record import documents
from registry.design.record.answers import Answer
from registry.design.writing.places import RecordNode


class AnsweredNode(RecordNode):
    has_new_answer = False
    """Whether `set_answer` has given or removed an answer since the record was read."""

    @cached_property
    def answers_by_pointer(self) -> Mapping[str | None, Answer]:
        if self.parent:
            return self.parent.answers_by_pointer
        return {answer.about: answer for answer in self.stored.answers}

    @cached_property
    def answer(self) -> Answer | None:
        """The answer, such as "not known", that was given instead of this value or block."""
        if not self.answers_by_pointer or self.pointer not in self.answers_by_pointer:
            return None
        if documents.dump(self.stored) not in (None, {}, []):
            return None
        return self.answers_by_pointer[self.pointer]

    @property
    def answer_text(self) -> str:
        return self.answer.text if self.answer else ""

    def set_answer(self, answer: Answer | None) -> None:
        if answer or self.pointer in self.answers_by_pointer or self.has_new_answer:
            self.answer, self.has_new_answer = answer, True
