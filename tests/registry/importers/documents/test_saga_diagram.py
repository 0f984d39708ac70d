"""The console reads a saga from the template's sequence diagram."""

import pytest

from registry import importers

DIAGRAM = """sequenceDiagram
    autonumber
    participant O as Booking Desk
    participant S1 as Seats
    participant S2 as Hotels
    participant S3 as Cards

    O->>S1: Execute Step 1
    S1-->>O: Step 1 succeeded {result1}
    O->>S2: Execute Step 2 (with result1)
    S2-->>O: Step 2 succeeded {result2}
    O->>S3: Execute Step 3 (with result2)
    S3-->>O: Step 3 FAILED

    Note over O: Compensating transactions (reverse order)
    O->>S2: Compensate Step 2
    S2-->>O: Compensated
    O->>S1: Compensate Step 1
    S1-->>O: Compensated
    O-->>Client: Transaction rolled back"""
NAMED = DIAGRAM.replace("Execute Step 1", "Hold seat").replace("Execute Step 2 (with result1)", "Book room")
TABLE = """| Step | Compensation | Notes |
|---|---|---|
| Hold seat | Free seat | |
| Book room | Cancel room | Has a fee |"""
ROWS = [
    {"name": "Hold seat", "compensation": "Free seat"},
    {"name": "Book room", "compensation": "Cancel room", "notes": "Has a fee"},
]
STEPS = [ROWS[0] | {"service": "Seats"}, ROWS[1] | {"service": "Hotels"}, {"name": "Step 3", "service": "Cards"}]


def read_saga(diagram, table=TABLE, fence=("```mermaid", "```")):
    headings = "## 1. Integration Overview\n## 3. Service Contracts\n## 5. Data Consistency\n### 5.2 Saga Pattern"
    text = f"# Integration Design\n{headings}\n\n{fence[0]}\n{diagram}\n{fence[1]}\n\n{table}\n"
    return importers.read(text, "trip.md").document["saga"]


@pytest.mark.parametrize("fence", [("```mermaid", "```"), ("", "")])
@pytest.mark.parametrize("diagram", [DIAGRAM, NAMED], ids=["numbered", "named"])
def test_the_diagram_and_the_table_give_the_whole_saga(diagram, fence):
    assert read_saga(diagram, fence=fence) == {"orchestrator": "Booking Desk", "steps": STEPS}


def test_asynchronous_arrows_are_calls_too():
    assert read_saga(NAMED.replace(">>", ")"))["steps"] == STEPS


def test_the_templates_own_words_are_no_values():
    saga = read_saga(NAMED.replace("Booking Desk", "Orchestrator").replace("Compensate Step 1", "Free seat"), "")
    assert saga == {"steps": [STEPS[0], {"name": "Book room", "service": "Hotels"}, STEPS[2]]}


@pytest.mark.parametrize(
    "diagram",
    [NAMED.replace("autonumber", "par"), NAMED.replace("O->>S3", "S2->>S3"), NAMED.replace("Book room", "Rent car")],
    ids=["branches", "choreography", "other steps"],
)
def test_a_diagram_that_is_not_certain_adds_nothing(diagram):
    assert read_saga(diagram) == {"steps": ROWS}


def test_one_call_is_not_assigned_to_either_of_a_services_two_steps():
    diagram = NAMED.replace("O->>S2: Compensate Step 2", "").replace("O->>S2", "O->>S1")
    saga = read_saga(diagram.replace("Compensate Step 1", "Free seat"), "")
    assert [step.get("compensation") for step in saga["steps"]] == [None] * 3
