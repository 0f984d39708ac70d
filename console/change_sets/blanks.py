"""Asks for the values that drafts can't be submitted without: once for all of them, or for each.

An entry's preview lists what its draft lacks: `blanks` are the subjects without a value, `teamless` the systems without
a team, and `sideless` the systems of which one has to be chosen as the consumer.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from registry.design.writing.essentials import CHOICES
from registry.models import ChangeSetEntry, System, Team

MAX_SUGGESTIONS = 500
FOR_ALL = "all"


@dataclass(frozen=True, slots=True)
class Blank:
    """A control. Without `choices`, it takes text."""

    subject: str
    name: str
    typed: str
    choices: Mapping[str, str] | None

    @property
    def is_shared(self) -> bool:
        """Whether it can also be answered for all rows."""
        return self.subject in CHOICES


@dataclass(frozen=True, slots=True)
class TeamBlank:
    """A system without a team."""

    slug: str
    name: str
    typed: str
    is_external: bool | None = None
    """None if the catalog has the system, so that this isn't asked."""


def build_blanks(subjects: Iterable[str], row: object, posted: Mapping[str, Any]) -> list[Blank]:
    blanks = []
    for subject in subjects:
        name = f"{subject}-{row}"
        blanks.append(Blank(subject, name, posted.get(name, ""), CHOICES.get(subject)))
    return blanks


def build_shared_blanks(subjects: Collection[str], posted: Mapping[str, Any]) -> list[Blank]:
    return build_blanks([subject for subject in CHOICES if subject in subjects], FOR_ALL, posted)


def read_answers(subjects: Iterable[str], row: object, posted: Mapping[str, Any]) -> dict[str, str]:
    """A row's own answer comes before that for all rows."""
    answers = {}
    for blank in build_blanks(subjects, row, posted):
        answer = blank.typed.strip() or posted.get(f"{blank.subject}-{FOR_ALL}", "")
        if answer and (blank.choices is None or answer in blank.choices):
            answers[blank.subject] = answer
    return answers


def read_team(system: str, posted: Mapping[str, Any]) -> str:
    return str(posted.get(f"team-of-{system}", "").strip() or posted.get("team", "").strip())


def read_entry_answers(entries: Iterable[ChangeSetEntry], posted: Mapping[str, Any]) -> dict[int, dict[str, Any]]:
    """Return the answers by the key of their entry. Teams are named as they were typed."""
    answers_by_entry = {}
    for entry in entries:
        answers: dict[str, Any] = dict(read_answers(entry.preview.get("blanks", ()), entry.pk, posted))
        if (consumer := posted.get(f"consumer-{entry.pk}")) in entry.preview.get("sideless", ()):
            answers["consumer"] = consumer
        for system in entry.preview.get("teamless", ()):
            if team := read_team(system, posted):
                answers.setdefault("teams", {})[system] = team
        if answers:
            answers_by_entry[entry.pk] = answers
    return answers_by_entry


def build_context(entries: Iterable[ChangeSetEntry], posted: Mapping[str, Any]) -> dict[str, Any]:
    blanks = {}
    subjects: set[str] = set()
    slugs: set[str] = set()
    for entry in entries:
        blanks[entry.pk] = build_blanks(entry.preview.get("blanks", ()), entry.pk, posted)
        if systems := entry.preview.get("sideless"):
            name = f"consumer-{entry.pk}"
            blanks[entry.pk].append(Blank("consumer", name, posted.get(name, ""), {slug: slug for slug in systems}))
        subjects.update(entry.preview.get("blanks", ()))
        slugs.update(entry.preview.get("teamless", ()))
    names = dict(System.objects.filter(slug__in=slugs).values_list("slug", "name"))
    return {
        "blanks": blanks,
        "has_blanks": bool(slugs) or any(blanks.values()),
        "shared_blanks": build_shared_blanks(subjects, posted),
        "teamless": [
            TeamBlank(slug, names.get(slug, slug), posted.get(f"team-of-{slug}", "")) for slug in sorted(slugs)
        ],
        "typed_team": posted.get("team", ""),
        "teams": Team.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
    }
