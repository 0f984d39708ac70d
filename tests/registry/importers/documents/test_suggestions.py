"""A free document offers operations without filling them, and the template fills what it states in passing."""

from typing import Any

import pytest

from registry.design.record import documents
from registry.design.rules import check
from registry.importers import ImportOptions, read
from tests.registry.importers.corpus import read_sample


def list_suggestions(text: str) -> list[str]:
    imported = read(f"# Yard\n\n## Facts\n\n{text}\n\n## More\n\n## End\n", "a.md")
    assert set(imported.document) == {"notes"}
    return [suggestion.text for suggestion in imported.suggestions]


@pytest.mark.parametrize(
    "text",
    [
        "Protocol: REST",
        "Retries: 2",
        "Provider: Yard",
        "Never call DELETE /slots.",
        "### ~~GET /slots~~",
        "<!--\nGET /slots\n-->",
    ],
)
def test_nothing_but_an_operation_in_use_is_suggested(text: str) -> None:
    assert list_suggestions(text) == []


@pytest.mark.parametrize(
    "text",
    [
        "### `GET /slots/{id}`",
        "### 2.1 Read one (**get** `/slots/:id`)",
        "1. GET /slots/{id}?full=true answers 200.",
        "**Endpoint:** `GET /slots/{id}`",
        "```http\nGET /slots/{id} HTTP/1.1\n```",
        "| Path | Purpose | Verb |\n|---|---|---|\n| `/slots/{id}` | Read | Get |",
        "| Call | Purpose |\n|---|---|\n| [GET /slots/{id}](#read) | Read |\n\n### GET /slots/{id}",
    ],
)
def test_an_operation_is_suggested_once(text: str) -> None:
    assert list_suggestions(text) == ["GET /slots/{id}"]


def test_only_the_selected_headings_make_suggestions() -> None:
    text = "# Yard\n\n## Gates\n\nGET /gates\n\n## Docks\n\nGET /docks\n"
    [suggestion] = read(text, "a.md", options=ImportOptions(only=("Docks",))).suggestions
    assert (suggestion.line, suggestion.text, suggestion.headings) == (9, "GET /docks", "Docks")


def test_what_filled_a_field_is_not_suggested() -> None:
    assert read(read_sample("filled.md"), "a.md").suggestions == ()


SAVED_BY_WORD = r"""
## 1. Integration Overview & Context

| Party | System | Team | Contact |
| --- | --- | --- | --- |
| Consumer (caller) | shop | web | [web@example.com](mailto:web@example.com) |

## 2. Topology

```
flowchart LR
  Q[slots] --> DLQ[slots.dead]
```

### 3.1 Integration: Slots

#### Authentication

| Method | Details |
| --- | --- |
| Key rotation | Every 90 days – by hand |
| Token endpoint | [https://auth.example.com](https://auth.example.com/) |

#### Request Contract

**Endpoint:** `POST` <https://yard.example.com/slots>

**Headers:**

X-Request-ID: \<uuid>

**Successful Response** `201`**:**

{

"dock": {

"gates": \[1]

}

}

#### Event: slot.BOOKED

```
{"specversion": "1.0", "type": "com.example.slot.booked", "source": "/yard"}
```

### 4.2 Topics / Queues

| Topic/Queue | Partitions |
| --- | --- |
| slots | 6 |

### 4.3 Ordering Guarantees

| Integration | Notes |
| --- | --- |
| slots | Kafka partition by tenantId |

### 4.4 Idempotency Strategy

Deduplication window: 14 days (keep processed_events for this duration)
"""


def test_the_template_fills_what_it_states_within_other_values() -> None:
    imported = read(SAVED_BY_WORD, "a.md")
    document: Any = imported.document
    [contract] = document["contracts"]
    assert imported.left_out == ()
    assert document["parties"][0]["contact"] == "web@example.com"
    assert contract["base_urls"] == [{"url": "https://yard.example.com"}]
    assert contract["authentication"] == {
        "token_endpoint": "https://auth.example.com",
        "rotation_period": "P90D",
        "rotation_process": "by hand",
    }
    assert contract["operations"] == [
        {
            "name": "post-slots",
            "method": "POST",
            "path": "/slots",
            "headers": [{"name": "X-Request-ID", "value": "<uuid>"}],
            "responses": [{"status": 201, "body_example": '{\n"dock": {\n"gates": [1]\n}\n}'}],
        }
    ]
    assert (document["events"][0]["type"], document["events"][0]["source"]) == ("com.example.slot.booked", "/yard")
    assert document["topics"] == [
        {"name": "slots", "kind": "topic", "partitions": 6, "key": "tenantId", "dead_letter": "slots.dead"}
    ]
    assert document["deduplication"] == {"strategy": "processed_events", "store": "processed_events", "window": "P14D"}
    assert [note.text for note in imported.understood if note.kind == "guessed"] == [
        "slots is a topic, because it has partitions.",
    ]


def test_the_templates_grpc_contract_gets_its_sides_and_a_valid_source() -> None:
    parties = "| Party | System |\n|---|---|\n| Consumer | shop |\n| Provider | yard |"
    proto = "service Yard {\n  rpc Read (Slot) returns (Slot);\n}\nmessage Slot { google.protobuf.Timestamp at = 1; }"
    text = f"## 1. Overview\n\n{parties}\n\n### 3.2 Integration: Yard\n\nProtocol: gRPC\n\n```\n{proto}\n```"
    record = documents.parse(read(text, "a.md").document)
    [contract] = record.contracts
    assert (contract.consumer, contract.provider) == ("shop", "yard")
    assert proto in str(contract.definition.proto)
    assert [error for error in check(record, None) if error.severity == "error" and "proto" in error.path] == []


def test_a_second_host_is_not_called_under_the_first_ones_address() -> None:
    calls = (f"#### Request Contract\n\nEndpoint: GET https://{host}.example.com/slots\n" for host in ("a", "b"))
    imported = read("\n".join(["### 3.1 Integration: Slots", *calls]), "a.md")
    record = documents.parse(imported.document)
    assert [operation.path for operation in record.contracts[0].operations] == ["/slots", "https://b.example.com/slots"]
    assert [note.text for note in imported.left_out] == [
        "https://b.example.com/slots is not below its contract's base URL. Correct its path."
    ]


@pytest.mark.parametrize("heading", ["****Yard slots****", "**Yard** **slots**", "[Yard](y.html) `slots`"])
def test_a_title_has_no_markdown(heading: str) -> None:
    assert read(f"# {heading}\n\nText.", "a.md").title == "Yard slots"


def test_an_indented_block_at_the_start_of_a_note_stays_code() -> None:
    imported = read("# Yard\n\n## Layout\n\n    # gates\n      A --> B\n\nText.", "a.md")
    assert imported.document["notes"] == [{"title": "Layout", "text": "````\n# gates\n  A --> B\n````\n\nText."}]
