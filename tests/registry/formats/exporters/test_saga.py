"""The saga as a sequence diagram: the steps, and their compensations in reverse order."""

from xml.etree import ElementTree

from registry.design.record import documents
from registry.formats.exporters.saga import render_saga_svg, write_saga_mermaid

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


def test_steps_with_compensations_are_undone_in_reverse() -> None:
    assert write_saga_mermaid(ORDER).splitlines() == [
        "sequenceDiagram",
        "    autonumber",
        "    participant O as order-service",
        "    participant S1 as stock",
        "    participant S2 as stats",
        "    participant S3 as payments",
        "",
        "    O->>S1: Reserve: POST /r",
        "    S1-->>O: done",
        "    O->>S2: Count",
        "    S2-->>O: done",
        "    O->>O: Note",
        "    O->>S3: Pay #60;now#62;",
        "    S3-->>O: fails",
        "    Note over O: Compensating transactions (reverse order)",
        "    O->>O: Undo: Note: strike out",
        "    O->>S1: Undo: Reserve: DELETE /r",
        "    S1-->>O: undone",
    ]


def test_diagram_is_well_formed_and_has_a_description() -> None:
    root = ElementTree.fromstring(render_saga_svg(ORDER))
    assert root[1].text == (
        "Steps: 1. Reserve by stock; 2. Count by stats; 3. Note by order-service; 4. Pay <now> by payments. "
        "Undone in reverse: Note by strike out; Reserve by DELETE /r."
    )


def test_without_a_saga_there_is_no_picture() -> None:
    assert (render_saga_svg(documents.parse({})), write_saga_mermaid(documents.parse({}))) == ("", "")
