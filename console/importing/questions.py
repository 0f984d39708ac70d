"""Decides what the preview of an import asks, and what it only keeps from *New integration*."""

from collections.abc import Collection
from dataclasses import dataclass

from registry.access import permissions
from registry.importing import matching
from registry.importing.answers import Answers
from registry.importing.plans import ImportPlan
from registry.models import Person, System

OPTIONAL = ("slug", "project")
UNSEEN = ("kind", "written_by", "protocol_name", "contract")
"""The answers of *New integration* that are changed there, and not in the preview."""


@dataclass(frozen=True, slots=True)
class Questions:
    """The names of the preview's fields."""

    unanswered: list[str]
    optional: list[str]
    answered: list[str]
    hidden: dict[str, str]


@dataclass(frozen=True, slots=True)
class TeamQuestion:
    """Who owns a system that the import adds to the catalog?"""

    system: System
    text: str
    """The content of the field."""
    team_name: str
    """The team that the system will get."""
    is_new_team: bool
    lacks_named_team: bool
    """Whether the file names a team that the catalog lacks, and that this person can't add."""


def arrange(answers: Answers, preview: ImportPlan | None, *, is_new: bool) -> Questions:
    """Sort the preview's fields by whether they are still to be answered.

    Without a `preview`, the file can't be read, and each answer is kept.
    """
    open_names: list[str] = list(preview.asked_roles if preview else matching.ROLES)
    if preview and (preview.parsed.format in matching.TWO_SIDED_FORMATS or answers.described == "consumer"):
        open_names.append("described")
    if not is_new:
        return Questions(open_names, [], [], {})
    stated = preview.parsed.document.get("overview", {}) if preview else {}
    open_names += ["name", "slug", *(name for name in ("criticality", "project") if name not in stated)]
    if not preview or preview.asks_for_purpose:
        open_names.append("purpose")
    answered_names = list(answers.from_first_form)
    if "name" in answered_names:
        # Whoever has filled in the form has left these empty on purpose.
        answered_names += [name for name in ("slug", "project") if name in open_names]
    hidden = {name: getattr(answers, name) for name in UNSEEN} | {"from_first_form": " ".join(answers.from_first_form)}
    if answers.through:
        hidden["through"] = answers.spellings.get(answers.through, answers.through)
    if not preview:
        hidden |= {f"team:{slug}": team for slug, team in answers.teams.items()}
        hidden |= {f"external:{slug}": "on" for slug in answers.external}
    unanswered_names = [name for name in open_names if name not in (*answered_names, *OPTIONAL)]
    optional_names = [name for name in OPTIONAL if name in open_names and name not in answered_names]
    kept_answers = {name: text for name, text in hidden.items() if text}
    return Questions(unanswered_names, optional_names, answered_names, kept_answers)


def list_team_questions(preview: ImportPlan, new_systems: Collection[System], *, by: Person) -> list[TeamQuestion]:
    new_teams = preview.name_new_teams(new_systems)
    may_add_teams = bool(new_teams) and permissions.may_manage_catalog(by)
    team_questions = []
    for system in new_systems:
        typed, new_team = preview.answers.teams.get(system.slug), new_teams.get(system.slug, "")
        proposed = new_team if may_add_teams else ""
        team_name = system.team.name if system.team else typed
        team_questions.append(
            TeamQuestion(
                system,
                text=proposed if typed is None else typed,
                team_name=team_name or "",
                is_new_team=bool(new_team),
                lacks_named_team=bool(new_team) and not may_add_teams,
            )
        )
    return team_questions
