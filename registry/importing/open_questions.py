"""Lists what an import has left blank for want of an answer, with the parameter that gives the answer."""

from collections.abc import Iterable, Iterator

from registry.importers import Note
from registry.importers.base_urls import PlacedUrl
from registry.importing.plans import ImportPlan


def iter_open_questions(plan: ImportPlan) -> Iterator[Note]:
    answers = plan.answers
    for role in plan.asked_roles:
        if not getattr(answers, role):
            yield _build_note("parties", f"The file doesn't name the {role}. Answer with {role}=SYSTEM.")
    yield from iter_open_values(plan.urls, [] if answers.envelope else plan.open_envelopes)
    if plan.asks_for_topic and not answers.topic:
        yield _build_note("topics", "The file names no topic for its events. Answer with topic=NAME.")
    for block in plan.parsed.setting_blocks:
        words = "".join(f" “{row.quotation[:300]}”" for row in block.rows if not row.values)
        for setting in block.settings if block.needs_ticks else ():
            if setting.line not in answers.ticked_lines:
                text = f"“{setting.quotation}” stays text, because nearby words may limit it.{words}"
                yield Note(setting.line, block.title, "", f"{text} Answer with setting={setting.line}.", "left")
    for suggestion in plan.parsed.suggestions:
        if suggestion.key not in answers.accepted:
            text = f"This line may state {suggestion.text}. Answer with accept={suggestion.key}."
            yield Note(suggestion.line, suggestion.headings, "", text, "left")


def iter_open_values(urls: Iterable[PlacedUrl], events_without_envelope: Iterable[str]) -> Iterator[Note]:
    """The questions that every API description may have, also when it updates a record."""
    for placed in urls:
        if not placed.environment:
            text = f"The file states none of your environments for {placed.url}."
            yield _build_note("contracts", f"{text} Answer with environment=NAME={placed.key}")
    for name in events_without_envelope:
        text = f"The file states no envelope for {name}. Answer with envelope=none or envelope=cloudevents."
        yield _build_note(f"events[{name}].envelope", text)


def _build_note(pointer: str, text: str) -> Note:
    return Note(None, "", pointer, text, "left")
