"""Pasting cells of a spreadsheet into the rows of a list, and the message about cells that don't fit."""

import re
from typing import Any

import pytest
from django.test import Client

from console import fields
from registry.design.record import documents
from registry.models import Integration, Person
from tests.console import browsing

EDIT = "/integrations/orders-to-payments/edit"
PARTIES = f"{EDIT}/parties/"
ROUTES = "monitoring.alert_routes"


def build_monitoring_text() -> Any:
    document = {
        "monitoring": {
            "alert_routes": [
                {"condition": "Breaker open", "channel": "pagerduty", "target": "on-call", "escalation": "At once"},
                {"condition": "Lag", "channel": "slack", "target": "#lag"},
            ]
        }
    }
    return fields.section_to_text("monitoring", documents.parse(document).monitoring)


def paste(text: Any, name: str, pasted: str) -> fields.ActionResult:
    outcome = fields.paste("monitoring", text, name, pasted)
    assert outcome is not None
    return outcome


def list_routes(text: Any) -> list[str]:
    return ["|".join(route.values()) for route in text["alert_routes"]]


def test_paste_starts_at_the_focused_cell_and_adds_rows() -> None:
    text = build_monitoring_text()
    outcome = paste(text, f"{ROUTES}.1.channel", "PagerDuty\ton-call\r\nE-mail\tteam@example.com\r\n")
    assert list_routes(text) == [
        "Breaker open|pagerduty|on-call|At once",
        "Lag|pagerduty|on-call|",
        "|email|team@example.com|",
    ]
    assert (outcome.message, outcome.focus) == ("Pasted 2 rows, 1 of them new.", f"{ROUTES}.1.channel")


def test_header_row_maps_cells_to_columns() -> None:
    text = build_monitoring_text()
    outcome = paste(text, f"{ROUTES}.0.target", "Target\tremarks\tCONDITION\nx\tignored\tnew\n")
    assert list_routes(text)[0] == "new|pagerduty|x|At once"
    assert (
        outcome.message == "Pasted 1 row over existing rows. Not pasted, because the table has no such column: remarks."
    )


def test_invalid_choice_is_reported_and_leaves_the_cell_unchanged() -> None:
    text = build_monitoring_text()
    outcome = paste(text, f"{ROUTES}.0.channel", "pigeon\nslack\ndrum\nflag\nsmoke")
    assert [row.split("|")[1] for row in list_routes(text)] == ["pagerduty", "slack", "", "", ""]
    assert outcome.message == (
        "Pasted 5 rows, 3 of them new. Not pasted, because they are not valid choices: “pigeon” in Channel, "
        "row 1; “drum” in Channel, row 3; “flag” in Channel, row 4 and 1 more."
    )


def paste_table(section: str, document: Any, name: str, table: str) -> tuple[Any, str]:
    """Paste a table whose cells are separated by |. Return the section and the message."""
    text: Any = fields.section_to_text(section, getattr(documents.parse({section: document}), section))
    outcome = fields.paste(section, text, name, table.replace("|", "\t"))
    assert outcome is not None
    return documents.dump(fields.parse_text(section, text).value), outcome.message


METRICS = {"metrics": [{"name": "lag", "severity": "low"}, {"name": "errors", "threshold": "9"}]}


def test_table_from_the_template_maps_to_its_columns() -> None:
    table = "Metric|Type|Alert Condition|Severity\nerrors|Gauge|> 2,5% for 5m|HIGH\n|||\nnew|Counter||\n"
    section, message = paste_table("monitoring", METRICS, "monitoring.metrics.0.name", table)
    assert section["metrics"] == [
        {"name": "lag", "severity": "low"},
        {
            "name": "errors",
            "type": "gauge",
            "condition": "above",
            "threshold": "2.5",
            "unit": "%",
            "lasting": "PT5M",
            "severity": "high",
        },
        {"name": "new", "type": "counter"},
    ]
    assert "Not pasted" not in message


def test_a_heading_without_names_adds_rows_and_unknown_columns_are_named() -> None:
    section, message = paste_table(
        "monitoring", METRICS, "monitoring.metrics.0.name", "Watch|Type|Severity|Owner\nx|Gauge|High|Ann"
    )
    assert section["metrics"] == [*METRICS["metrics"], {"type": "gauge", "severity": "high"}]
    assert "Watch, Owner" in message


def test_template_wording_is_accepted_for_choices() -> None:
    section, _ = paste_table(
        "contracts",
        [{"errors": [{}]}],
        "contracts.0.errors.0.status",
        "HTTP Status|Error Code|Consumer Action\n400|BAD|Log, do NOT retry — fix request\n500, 502, 503||Fail fast",
    )
    assert section[0]["errors"] == [
        {"status": "400", "code": "BAD", "action": "fix_request"},
        *({"status": status, "action": "fail_fast"} for status in ("500", "502", "503")),
    ]
    section, _ = paste_table("ordering", [{"topic": "a"}], "ordering.0.guarantee", "Strict order|Per tenant")
    assert section == [{"topic": "a", "guarantee": "strict", "scope": "Per tenant"}]


