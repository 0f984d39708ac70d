"""The search index follows changes of design records and the catalog, and a save only writes changed entries."""

import io
from typing import Any

import pytest
from django.core.management import call_command

from registry.authoring import revisions
from registry.catalog import entries as catalogs
from registry.design.record import documents
from registry.models import Integration, Person, Revision, SearchEntry, SearchWord
from registry.search import search_entries
from tests import sample_data
from tests.drafts import save_section
from tests.queries import QueryLimit


def get_entries() -> dict[tuple[int | None, str], tuple[int, str]]:
    rows = SearchEntry.objects.values_list("integration", "pointer", "pk", "digest")
    return {(integration, pointer): (key, digest) for integration, pointer, key, digest in rows}


def get_words() -> set[str]:
    return set(SearchWord.objects.values_list("text", flat=True))


@pytest.fixture
def changed(draft: Revision, ann: Person) -> Revision:
    """The draft, with another summary of one operation and without one row of the error table."""
    document = sample_data.build_document()
    document["contracts"][0]["operations"][0]["summary"] = "Reserve the amount."
    del document["contracts"][0]["errors"][0]
    return revisions.save(draft, document, by=ann, if_match=draft.etag)


def test_save_writes_only_changed_entries(draft: Revision, ann: Person, request: Any) -> None:
    before = get_entries()
    request.getfixturevalue("changed")
    after = get_entries()
    different = {pointer for (_, pointer), row in after.items() if before.get((draft.integration_id, pointer)) != row}
    api = "contracts[payments-api]"
    moved = {f"{api}.errors[{status}]" for status in ("401", "429", "500", "502/503")}
    assert {pointer for _, pointer in before.keys() - after.keys()} == {f"{api}.errors[400]"}
    # The rows below the removed one have moved up, so their links have changed.
    assert different - {pointer for _, pointer in before if _ is None} == moved | {f"{api}.operations[create-payment]"}
    assert {before[key][0] for key in before.keys() & after.keys()} == {after[key][0] for key in after}


def test_entries_cost_two_queries_where_nothing_changed(draft: Revision, ann: Person) -> None:
    integration, record = draft.integration, draft.record
    involvements = list(draft.indexed_systems.all())
    with QueryLimit(2):
        search_entries.rewrite(integration, record, involvements)
    changed = documents.parse(sample_data.build_document(contracts=[], consistency={"notes": "Zebras lag."}))
    # Read the existing entries, delete old ones, insert new ones, and insert new words.
    with QueryLimit(10):
        search_entries.rewrite(integration, changed, involvements)


def test_words_are_indexed_once(draft: Revision, ann: Person) -> None:
    assert {"payments", "validation", "checkout", "order"} <= get_words()
    count = SearchWord.objects.count()
    save_section(draft, "consistency", {"notes": "Payments and zebras."}, by=ann, if_match=draft.etag)
    assert SearchWord.objects.count() == count + 2
    assert {"zebras", "consistency", "notes", "and"} & get_words() == {"zebras", "consistency", "and"}


def test_catalog_changes_update_the_index(catalog: sample_data.Catalog, ada: Person) -> None:
    catalogs.save_system(slug="order-service", name="Orders", description="Keeps orders.", by=ada)
    entry = SearchEntry.objects.get(pointer="system/order-service")
    assert (entry.title, entry.lines) == (
        "Orders",
        [["Description", "", "Keeps orders."], ["Address", "", "order-service"]],
    )


def read_index() -> dict[tuple[int | None, str], Any]:
    """Return every column of every entry, except its key."""
    columns = [field.attname for field in SearchEntry._meta.concrete_fields if not field.primary_key]
    return {(entry["integration_id"], entry["pointer"]): entry for entry in SearchEntry.objects.values(*columns)}


DAMAGES = {
    "no words": lambda: SearchWord.objects.all().delete(),
    "missing entries": lambda: SearchEntry.objects.filter(kind__in=["error", "team"]).delete(),
    "entry of nothing": lambda: SearchEntry.objects.create(kind="system", pointer="system/gone", lines=[], vector=""),
    "kind": lambda: SearchEntry.objects.filter(kind="contract").update(kind="error"),
    "title": lambda: SearchEntry.objects.update(title="Wrong"),
    "anchor": lambda: SearchEntry.objects.update(anchor="wrong"),
    "lines": lambda: SearchEntry.objects.update(lines=[]),
    "vector": lambda: SearchEntry.objects.update(vector=""),
    "word order": lambda: SearchEntry.objects.update(word_order="wrong"),
    "digest": lambda: SearchEntry.objects.update(digest=""),
}


@pytest.mark.slow
@pytest.mark.parametrize("damage", DAMAGES.values(), ids=DAMAGES)
def test_reindexing_brings_everything_back(approved: Integration, damage: Any) -> None:
    entries, words = read_index(), get_words()
    damage()
    assert (read_index(), get_words()) != (entries, words)
    output = io.StringIO()
    call_command("reindex", stdout=output)
    assert read_index() == entries
    assert get_words() == words
    assert output.getvalue().startswith(f"1 integration: {len(entries)} entries, {len(words)} words")


def test_reindexing_one_integration_leaves_out_the_catalog(approved: Integration) -> None:
    own_entries = {key: entry for key, entry in read_index().items() if entry["integration_id"]}
    SearchEntry.objects.all().delete()
    call_command("reindex", "orders-to-payments", stdout=io.StringIO())
    assert read_index() == own_entries
