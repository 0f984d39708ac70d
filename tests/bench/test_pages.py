"""The benchmark of pages still works: its data is valid, and all its pages open."""

import pytest
from django.db import connection, connections

from bench import machine
from bench.pages import bare, load, measure, records, report, tables, visits
from registry.audit import integrity
from registry.design.record import documents
from registry.models import Event, Integration, Release, SearchEntry


@pytest.fixture
def few(db: None) -> None:
    """Some of two hundred integrations: those whose pages are opened, and enough others to fill a page of the list."""
    load.write(load.make_catalog(200), sorted({*range(1, 60), visits.FULL, visits.IN_REVIEW, visits.WITH_DRAFT}))
    load.add_large()


def test_generated_records_are_valid_and_deterministic() -> None:
    for number in range(1, 100):
        design = records.make_design(number, systems=20, teams=10)
        assert design == records.make_design(number, systems=20, teams=10)
        documents.parse(design.document)
        documents.parse(records.amend(design.document))
        assert design.is_full == (number % records.ONE_IN == 0)


def test_generated_rows_match_rows_written_by_services(few: None) -> None:
    full_integration = Integration.objects.select_related("current", "in_force").get(pk=visits.FULL)
    assert full_integration.current is not None
    assert full_integration.in_force == full_integration.current
    assert full_integration.current.content_hash == documents.hash_content(full_integration.current.record)
    assert SearchEntry.objects.filter(integration=full_integration).count() > 20
    assert Release.objects.filter(integration=full_integration).count() == 2
    assert Event.objects.filter(chain=full_integration.slug).count() == 2
    assert integrity.verify(chain=full_integration.slug).is_intact


def test_indexes_are_restored_after_loading(as_owner: None) -> None:
    def list_index_names() -> set[str]:
        with connection.cursor() as cursor:
            cursor.execute(tables.INDEXES)
            return {name for name, _ in cursor.fetchall()}

    before = list_index_names()
    with tables.defer_indexes():
        assert list_index_names() == set()
    assert list_index_names() == before
    assert "search_entry_by_words" in before


def test_every_page_that_is_measured_opens(few: None) -> None:
    costs = measure.measure(visits.list_visits(), {60: connections["default"]}, rounds=2, report=lambda line: None)
    assert {name: len(by_size[60].times_ms) for name, by_size in costs.items()} == dict.fromkeys(costs, 1)
    assert costs.pop(bare.NAME)[60].queries == {1}
    assert min(min(by_size[60].queries) for by_size in costs.values()) > 1


def build_costs(*measured: tuple[int, float, int]) -> measure.Costs:
    return {"list": {size: measure.Cost([time], {queries}) for size, time, queries in measured}}


def test_report_flags_pages_whose_query_count_grows() -> None:
    [same] = report.build_lines(build_costs((1_000, 10.0, 8), (10_000, 11.0, 8), (100_000, 30.0, 8)))
    assert (same.has_more_queries, same.growth) == (False, 3)
    [more] = report.build_lines(build_costs((1_000, 10.0, 8), (10_000, 11.0, 9)))
    assert (more.has_more_queries, more.growth) == (True, 1)


def test_the_table_has_a_column_for_each_size_and_each_step() -> None:
    report_lines = report.build_lines(build_costs((1_000, 10.0, 8), (10_000, 11.0, 8), (100_000, 30.0, 9)))
    head, _, line = report.format_table(report_lines)
    assert [cell.strip() for cell in head.split("|")[1:-1]] == [
        "page", "queries", "1,000", "10,000", "100,000", "×10", "×10", "× bare"
    ]  # fmt: skip
    cells = [cell.strip() for cell in line.split("|")[1:-1]]
    assert cells == [
        "list",
        "8 → 9",
        "10.0",
        "11.0",
        "30.0",
        "1.10",
        "2.73",
        "1.0",
    ]


def test_machine_description_names_cores() -> None:
    assert "cores" in machine.describe()
