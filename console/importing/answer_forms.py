"""Reads the answers in the form of an import's preview."""

from collections.abc import Mapping
from typing import Any, get_args

from django.http import QueryDict

from console.forms.numbers import parse_number
from registry.design.merge import Side
from registry.design.record import labels
from registry.design.record.base import format_duration
from registry.design.record.overview import IntegrationType
from registry.importers.reading.encodings import ENCODINGS
from registry.importing.answers import Answers
from registry.importing.matching import find_system_slug
from registry.support import names

TEXT_FIELDS = (
    "name",
    "slug",
    "project",
    "purpose",
    "criticality",
    "impact",
    "rto",
    "rpo",
    "consumer",
    "provider",
    "through",
    "address",
    "protocol_name",
    "topic",
)
SELECT_FIELDS = ("type", "described", "contract", "format", "main", "envelope", "kind", "written_by")
CHOICES = {
    "type": tuple((kind, labels.format_choice(kind)) for kind in get_args(IntegrationType)),
    "criticality": (
        ("critical", "Critical: the business stops"),
        ("high", "High: many people can't work"),
        ("medium", "Medium: noticed within a day"),
        ("low", "Low: it can wait"),
    ),
    "envelope": (("none", "None: messages contain only the data"), ("cloudevents", "CloudEvents")),
    "rto": tuple((time, format_duration(time)) for time in ("PT5M", "PT15M", "PT1H", "PT4H", "P1D", "P3D")),
    "rpo": (("PT0S", "Nothing"), *((time, format_duration(time)) for time in ("PT1M", "PT15M", "PT1H", "P1D"))),
}
"""Questions with a single choice: the value in the record, and its label."""
MAX_ANSWER_LENGTH = 20_000
MAX_TICKS = 2_000
"""More than fit into a record, so that too many are refused, and not cut off."""


def read_encoding(fields: Mapping[str, Any]) -> str:
    encoding = fields.get("encoding")
    return encoding if encoding in ENCODINGS else ""


def changes_encoding(fields: Mapping[str, Any]) -> bool:
    """Whether another encoding was chosen than the one in which the page was drawn."""
    return bool(fields.get("encoding") != fields.get("shown-encoding"))


def read_answers(post: QueryDict) -> Answers:
    values: dict[str, Any] = {
        name: post.get(name, "").replace("\x00", "").strip()[:MAX_ANSWER_LENGTH]
        for name in (*TEXT_FIELDS, *SELECT_FIELDS)
    }
    if "purpose" not in post:
        del values["purpose"]
    # `spellings` keeps each system's name as it was typed, by its slug.
    values |= {"contract": names.derive_slug(values["contract"]), "spellings": {}}
    for side in ("consumer", "provider", "through"):
        typed = values[side]
        values[side] = typed and names.derive_slug(find_system_slug(typed))
        if typed != values[side]:
            values["spellings"][values[side]] = typed
    values["encoding"] = read_encoding(post)
    for name, choices in CHOICES.items():
        values[name] = values[name] if values[name] in dict(choices) else ""
    selectors = post.getlist("only")[:MAX_TICKS]
    values["only"] = tuple(selector[:300].replace("\x00", "") for selector in selectors)
    values["accepted"] = set(post.getlist("accept"))
    values["ticked_lines"] = set(map(parse_number, " ".join(post.getlist("setting")).split()))
    values["environments"] = {name.removeprefix("url:"): post[name] for name in post if name.startswith("url:")}
    values["removed"] = set(post.getlist("remove"))
    teams = {name.removeprefix("team:"): str(post[name]) for name in post if name.startswith("team:")}
    values["teams"] = {system: team.replace("\x00", "").strip() for system, team in teams.items()}
    values["external"] = {name.removeprefix("external:") for name in post if name.startswith("external:")}
    values["from_first_form"] = tuple(post.get("from_first_form", "").split())
    side_for_all = post.get("all")
    # The side that wins each conflict: "mine" is the draft, and "theirs" the file.
    take: dict[str, Side] = {
        name.removeprefix("take:"): "theirs" if (side_for_all or value) == "theirs" else "mine"
        for name, value in post.items()
        if name.startswith("take:")
    }
    return Answers(**values, is_split="split" in post, takes_all="whole" in post, take=take)