@pytest.mark.parametrize(
    "table",
    [
        "Report of May\n\nMetric|Type\nlag|Gauge",
        "\\| Metric \\| Type \\|\n\\|---\\|:---:\\|\n\\| lag \\| Gauge \\|",
        "Metric;Type\nlag;Gauge",
        "Metric|Type\n\uff4c\uff41\uff47|\uff27\uff41\uff55\uff47\uff45".replace("\uff4c\uff41\uff47", "lag"),
    ],
)
def test_header_is_found_below_a_title_and_with_other_separators(table: str) -> None:
    text: Any = fields.section_to_text("monitoring", documents.parse({}).monitoring)
    pasted = re.sub(r"(?<!\\)\|", "\t", table).replace("\\|", "|")
    outcome = fields.paste("monitoring", text, "monitoring.metrics", pasted)
    assert outcome is not None
    assert documents.dump(fields.parse_text("monitoring", text).value) == {
        "metrics": [{"name": "lag", "type": "gauge"}]
    }
    assert ("Report of May" in outcome.message) is table.startswith("Report")


def test_undo_puts_the_whole_list_back() -> None:
    text = build_monitoring_text()
    before = list_routes(text)
    outcome = paste(text, f"{ROUTES}.0.condition", "a\tslack\nb\tslack\nc\tslack")
    assert list_routes(text) != before
    fields.apply_action("monitoring", text, f"restore:{ROUTES}", item=outcome.item)
    assert list_routes(text) == before


@pytest.mark.parametrize(
    ("pasted", "cells"),
    [
        ("a\tb\nc\td", [["a", "b"], ["c", "d"]]),
        ('"two\nlines"\t"a ""word"""\nc\td', [["two\nlines", 'a "word"'], ["c", "d"]]),
        ('"not closed\tb\nc', [['"not closed', "b"], ["c"]]),
        ('5" pipe\tb', [['5" pipe', "b"]]),
        ("a\r\nb\r\n\r\n\r\n", [["a"], ["b"]]),
        ("", []),
        ("\t\t\n\t", []),
        ("\x00\t\ud800", [["\x00", "\ud800"]]),
        (f'"{"x" * 200_000}"', [[f'"{"x" * 200_000}"']]),
    ],
)
def test_tab_separated_text_is_read_as_spreadsheets_write_it(pasted: str, cells: list[list[str]]) -> None:
    from console.fields.clipboard import split_cells

    assert split_cells(pasted) == cells


@pytest.mark.parametrize(
    ("pasted", "message"),
    [
        ("a\tslack\n" * 10_000, "Nothing was pasted: 10,000 rows exceed the limit of 200 per list."),
        ("a\n" * 300_000, "Nothing was pasted: 300,000 rows exceed the limit of 200 per list."),
        ("\n\n\t", "The clipboard is empty."),
    ],
)
def test_oversized_or_empty_paste_changes_nothing(pasted: str, message: str) -> None:
    text = build_monitoring_text()
    before = list_routes(text)
    outcome = paste(text, f"{ROUTES}.0.channel", pasted)
    assert (outcome.message, outcome.focus, outcome.item, list_routes(text)) == (
        message,
        f"{ROUTES}.0.channel",
        None,
        before,
    )


@pytest.mark.parametrize(
    "name", ["", "nothing", ROUTES + ".9.channel", ROUTES + ".0", ROUTES + ".0.nothing", "monitoring.tracing", "\x00"]
)
def test_paste_into_an_unknown_field_is_refused(name: str) -> None:
    assert fields.paste("monitoring", build_monitoring_text(), name, "a\tb") is None


def test_yes_and_no_and_lists_of_words_are_understood() -> None:
    document = {"contracts": [{"name": "a", "operations": [{"name": "o", "headers": [{"name": "X"}]}]}]}
    text: Any = fields.section_to_text("contracts", documents.parse(document).contracts)
    fields.paste("contracts", text, "contracts.0.operations.0.headers.0.required", "TRUE\nn\nperhaps")
    assert [header["required"] for header in text[0]["operations"][0]["headers"]] == ["yes", "no", ""]


def test_rows_are_pasted_and_taken_back_without_javascript(
    client: Client, ann: Person, integration: Integration
) -> None:
    client.force_login(ann)
    typed = browsing.form(client.get(PARTIES), "sheet")
    assert typed["pasted.parties"] == ""
    copied = "Role\tSystem\nConsumer (caller)\tbroker\nprovider\tledger\n"
    page = client.post(PARTIES, typed | {"act": "paste:parties", "pasted.parties": copied})
    after = browsing.form(page, "sheet")
    assert [after[f"parties.{row}.system"] for row in range(4)] == [
        "order-service",
        "payment-service",
        "broker",
        "ledger",
    ]
    assert [after["parties.2.role"], after["parties.3.role"]] == ["consumer", "provider"]
    assert "Pasted 2 rows." in browsing.text(page)
    undone = browsing.form(client.post(PARTIES, after | {"act": "restore:parties"}), "sheet")
    assert {name: undone[name] for name in typed if name.endswith(".system")} == {
        name: typed[name] for name in typed if name.endswith(".system")
    }
