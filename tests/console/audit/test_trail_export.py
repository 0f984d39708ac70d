"""Export of the audit log."""

import csv
import io
import json
from datetime import UTC, datetime
from typing import Any

import pytest
from django.test import Client

from registry.audit import events
from registry.models import Event, Integration, Person


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


def read_stream(response: Any) -> str:
    return b"".join(response.streaming_content).decode()


def test_export_applies_the_search_filters(by_ann: Client, approved: Integration) -> None:
    rows = list(csv.DictReader(io.StringIO(read_stream(by_ann.get("/trail/export.csv?chain=orders-to-payments")))))
    events = list(Event.objects.filter(chain="orders-to-payments").order_by("-id"))
    assert [row["hash"] for row in rows] == [event.hash for event in events]
    assert rows[0]["actor"] == "zoe"
    assert len(json.loads(read_stream(by_ann.get("/trail/export.json?kind=review")))) == 4
    assert json.loads(read_stream(by_ann.get("/trail/export.json?chain=nothing"))) == []


def test_a_cell_never_becomes_a_formula(by_ann: Client, ann: Person, integration: Integration) -> None:
    events.record("test.done", by=ann, integration=integration, subject="=HYPERLINK(1)")
    [row] = csv.DictReader(io.StringIO(read_stream(by_ann.get("/trail/export.csv?kind=test.done"))))
    assert row["subject"] == "'=HYPERLINK(1)"


def test_another_format_is_not_found(by_ann: Client) -> None:
    assert by_ann.get("/trail/export.xml").status_code == 404


def test_spreadsheet_export_has_a_bom_and_readable_times(by_ann: Client, approved: Integration) -> None:
    response = by_ann.get("/trail/export.csv?chain=Orders to payments&spreadsheet=1")
    assert response.getvalue().startswith(b"\xef\xbb\xbfat,")
    [row] = csv.DictReader(io.StringIO(read_stream(by_ann.get("/trail/export.csv?kind=revision.approved"))))
    assert datetime.strptime(row["at_utc"], "%Y-%m-%d %H:%M:%S").replace(tzinfo=UTC) == datetime.fromisoformat(
        row["at"]
    ).replace(microsecond=0)
