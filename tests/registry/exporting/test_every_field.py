"""Markdown, Word and PDF show every field of a record, and Markdown is read back. Reflection finds the fields."""

import re
from collections.abc import Iterator
from contextlib import suppress

import pytest
from pydantic import ValidationError

from registry.design.record import documents, pointers
from registry.design.record.answers import Answer
from registry.design.record.base import Part, holds_parts
from registry.exporting.flow import build_flow
from registry.importers import read
from tests.full_record import FULL, choose_value
from tests.registry.design.rules.filled_template import REST, edit

from .exported_text import extract_text, list_printed_texts, write_text
from .samples import export

pytestmark = pytest.mark.django_db
MISSING_STEP = "See step 2 of docs/development/add-a-field.md."


@pytest.mark.parametrize("name", ["markdown", pytest.param("printed", marks=pytest.mark.long("formats"))])
@pytest.mark.slow
def test_document_shows_a_change_of_each_field(name: str) -> None:
    before = write_text(name, FULL)
    is_shown = {}
    for part_pointer, part in pointers.walk(FULL):
        for pointer, field, old in pointers.iter_fields(part, part_pointer):
            if not holds_parts(old):
                new, expected = choose_value(type(part), field, 987, old)
                after = write_text(name, documents.replace_value(FULL, pointer, new))
                is_shown[pointer] = after.count(expected) > before.count(expected) if expected else after != before
    assert len(is_shown) > 250
    assert [pointer for pointer in is_shown if not is_shown[pointer]] == [], MISSING_STEP


def test_every_field_survives_markdown_export_and_import() -> None:
    imported = read(export("markdown", FULL), "a.md")
    assert imported.left_out == (), "template.py has no lower-case key for this label, or its parser refuses the value"
    assert imported.document == documents.dump(FULL), MISSING_STEP


def add_conditions(value):
    """Return the value with a condition in each text whose type allows one."""
    if isinstance(value, str):
        return f"No {value} or (if set) other"
    if isinstance(value, tuple):
        return tuple(map(add_conditions, value))
    if isinstance(value, Part):
        for field, old in value:
            with suppress(ValidationError):
                value = type(value)(**dict(value) | {field: add_conditions(old)})
    return value


def test_words_of_a_condition_survive_markdown_in_every_text() -> None:
    """In other documents, the importer takes no name that has such a word."""
    record = add_conditions(FULL)
    assert record.topics[0].key == f"No {FULL.topics[0].key} or (if set) other"
    imported = read(export("markdown", record), "a.md")
    assert imported.left_out == ()
    assert imported.document == documents.dump(record)


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_file_contains_every_printed_text(name: str) -> None:
    breaks = re.compile(r"[\s\u200b\xad-]")
    content = breaks.sub("", extract_text(name, export(name, FULL)))
    assert [text for text in list_printed_texts(FULL) if breaks.sub("", text) not in content] == []


@pytest.mark.parametrize("name", ["markdown", "printed"])
def test_document_keeps_examples_and_adds_no_procedure_or_envelope(name: str) -> None:
    long_example = "[\n" + "  0.123456789012345670,\n" * 40 + "  1E3\n]"
    text = write_text(name, edit({"deduplication.notes": None, f"{REST}.operations[#1].request_example": long_example}))
    assert long_example in text
    assert '"amount": 49.90' in text
    assert re.findall("(?i)insert|specversion|every build", text) == []


def test_event_without_envelope_says_what_is_sent() -> None:
    event = {"name": "a", "envelope": "none", "example": '{"specversion": "1.0", "data": {"amount": 49.90}}'}
    record = documents.parse({"events": [event]})
    assert "Only the example's data is sent" in write_text("printed", record)
    assert "only what is under “data”" in write_text("markdown", record)
    assert "CloudEvents" not in write_text("markdown", record)


@pytest.mark.parametrize("first", ["refunds.completed", "refunds.failed"])
@pytest.mark.parametrize("second", ["refunds.completed", "refunds.failed"])
@pytest.mark.parametrize("publisher", ["refund-service", "warehouse"])
def test_diagram_has_events_and_their_systems_on_the_stated_topics(first: str, second: str, publisher: str) -> None:
    topics = {"events[refund.COMPLETED].topic": first, "events[refund.FAILED].topic": second}
    record = edit(topics | {"events[refund.FAILED].published_by": publisher})
    links = [(channel.name, link) for channel in build_flow(record).channels for link in channel.links]
    published = {(topic, link.service.key, name) for topic, link in links if link.publishes for name in link.lines}
    assert published == {(event.topic, event.published_by, event.name) for event in record.events}
    readers = {(topic, link.service.key) for topic, link in links if not link.publishes}
    assert readers >= {(event.topic, system) for event in record.events for system in event.consumed_by}


@pytest.mark.parametrize("name", ["markdown", "topology", "html"])
def test_plain_http_is_not_called_https(name: str) -> None:
    assert "REST/HTTPS" in export(name, edit({}))
    assert "HTTPS" not in export(name, edit({f"{REST}.base_urls": []}))
    assert "HTTPS" not in export(name, edit({f"{REST}.base_urls[production].url": "http://refunds.internal"}))


def list_answered_places() -> Iterator[str]:
    for part_pointer, part in pointers.walk(FULL):
        for pointer, field, _ in pointers.iter_fields(part, part_pointer):
            if field != part.KEY and not pointer.startswith(("notes", "answers", "attachments")):
                yield pointer


@pytest.mark.long("formats")
def test_each_answer_is_printed_once_and_no_answer_beside_a_value() -> None:
    misplaced = []
    for pointer in list_answered_places():
        answers = (Answer(about=pointer, words="Ask Zed"),)
        blank = documents.replace_value(FULL, pointer, None)
        if not documents.is_empty_place(blank, pointer):
            continue  # It was a part of its row's name.
        texts = list_printed_texts(blank.model_copy(update={"answers": answers}))
        if "".join(texts).count("Ask Zed") != 1:
            misplaced.append(pointer)
    assert misplaced == []
    stale = FULL.model_copy(update={"answers": (Answer(about="sla.rto", words="Ask Zed"),)})
    assert "Ask Zed" not in write_text("printed", stale)


def test_an_answer_is_printed_beside_its_label_or_below_its_heading() -> None:
    answers = [{"about": "sla.rto", "kind": "not_known"}, {"about": "monitoring.metrics", "kind": "none"}]
    answers.append({"about": "topics[orders].retention", "kind": "other_party_decides"})
    printed = "|".join(
        filter(None, list_printed_texts(documents.parse({"topics": [{"name": "orders"}], "answers": answers})))
    )
    assert "|Service levels|Acceptable downtime (RTO): not known|" in printed
    assert "|Name|Retention|orders|the other party decides|" in printed
    assert "|Key metrics|None|" in printed
