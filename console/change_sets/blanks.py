"""Asks for the values that drafts can't be submitted without: once for all of them, or for each.

An entry's preview lists what its draft lacks: `blanks` are the subjects without a value, `teamless` the systems without
a team, and `sideless` the systems of which one has to be chosen as the consumer. A subject with a dot is a field of
the record. It is only asked for all drafts, because each may lack dozens.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from registry.catalog.entries import propose_teams
from registry.design.fields.specs import Spec, find_spec
from registry.design.record import addresses, field_names
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing.essentials import CHOICES
from registry.document.fields.text import format_example, parse_control
from registry.models import ChangeSetEntry, System, Team
from registry.support.errors import Invalid

MAX_SUGGESTIONS = 500
FOR_ALL = "all"
YES_OR_NO = {"yes": "Yes", "no": "No"}


@dataclass(frozen=True, slots=True)
class Blank:
    """A control. Without `choices`, it takes text."""

    subject: str
    name: str
    typed: str
    choices: Mapping[str, str] | None
    spec: Spec | None = None
    """The field, if the subject is one."""

    @property
    def label(self) -> str:
        if self.spec is None:
            return self.subject.capitalize()
        name = field_names.name_field(self.subject)
        return f"{name} ({self.spec.unit})" if self.spec.unit else name

    @property
    def placeholder(self) -> str:
        return f"e.g. {format_example(self.spec)}" if self.spec else ""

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
        spec = find_spec(subject) if "." in subject else None
        choices = CHOICES.get(subject)
        if spec:
            choices = YES_OR_NO if spec.kind == "yesno" else dict(spec.choices) or None
        blanks.append(Blank(subject, name, posted.get(name, ""), choices, spec))
    return blanks


def build_shared_blanks(subjects: Collection[str], posted: Mapping[str, Any]) -> list[Blank]:
    choices = [subject for subject in CHOICES if subject in subjects]
    fields = sorted(subject for subject in subjects if "." in subject)
    return build_blanks(choices + fields, FOR_ALL, posted)


def read_answers(subjects: Iterable[str], row: object, posted: Mapping[str, Any]) -> dict[str, Any]:
    """A row's own answer comes before that for all rows. Those for fields are under `values`. Raises Invalid."""
    answers: dict[str, Any] = {}
    for blank in build_blanks(subjects, row, posted):
        answer = blank.typed.strip() or posted.get(f"{blank.subject}-{FOR_ALL}", "").strip()
        if not answer or (blank.choices is not None and answer not in blank.choices):
            continue
        if blank.spec:
            answers.setdefault("values", {})[blank.subject] = _parse_value(blank.subject, blank.spec, answer)
        else:
            answers[blank.subject] = answer
    return answers


def _parse_value(subject: str, spec: Spec, text: str) -> Any:
    try:
        plain = parse_control(spec, text)
        addresses.parse_at(subject.replace("contracts.", "contracts.0."), plain)
    except InvalidRecord as error:
        problem = error.problems[0]
        raise Invalid([Problem(field_names.name_field(subject), problem.message, problem.fix)]) from None
    return plain


def read_team(system: str, posted: Mapping[str, Any]) -> str:
    return str(posted.get(f"team-of-{system}", "").strip() or posted.get("team", "").strip())


def read_entry_answers(entries: Iterable[ChangeSetEntry], posted: Mapping[str, Any]) -> dict[int, dict[str, Any]]:
    """Return the answers by the key of their entry. Teams are named as they were typed."""
    answers_by_entry = {}
    for entry in entries:
        subjects = [*entry.preview.get("blanks", ()), *entry.preview.get("unstated", ())]
        answers = read_answers(subjects, entry.pk, posted)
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
        own_subjects = [subject for subject in entry.preview.get("blanks", ()) if "." not in subject]
        blanks[entry.pk] = build_blanks(own_subjects, entry.pk, posted)
        if systems := entry.preview.get("sideless"):
            name = f"consumer-{entry.pk}"
            blanks[entry.pk].append(Blank("consumer", name, posted.get(name, ""), {slug: slug for slug in systems}))
        subjects.update(entry.preview.get("blanks", ()))
        slugs.update(entry.preview.get("teamless", ()))
    names = dict(System.objects.filter(slug__in=slugs).values_list("slug", "name"))
    proposed_teams = propose_teams(slugs)
    return {
        "blanks": blanks,
        "has_blanks": bool(slugs or subjects) or any(blanks.values()),
        "shared_blanks": build_shared_blanks(subjects, posted),
        "teamless": [
            TeamBlank(slug, names.get(slug, slug), posted.get(f"team-of-{slug}", proposed_teams.get(slug, "")))
            for slug in sorted(slugs)
        ],
        "has_proposed_teams": bool(proposed_teams),
        "typed_team": posted.get("team", ""),
        "teams": Team.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
    }
