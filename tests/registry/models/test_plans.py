"""Every filter and sort order of a long list uses an index instead of reading the whole table.

With so few rows, sequential scans would be fastest, so they are disabled. If a query still uses one, an index is
missing.
"""

import re
from typing import Any

import pytest
from django.db import connection
from model_bakery import baker

from registry.models import NOBODY, Integration, Person, paginate_values, topics
from registry.models.topics import list_declarations, list_event_declarations
from tests import database

pytestmark = pytest.mark.slow

LONG_TABLES = "integration|revision|indexed[a-z]*|tagging"
FILTERS: dict[str, tuple[dict[str, Any], str]] = {
    # the filter, and the index that it uses
    "state": ({"state": "active"}, "integration_of_state"),
    "draft": ({"revision_state": "draft"}, "revision_draft"),
    "type": ({"type": "synchronous"}, "integration_of_type"),
    "criticality": ({"criticality": "critical"}, "integration_of_criticality"),
    "live type": ({"type": "synchronous"}, "integration_differs_from_live"),
    "errors": ({"findings": "error"}, "integration_with_errors"),
    "warnings": ({"findings": "warning"}, "integration_with_warnings"),
    "neither": ({"findings": "none"}, "integration_by_findings"),
    "rule": ({"finding": "no-such-rule"}, "indexed_finding_by_code"),
    "tag": ({"tag": "pci"}, "tagging_by_tag"),
    "nobody": ({"owner": NOBODY}, "integration_of_owner"),
    "team": ({"team": "checkout"}, "indexed_party_by_team"),
    "system": ({"system": "order-service", "role": "consumer"}, "indexed_party_by_system"),
}
CLEAR_STATISTICS = """
    SELECT pg_clear_relation_stats(tables.relnamespace::regnamespace::text, relname),
        pg_clear_attribute_stats(tables.relnamespace::regnamespace::text, relname, attname, false)
    FROM pg_class tables JOIN pg_attribute ON attrelid = tables.oid AND attnum > 0 AND NOT attisdropped
    WHERE relkind = 'r' AND relname ~ %s
"""
ORDERS = ["name", "criticality_rank", "main_criticality_rank", "findings_rank", "created_at", "updated_at"]


@pytest.fixture
def many_integrations(ann: Person) -> None:
    """Enough rows for useful statistics."""
    Integration.objects.bulk_create(
        baker.prepare(Integration, slug=f"i-{n}", name=f"Name {n}", created_by=ann, errors=n % 2) for n in range(300)
    )
    with database.as_owner() as cursor:
        # Statistics from other tests remain after their rows are deleted, and would affect the choice of indexes.
        if connection.pg_version >= 180_000:  # type: ignore[attr-defined]
            cursor.execute(CLEAR_STATISTICS, [f"registry_({LONG_TABLES})$"])
        cursor.execute("ANALYZE registry_integration; SET LOCAL enable_seqscan = off; SET LOCAL jit = off")


def list_scanned_tables(queryset: Any) -> set[str]:
    """Return the long tables that a query reads completely."""
    return set(re.findall(rf"Seq Scan on (registry_(?:{LONG_TABLES}))\b", queryset.explain()))


@pytest.mark.parametrize("name", FILTERS)
def test_a_filter_has_an_index(many_integrations: None, name: str) -> None:
    filters, index = FILTERS[name]
    queryset = Integration.objects.listing(**filters)
    assert list_scanned_tables(queryset.with_tags().order_by("name", "id")[:51]) == set()
    assert index in queryset.order_by().values("pk").explain()


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("sign", ["", "-"])
def test_an_order_has_an_index_and_nothing_is_sorted(many_integrations: None, order: str, sign: str) -> None:
    queryset = Integration.objects.listing().order_by(f"{sign}{order}", f"{sign}id")[:51]
    assert list_scanned_tables(queryset) == set()
    assert not re.search(r"Sort Key: registry_integration", queryset.explain())


@pytest.mark.parametrize(
    "filters", [{}, {"q": "orders"}, {"producer": "order-service"}, {"kind": "queue", "broker": "x"}], ids=str
)
def test_topics_are_found_by_index(many_integrations: None, filters: dict[str, str]) -> None:
    assert list_scanned_tables(topics.filter_topics(**filters).order_by("name").values("name").distinct()[:51]) == set()


@pytest.mark.parametrize("filters", [{}, {"q": "orders"}, {"publisher": "x"}, {"consumer": "x"}], ids=str)
def test_events_are_found_by_index(many_integrations: None, filters: dict[str, str]) -> None:
    assert list_scanned_tables(topics.filter_events(**filters).order_by("type").values("type").distinct()[:51]) == set()


def test_unknown_names_give_empty_pages(db: None) -> None:
    assert paginate_values(topics.filter_topics(), field="name").rows == []
    assert list_declarations("x") == []
    assert list_event_declarations("x") == []
