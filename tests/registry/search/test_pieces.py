"""The searchable parts of a design record."""

import pytest

from registry.demo import files
from registry.design.record import DesignRecord, documents
from registry.design.record.base import Part
from registry.design.record.pointers import resolve, walk
from registry.search import pieces, words
from tests import sample_data

SCHEMA = """
{"type": "object", "title": "A payment", "required": ["amount"], "properties": {
  "amount": {"type": "integer", "description": "In cents."},
  "method": {"enum": ["ideal", "card"]},
  "lines": {"type": "array", "items": {"type": "object", "properties": {"sku": {"type": "string"}}}}}}
"""


def extract_pieces(**sections: object) -> dict[str, pieces.Piece]:
    record = documents.parse(sample_data.build_document(**sections))
    return {piece.pointer: piece for piece in pieces.iter_pieces("Orders to payments", "orders-to-payments", record)}


def test_each_piece_has_its_kind_title_and_anchor() -> None:
    by_pointer = extract_pieces(
        events=[{"name": "order.PLACED", "type": "com.example.order.placed.v1"}],
        topics=[{"name": "orders.events"}],
        saga={"steps": [{"name": "Reserve", "compensation": "Release it"}]},
        testing={"scenarios": [{"title": "Provider returns 500"}]},
        monitoring={
            "metrics": [{"name": "orders_error_rate"}],
            "alert_routes": [{"condition": "Breaker open", "channel": "slack"}],
        },
    )
    policy_parts = {
        "retry": "Retry",
        "timeouts": "Timeouts",
        "circuit_breaker": "Circuit breaker",
        "rate_limit": "Rate limits",
    }
    for name, title in policy_parts.items():
        piece = by_pointer.pop(f"contracts[payments-api].policy.{name}")
        assert (piece.kind, piece.title, piece.anchor.rpartition(".")[0]) == ("section", title, piece.pointer)
    assert {pointer: (piece.kind, piece.title, piece.anchor) for pointer, piece in by_pointer.items()} == {
        "": ("integration", "Orders to payments", ""),
        "contracts[payments-api]": ("contract", "payments-api", "contract-1"),
        "contracts[payments-api].operations[create-payment]": (
            "operation",
            "POST /payments",
            "contract-1-operation-1",
        ),
        "contracts[payments-api].errors[400]": ("error", "400 VALIDATION_ERROR", "contract-1-error-1"),
        "contracts[payments-api].errors[401]": ("error", "401 UNAUTHORIZED", "contract-1-error-2"),
        "contracts[payments-api].errors[429]": ("error", "429 RATE_LIMITED", "contract-1-error-3"),
        "contracts[payments-api].errors[500]": ("error", "500 INTERNAL_ERROR", "contract-1-error-4"),
        "contracts[payments-api].errors[502/503]": ("error", "502/503 UNAVAILABLE", "contract-1-error-5"),
        "events[order.PLACED]": ("event", "order.PLACED", "event-1"),
        "topics[orders.events]": ("topic", "orders.events", "topic-1"),
        "saga": ("section", "Saga", "saga"),
        "testing.scenarios[Provider returns 500]": ("scenario", "Provider returns 500", "scenario-1"),
        "monitoring.metrics[orders_error_rate]": ("alert", "orders_error_rate", "metric-1"),
        "monitoring.alert_routes[Breaker open by slack]": ("alert", "Breaker open", "alert-route-1"),
    }
    assert [(line.label, line.anchor, line.text) for line in by_pointer["saga"].lines] == [
        ("Name", "saga-step-1", "Reserve"),
        ("Compensation", "saga-step-1", "Release it"),
    ]
    assert [(line.label, line.anchor, line.text) for line in by_pointer[""].lines] == [
        ("Project", "overview", "Checkout renewal"),
        ("Type", "overview", "Synchronous"),
        ("Criticality", "overview", "Low"),
        ("Purpose", "overview", "Take the customer's money once when an order is placed."),
        ("Role", "party-1", "Consumer"),
        ("System", "party-1", "order-service"),
        ("Team", "party-1", "checkout"),
        ("Contact", "party-1", "checkout@example.com"),
        ("Role", "party-2", "Provider"),
        ("System", "party-2", "payment-service"),
        ("Contact", "party-2", "payments@example.com"),
        ("Address", "", "orders-to-payments"),
    ]


def test_schema_is_indexed_by_names_not_keywords() -> None:
    assert (
        pieces.extract_json_words(SCHEMA, is_schema=True)
        == "A payment · amount · In cents. · method · ideal · card · lines · sku"
    )
    assert pieces.extract_json_words('{"orderId": "ord_1", "lines": [{"sku": 7}]}', is_schema=False) == (
        "orderId · ord_1 · lines · sku"
    )


@pytest.mark.parametrize("text", ["", "{", "[" * 5_000, '{"a": 1e999}', "\ud800", "null", "[]", '"x"', "{}" * 3])
def test_invalid_schema_does_not_break_indexing(text: str) -> None:
    assert isinstance(pieces.extract_json_words(text, is_schema=True), str)


def test_every_text_of_a_real_record_is_found() -> None:
    for story in files.load_stories():
        record = documents.parse(story.steps[-1].document)
        lexemes = set(" ".join(row.vector for row in pieces.build_rows(story.name, story.slug, record)).split())
        indexed_words = {lexeme.strip("'").partition("'")[0] for lexeme in lexemes}
        for pointer, part in walk(record):
            for name in list_text_fields(part) if "policy" not in pointer else ():
                for word in words.tokenize(getattr(part, name)):
                    assert word in indexed_words, (story.slug, pointer, name, word)


def list_text_fields(part: Part) -> list[str]:
    """Return the names of plain text fields."""
    return [
        name
        for name, info in type(part).model_fields.items()
        if isinstance(getattr(part, name), str) and "language" not in str(info.json_schema_extra)
    ]


def test_every_piece_pointer_resolves() -> None:
    for story in files.load_stories():
        record = documents.parse(story.steps[-1].document)
        for piece in pieces.iter_pieces(story.name, story.slug, record):
            if piece.pointer:
                assert resolve(record, piece.pointer) is not None


@pytest.mark.slow
def test_huge_record_gives_a_bounded_number_of_pieces() -> None:
    errors = [{"status": str(status)} for status in range(400, 600)]
    contracts = [{"name": f"c-{n}", "errors": errors} for n in range(50)]
    assert len(pieces.build_rows("x", "x", documents.parse({"contracts": contracts}))) == pieces.MAX_PIECES


def test_the_same_record_gives_the_same_rows() -> None:
    record = documents.parse(sample_data.build_document())
    assert pieces.build_rows("x", "x", record) == pieces.build_rows("x", "x", record)
    assert (
        pieces.build_rows("x", "x", DesignRecord())[0].digest != pieces.build_rows("y", "x", DesignRecord())[0].digest
    )
