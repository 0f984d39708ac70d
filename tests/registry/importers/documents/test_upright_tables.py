"""A table with its labels in the first column gives what the same table gives when it is turned, or only a note."""

import pytest

from registry.importers import ImportOptions, read

ITEMS = {
    "Topics / Queues": {"Topic": "orders.events", "Partitions": "12", "Retention": "7 days"},
    "Queues": {"Kind": "Queue", "Name": "Orders", "Retention": "7 days"},
    "Message Ordering": {"Topic": "orders", "Guarantee": "Strict", "Scope": "tenant"},
    "Saga": {"Step": "Reserve stock", "Service": "Stock", "Compensation": "Release it"},
    "Test Environments": {"Environment": "Staging", "Purpose": "Rehearsal"},
    "Test Scenarios": {"Scenario": "Provider hangs", "Expected": "The breaker opens"},
    "Key Metrics": {"Metric": "error_rate", "Type": "Gauge", "Alert": "> 5% for 5 min"},
    "Alerting": {"Condition": "Lag grows", "Channel": "Slack #orders", "Escalation": "On-call"},
    "Error Handling": {"Status": "404", "Code": "GONE", "Notes": "Check the ID"},
    "Base URLs": {"Environment": "staging", "URL": "https://orders.example"},
    "Integration Overview": {"Role": "Consumer", "System": "kiosk", "Team": "shops"},
}


def read_rows(heading, rows):
    """Return the fields, and the notes as text."""
    lines = [f"| {' | '.join(row)} |" for row in rows]
    lines.insert(1, "|---" * len(rows[0]) + "|")
    text = f"## 3. Service Contracts\n\n### 3.1 Integration: api\n\n#### {heading}\n\n" + "\n".join(lines)
    document = read(text, "a.md", options=ImportOptions(ticked_lines=range(20))).document
    return document, str(document.pop("notes", ""))


@pytest.mark.parametrize("heading", ITEMS)
@pytest.mark.parametrize("style", [str, "**{}:**".format])
def test_any_order_of_labels_gives_the_item_of_the_turned_table(heading, style):
    rows = list(ITEMS[heading].items())
    expected, _ = read_rows(heading, list(zip(*rows, strict=True)))
    assert expected != {"contracts": [{"name": "api"}]}
    rows = [(style(label), cell) for label, cell in rows]
    for start in range(len(rows)):
        assert read_rows(heading, rows[start:] + rows[:start])[0] == expected


@pytest.mark.parametrize("heading", ITEMS)
def test_a_table_that_may_have_several_items_is_a_note(heading):
    rows = list(ITEMS[heading].items())
    for table in (rows * 2, [(*row, "other") for row in rows]):
        document, notes = read_rows(heading, table)
        assert document == {"contracts": [{"name": "api"}]}
        assert all(cell in notes for _, cell in rows)


@pytest.mark.parametrize(
    ("rows", "names"),
    [
        ([("Topic", "orders.events"), ("Owner", "Checkout"), ("Format", "Avro")], ["orders.events"]),
        ([("topic", "orders"), ("partitions", "3"), ("retention", "1 day"), ("cleanup.policy", "delete")], ["orders"]),
        ([("Name", "Value"), ("Topic", "orders"), ("Partitions", "3")], ["orders"]),
        ([("Name", "Value"), ("Partitions", "3")], []),
        ([("Topic", "TBD"), ("Partitions", "3")], []),
        ([("Topic", "Owner"), ("orders", "Checkout"), ("retention", "Marketing")], ["orders", "retention"]),
        ([("Topic", "cleanup.policy"), ("orders", "compact")], ["orders"]),
        ([("Topic", "Partitions"), ("Orders", "3"), ("Retention", "1")], ["Orders", "Retention"]),
    ],
)
def test_labels_and_names_are_told_apart(rows, names):
    assert [topic["name"] for topic in read_rows("Topics", rows)[0].get("topics", [])] == names
