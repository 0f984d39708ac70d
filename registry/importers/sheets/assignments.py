"""The questions that a sheet leaves open, and the answers of a person or a program."""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from ..coercion import to_line
from ..reading.files import refuse

MAX_QUESTIONS = 300
MAX_SAMPLES = 3
CALLER, COLUMN, FIRST_ROW, UNIT, WORDS = "caller", "column", "first-row", "unit", "words"
STATUS, ENVIRONMENT = "status", "environment"
RUNNING, NOT_RUNNING, ENDED = "running", "no", "ended"
"""The answers about a status."""
VALUES = ("protocol", "type", "criticality")
"""The subjects of questions about an unknown value."""
ENCODING = "encoding"
"""The key of the answer that names the encoding of files that state none."""
KEEP, SKIP = "note", "skip"
"""The answers for a column that fills no field."""
TAKE = "take"
"""The answer that a column's words don't limit the settings beside them."""


@dataclass(slots=True)
class Question:
    key: str
    subject: str
    text: str
    options: Mapping[str, str]
    answer: str
    samples: dict[str, None] = field(default_factory=dict)
    count: int = 0
    """How many rows it concerns, or for WORDS how many settings."""
    obstacle: str = ""
    """Why the answer has no effect."""


@dataclass(slots=True)
class Assignments:
    answers: Mapping[str, str]
    """By the key of a question, or by a subject for all its questions."""
    questions: dict[str, Question] = field(default_factory=dict)
    _scopes: Counter[str] = field(default_factory=Counter)

    def name_scope(self, text: str) -> str:
        """Return a name for a column that no other column has. It doesn't change when columns are moved."""
        name = to_line(text, 100) or ""
        self._scopes[name] += 1
        return name if self._scopes[name] == 1 else f"{name} #{self._scopes[name]}"

    def ask(
        self,
        subject: str,
        text: str,
        options: Mapping[str, str],
        samples: Iterable[str],
        *,
        default: str = "",
        scope: str = "",
        count: int = 1,
    ) -> Question:
        """Record a question, and return it with its answer. `default` is what the file itself states.

        `scope` names it in its key instead of `text`.
        """
        key = f"{subject}:{scope or to_line(text, 200) or ''}"
        question = self.questions.get(key)
        if question is None:
            answer = self.answers.get(key) or self.answers.get(subject) or default
            if answer not in options:
                refuse(f"“{answer[:100]}” doesn't answer the question {key}", "Choose one of its options.")
            question = Question(key, subject, text, options, answer)
            if len(self.questions) < MAX_QUESTIONS or subject in (CALLER, WORDS):
                self.questions[key] = question
        question.count += count
        for sample in filter(None, samples):
            # Whoever answers for a whole column of words has to see all of them.
            if len(question.samples) < MAX_SAMPLES or subject == WORDS:
                question.samples[sample] = None
        return question
