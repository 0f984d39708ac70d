"""The saga as a sequence diagram: the stated steps and compensations, and no failure that nobody stated."""

from xml.etree import ElementTree

import pytest

from registry.design.record import documents
from registry.exporting.saga import render_saga_svg, write_saga_mermaid

ORDER = documents.parse(
    {
        "saga": {
            "orchestrator": "order-service",
            "steps": [
                {"name": "Reserve", "service": "stock", "action": "POST /r", "compensation": "DELETE /r"},
                {"name": "Count", "service": "stats", "compensation": "none needed"},
                {"name": "Note", "service": "order-service", "compensation": "strike out"},
                {"name": "Pay <now>", "service": "payments", "compensation": "void"},
            ],
        }
    }
)


def test_only_the_steps_and_their_compensations_are_drawn() -> None:
    assert write_saga_mermaid(ORDER).splitlines() == [
        "sequenceDiagram",
        "    autonumber",
        "    participant O as order-service",
        "    participant S1 as stock",
        "    participant S2 as stats",
        "    participant S3 as payments",
        "",
        "    O->>S1: Reserve: POST /r",
        "    O->>S2: Count",
        "    O->>O: Note",
        "    O->>S3: Pay #60;now#62;",
        "    Note over O: Compensating transactions (reverse order)",
        "    O->>S3: Undo: Pay #60;now#62;: void",
        "    O->>O: Undo: Note: strike out",
        "    O->>S1: Undo: Reserve: DELETE /r",
    ]


def test_diagram_is_well_formed_and_has_a_description() -> None:
    root = ElementTree.fromstring(render_saga_svg(ORDER))
    assert root[1].text == (
        "Steps: 1. Reserve by stock; 2. Count by stats; 3. Note by order-service; 4. Pay <now> by payments."
        " Undone in reverse: Pay <now> by void; Note by strike out; Reserve by DELETE /r."
    )


def test_without_a_saga_there_is_no_picture() -> None:
    assert (render_saga_svg(documents.parse({})), write_saga_mermaid(documents.parse({}))) == ("", "")


def draw_both_pictures(compensation: str | None) -> list[str]:
    record = documents.parse({"saga": {"steps": [{"name": "Pay", "service": "bank", "compensation": compensation}]}})
    labels = ElementTree.fromstring(render_saga_svg(record)).iterfind(".//{*}text")
    return [write_saga_mermaid(record), " ".join(label.text or "" for label in labels)]


@pytest.mark.parametrize("text", ["None.", "none (final step)", "N/A", "—", "Not needed", "No refund", "TBD"])
def test_a_text_that_names_no_action_is_not_drawn(text: str) -> None:
    assert draw_both_pictures(text) == draw_both_pictures(None)
    assert "Undo" not in "".join(draw_both_pictures(text))


@pytest.mark.parametrize("action", ["Notify the bank", "no-show.cancel", "Todo.Delete", "/refunds", "退款"])
def test_both_pictures_draw_a_stated_compensation(action: str) -> None:
    for picture in draw_both_pictures(action):
        assert action in picture
