"""The notifications about disruptions."""

from collections.abc import Sequence
from typing import NamedTuple

from django.db.models import Model

from registry.design.phrases import keep_first
from registry.models import Person
from registry.monitoring.disruptions.tracking import TrackedDisruption
from registry.notifications.kinds import NoticeKind
from registry.support.page_paths import build_path

MAX_LINES = 10


class Message(NamedTuple):
    kind: NoticeKind
    title: str
    text: str
    page: str
    about: tuple[Model, ...]


def describe_failure(disruptions: Sequence[TrackedDisruption], reader: Person) -> Message:
    lines = {}
    for disruption in disruptions:
        explanations = [] if reader.is_external else disruption.explanations
        symptom = disruption.symptom
        lines[disruption] = " ".join([symptom.latest_problem or symptom.problem, *explanations])
    message = _build(disruptions[0].kind.failure_kind, disruptions[0].kind.title, lines, reader)
    facts = max((disruption.symptom.outage_facts for disruption in disruptions), key=len)
    if not facts or reader.is_external:
        return message
    return message._replace(text="\n".join([facts[0], message.text, *facts[1:]]))


def describe_recovery(disruptions: Sequence[TrackedDisruption], reader: Person) -> Message | None:
    recovered = [
        disruption for disruption in disruptions if disruption.row.has_recovered and disruption.kind.recovery_kind
    ]
    kind = recovered[0].kind.recovery_kind if recovered else None
    if kind is None:
        return None
    lines = {disruption: "No recovery was seen." for disruption in disruptions if not disruption.row.has_recovered}
    title = "Partly recovered" if lines else "Recovered"
    if any(disruption.symptom.remaining_problem for disruption in recovered):
        title = "Better, but above the signed level"
    for disruption in recovered:
        lines[disruption] = disruption.symptom.remaining_problem or disruption.kind.recovery_text
    return _build(kind, title, lines, reader)


def _build(kind: NoticeKind, title: str, sentences: dict[TrackedDisruption, str], reader: Person) -> Message:
    named = list(sentences)
    first, group_name = named[0].symptom, named[0].announced_name
    of_first_record = [disruption for disruption in named if disruption.symptom.integration == first.integration]
    if reader.is_external:
        # Their notice is hidden when they lose the record that it leads to, so it names no other.
        named = of_first_record
    page = build_path("problems")
    about: tuple[Model, ...] = (first.environment,)
    if named == of_first_record:
        page = first.page
        if first.integration:
            about += (first.integration,)
    lines = [f"{disruption.symptom.name}: {sentences[disruption]}" for disruption in named]
    lines = keep_first(lines, MAX_LINES, "And {} more.", total=len(sentences))
    return Message(kind, f"{title}: {group_name} in {first.environment.name}", "\n".join(lines), page, about)
