"""The operations that are ticked in a GraphQL import stay the choice, and their breaks come first."""

import pytest
from django.urls import reverse

from registry.authoring import verdicts
from registry.design.record import addresses
from registry.importers import Folder
from registry.importing import description_updates
from tests.console.document.blocks import SLUG, load_revision, parse, read_text, start, store

pytestmark = pytest.mark.long("importing")
OLD = "type Query { audit(day: Int): ID card: ID cards: ID } type Mutation { card: ID pay(cents: Int): ID }"
NEW = "type Query { audit: ID card: ID cards: ID more: ID } type Mutation { card: ID pay: ID }"
TICKS = ["query card", "mutation pay"]


def open_preview(client, text):
    url = client.post(reverse("import", args=[SLUG]), {"text": text, "format": "graphql"})["Location"]
    return url, parse(client.get(url).content)


def import_schema(client, text, ticks):
    url, _ = open_preview(client, text)
    draft = load_revision()
    answers = {"provider": "payment-service", "consumer": "order-service", "contract": draft.record.contracts[0].name}
    assert client.post(url, answers | {"etag": draft.etag, "only": ticks, "create": "1"}).status_code == 302


def list_titles():
    return [operation.graphql_title for operation in load_revision().record.contracts[0].operations]


def list_ticked(page):
    return [box["value"] for box in page.select("[name=only][checked]")]


def keep_by_hand(names, by):
    """Earlier releases stored neither types nor real names."""
    document = load_revision().document
    document["contracts"][0]["operations"] = [{"name": name} for name in names]
    store(document, by)


@pytest.mark.parametrize("is_by_hand", [False, True])
def test_the_next_preview_keeps_the_choice_and_judges_by_it(catalog, ann, is_by_hand):
    client = start(ann, "graphql")
    import_schema(client, OLD, [] if is_by_hand else TICKS)
    if is_by_hand:
        keep_by_hand(["card", "pay"], ann)
    _, page = open_preview(client, NEW)
    assert list_ticked(page) == TICKS
    breaks = " ".join(map(read_text, page.select("[data-rating=breaking]")))
    assert "Mutation.pay" in breaks and "audit" not in breaks
    assert "Query.audit" in read_text(page.select_one("[data-unused]"))
    import_schema(client, NEW, TICKS)
    assert list_titles() == TICKS


def test_unticked_operations_leave_and_a_program_keeps_the_choice(catalog, ann):
    client = start(ann, "graphql")
    import_schema(client, OLD, [])
    assert list_ticked(open_preview(client, NEW)[1]) == []
    import_schema(client, OLD, TICKS)
    integration = load_revision().integration
    incoming = description_updates.read(
        integration, Folder({"api.graphql": NEW.encode()}), description_updates.Selection()
    )
    assert description_updates.apply(integration, incoming, by=ann)
    assert list_titles() == TICKS


def test_a_large_schema_offers_every_operation_and_names_a_lost_one(catalog, ann):
    client = start(ann, "graphql")
    import_schema(client, OLD, ["mutation pay"])
    _, page = open_preview(client, "type Query {" + " ".join(f"field{number}: ID" for number in range(300)) + "}")
    assert len(page.select("[name=only]")) == 301
    assert list_ticked(page) == ["mutation pay"]
    assert "Not in this file" in read_text(page.select_one("details:has([name=only][checked]) summary"))
    assert page.select_one("[data-rating=breaking]")


@pytest.mark.parametrize("name", ["audit", "pay"])
def test_in_a_pasted_schema_all_breaks_count_and_used_ones_come_first(catalog, ann, name):
    import_schema(start(ann, "graphql"), OLD, [])
    keep_by_hand([name], ann)
    draft = load_revision()
    record = addresses.replace(draft.record, "contracts.0.definition.graphql", NEW)
    first, _ = (effect for effect in verdicts.judge_import(draft, record, []).effects if effect.verdict == "breaking")
    assert first.reaches == (name,)
