"""The notifications about disruptions."""

from collections.abc import Sequence
from typing import NamedTuple

from registry.models import Person
from registry.services.monitoring.disruptions.courses import CALM_MINUTES, Course
from registry.support.page_paths import build_path

MAX_LINES = 10


class Message(NamedTuple):
    kind: str
    title: str
    text: str
    page: str


def describe_failure(courses: Sequence[Course], reader: Person) -> Message:
    lines = {}
    for course in courses:
        explanations = [] if reader.is_external else course.explanations
        lines[course] = " ".join([course.sign.problem, *explanations])
    return _build(courses[0].kind.failure_kind, courses[0].kind.title, lines, reader)


def describe_recovery(courses: Sequence[Course], reader: Person) -> Message | None:
    recovered = [course for course in courses if course.row.has_recovered and course.kind.recovery_kind]
    if not recovered:
        return None
    lines = {course: "No recovery was seen." for course in courses if not course.row.has_recovered}
    title = "Partly recovered" if lines else "Recovered"
    if any(course.sign.remaining_problem for course in recovered):
        title = "Better, but above the signed level"
    for course in recovered:
        lines[course] = course.sign.remaining_problem or f"It has worked for at least {CALM_MINUTES} minutes."
    return _build(recovered[0].kind.recovery_kind, title, lines, reader)


def _build(kind: str, title: str, sentences: dict[Course, str], reader: Person) -> Message:
    named = list(sentences)
    first, group_name = named[0].sign, named[0].announced_name
    of_first_record = [course for course in named if course.sign.integration == first.integration]
    if reader.is_external:
        # Their notice is hidden when they lose the record that it leads to, so it names no other.
        named = of_first_record
    page = first.page if named == of_first_record else build_path("problems")
    lines = [f"{course.sign.name}: {sentences[course]}" for course in named[:MAX_LINES]]
    if len(sentences) > len(lines):
        lines.append(f"And {len(sentences) - len(lines):,} more.")
    return Message(kind, f"{title}: {group_name} in {first.environment.name}", "\n".join(lines), page)
