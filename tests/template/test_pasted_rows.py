"""A row whose cells are only separated by spaces gives what was filled in, or stays text and is announced."""

import random
from pathlib import Path

import pytest

from registry.importers.base import ImportOptions
from registry.importers.documents import design_document

FILLED = Path(__file__).with_name("filled.txt").read_text(encoding="utf-8")
WORDS = ("Order", "Payment", "Ledger", "Service", "Core", "Hub", "Billing", "Gateway", "Risk", "Desk", "Stock")


def slugify(name):
    return name.lower().replace(" ", "-")


def fill(seed):
    """Return the text, and for each filled row its list in the record and the items that it stands for."""
    chance = random.Random(seed)

    def name():
        return " ".join(chance.sample(WORDS, chance.randint(1, 3)))

    def team():
        return chance.choice([name(), f"{name()} Team"])

    consumer, provider = f"{name()}s", name()
    producer = chance.choice([provider, f"{name()}er"])
    pager, group, topic, code, environment, step, key = team(), name(), name(), name(), name(), name(), name()
    rows = {}
    for role, caller, system, old in (
        ("consumer", "Consumer (caller)", consumer, "order-service checkout checkout@example.com"),
        ("provider", "Provider (server)", provider, "payment-service payments payments@example.com"),
    ):
        owner = team()
        contact = chance.choice(["a@example.com", "#help", "Jane", "Jane Doe", "Jane Doe jane@example.com"])
        party = {"role": role, "system": slugify(system), "team": slugify(owner), "contact": contact}
        rows[f"{caller} {old}"] = (f"{caller} {system} {owner} {contact}", "parties", [party])
    rows["payments.audit 3 30 days audit-workers payment-service"] = (
        f"{topic} 3 30 days {group} {producer}",
        "topics",
        [{"name": topic, "partitions": 3, "retention": "P30D", "consumer_groups": [group], "producer": producer}],
    )
    rows["payments-api No ordering N/A Independent events"] = (
        f"{topic} Strict order Per {key} Sorted by time",
        "ordering",
        [{"topic": topic, "scope": f"Per {key}", "notes": "Sorted by time"}],
    )
    rows["404 NOT_FOUND Log, do NOT retry — check resource ID"] = (
        f"404 {code} Log, do NOT retry — check resource ID",
        "errors",
        [{"status": "404", "code": code, "action": "check_resource"}],
    )
    rows["Local Dev testing with mocked provider Manual"] = (
        f"{environment} Dev testing with mocked provider Manual",
        "environments",
        [{"name": slugify(environment), "purpose": "Dev testing with mocked provider", "trigger": "Manual"}],
    )
    rows["Create order Cancel order Safe to repeat"] = (
        f"{step} Cancel Safe",
        "steps",
        [{"name": step, "compensation": "Cancel", "notes": "Safe"}],
    )
    route = {"condition": "Circuit breaker open", "escalation": "On-call engineer"}
    rows["Circuit breaker open PagerDuty checkout + Slack #checkout-alerts On-call engineer"] = (
        f"Circuit breaker open PagerDuty {pager} + Slack #alerts On-call engineer",
        "routes",
        [route | {"channel": "pagerduty", "target": pager}, route | {"channel": "slack", "target": "#alerts"}],
    )
    rows["Error rate > 5% PagerDuty On-call engineer"] = (
        f"Error rate > 5% PagerDuty {pager} On-call engineer",
        "routes",
        [route | {"condition": "Error rate > 5%", "channel": "pagerduty", "target": pager}],
    )
    # The saga's diagram would stand in for a step that its table lacks.
    text = FILLED.replace("sequenceDiagram", "No diagram")
    for old, (new, _, _) in rows.items():
        assert old in text
        text = text.replace(old, new)
    return text.replace("order-service", consumer).replace("payment-service", provider), list(rows.values())


def list_items(document):
    return {
        **{name: document.get(name, []) for name in ("parties", "topics", "ordering")},
        "errors": document["contracts"][0]["errors"],
        "environments": document["testing"]["environments"],
        "steps": document.get("saga", {}).get("steps", []),
        "routes": document["monitoring"]["alert_routes"],
    }


def has_values(item, values):
    # A producer that is a party is stored as its slug.
    return all(
        item.get(field) == value or (field == "producer" and item.get(field) == slugify(value))
        for field, value in values.items()
    )


@pytest.mark.parametrize("seed", range(25))
def test_no_value_is_wrong_and_none_is_lost_silently(seed):
    text, rows = fill(seed)
    imported = design_document.read(text, ImportOptions())
    announced_lines = {note.line for note in imported.left_out}
    notes = "\n".join(note["text"] for note in imported.document["notes"]).replace("\\", "")
    items = list_items(imported.document)
    other_rows = text
    for row, _, _ in rows:
        other_rows = other_rows.replace(f"{row}\n", "")
    counts = list_items(design_document.read(other_rows, ImportOptions()).document)
    counts = {name: len(others) for name, others in counts.items()}
    for row, name, expected in rows:
        if all(any(has_values(item, values) for item in items[name]) for values in expected):
            counts[name] += len(expected)
        else:
            assert text.split("\n").index(row) + 1 in announced_lines, row
            assert row in notes
    assert {name: len(listed) for name, listed in items.items()} == counts


def test_names_that_the_document_states_split_its_rows():
    text = Path(__file__).with_name("filled-with-two-word-names.txt").read_text(encoding="utf-8")
    document = design_document.read(text, ImportOptions()).document
    parties = [(party["system"], party["team"]) for party in document["parties"]]
    assert parties == [("order-service", "checkout-team"), ("payment-service", "payments-team")]
    assert document["topics"] == design_document.read(FILLED, ImportOptions()).document["topics"]
    assert document["contracts"][1]["provider"] == "payment-service"
    targets = [route.get("target") for route in document["monitoring"]["alert_routes"]]
    assert targets == ["Checkout Team", "#checkout-alerts", "#checkout-alerts", None]
