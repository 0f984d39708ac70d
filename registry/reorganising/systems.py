"""Saves a system. If another team is stated for it, the system moves there with its rights."""

from dataclasses import replace
from typing import Any

from django.db import transaction

from registry.catalog import entries
from registry.models import Person, Reorganisation, System, Team
from registry.support.errors import Conflict, Invalid

from . import kinds, previews, requests, rights


@transaction.atomic
def save_system(*, slug: str, team: Team | None, by: Person, **fields: Any) -> tuple[System, str]:
    """Return the system, and a text that lists the rights that have moved."""
    move = lock_move(slug, team)
    moved_rights = _carry_out(move, by=by) if move else ""
    return entries.save_system(slug=slug, team=team, **fields, by=by), moved_rights


def lock_move(slug: str, team: Team | None) -> kinds.Move | None:
    """Lock what moves if the system gets this team. Do that before locking the system."""
    system = System.objects.filter(slug=slug).first()
    if system is None or team is None or system.team_id == team.pk:
        return None
    move = kinds.Move(system, team)
    rights.lock(move)
    return move


def _carry_out(move: kinds.Move, *, by: Person) -> str:
    preview = previews.build(move, by=by)
    try:
        row = requests.start(
            Reorganisation.Kind.MOVE, move.system.slug, move.team.slug, by=by, seen=preview.fingerprint
        )
    except Invalid as error:
        raise Invalid(replace(problem, path="team") for problem in error.problems) from None
    if row.state == Reorganisation.State.WAITING:
        raise Conflict(
            f"In {move.team}, you could read the dead letters of {move.system}. So a second person has to agree.",
            "Choose Move on the system's page.",
        )
    sentences = []
    for transfer in preview.transfers:
        if transfer.integrations:
            verb = "gains" if transfer.is_gain else "loses"
            sentences.append(f"{transfer.who} {verb} the rights in {', '.join(transfer.integrations)}.")
    return " ".join(sentences)
