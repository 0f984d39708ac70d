"""What a person says that the columns and unknown values of a sheet mean."""

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

MAX_QUESTIONS = 300
MAX_SAMPLES = 3
CALLER, COLUMN, FIRST_ROW, UNIT, WORDS = "caller", "column", "first row", "unit", "words"


@dataclass(slots=True)
class Question:
    key: str
    subject: str
    """CALLER, COLUMN, FIRST_ROW, UNIT, WORDS, or the meaning of the column that has this value."""
    text: str
    options: Mapping[str, str]
    answer: str
    samples: list[str] = field(default_factory=list)
    obstacle: str = ""
    """Why the answer has no effect."""


@dataclass(slots=True)
class Assignments:
    answers: Mapping[str, str] | None = None
    """By the key of a question. None if there is no one to ask, as in the API."""
    questions: dict[str, Question] = field(default_factory=dict)

    @property
    def can_ask(self) -> bool:
        return self.answers is not None

    def ask(
        self,
        subject: str,
        text: str,
        options: Mapping[str, str],
        samples: Iterable[str],
        *,
        default: str = "",
        scope: str = "",
    ) -> str:
        """Return the answer, or `default` without one. `scope` identifies a column, whatever its heading is."""
        if self.answers is None:
            return default
        key = _compute_key(subject, scope or text.casefold())
        answer = self.answers.get(key, default)
        if answer not in options:
            answer = default
        if key in self.questions or len(self.questions) < MAX_QUESTIONS:
            question = self.questions.setdefault(key, Question(key, subject, text, options, answer))
            texts = [*question.samples, *filter(None, samples)]
            question.samples = list(dict.fromkeys(texts))[:MAX_SAMPLES]
        return answer

    def reject_meaning(self, scope: str, obstacle: str) -> None:
        if question := self.questions.get(_compute_key(COLUMN, scope)):
            question.obstacle = obstacle


def _compute_key(subject: str, scope: str) -> str:
    return hashlib.sha256(ascii((subject, scope)).encode()).hexdigest()[:12]
