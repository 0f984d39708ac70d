"""What the pages say where a record doesn't name a system for certain."""

import pytest

from registry.authoring import rechecks, revisions
from registry.catalog import entries, removal
from registry.design.record import documents
from registry.design.record.system_names import SystemNames
from registry.design.record.topic_users import TopicTracer
from registry.exporting.topology import render_topology_svg
from registry.models import IndexedSystem, Person
from registry.search import search_entries, system_index
from tests.change_sets.steps import add_approved
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import load_revision, run_command, store
from tests.involved_systems.records import ZEBRA, build_document, build_saga
from tests.sample_data import DOCUMENT

COMMANDS = {"name": "meal.commands", "producer": "order-service", "retention": "P7D"}


@pytest.mark.parametrize(
    ("groups", "readers", "are_stated"),
    [
        (["Payment Service"], ("payment-service",), True),
        (["PaymentService", "zebra-consumers"], ("payment-service", "zebra"), True),
        (["prod.payment.refunds"], ("payment-service",), True),
        (["General Ledger"], ("gl",), True),
        (["repayments"], ("payment-service", "zebra"), False),
        ([], ("payment-service", "zebra"), False),
    ],
)
def test_a_topics_readers(groups, readers, are_stated):
    topics = [COMMANDS | {"consumer_groups": groups}]
    record = documents.parse({"parties": [*DOCUMENT["parties"], ZEBRA], "topics": topics})
    catalog = {"gl": "General Ledger"}
    users = TopicTracer(record, SystemNames(record, catalog)).trace(record.topics[0])
    assert (users.readers, users.are_readers_stated) == (readers, are_stated)
    picture = render_topology_svg(record, system_names=catalog)
    assert ("consumes it" in picture, "may read it" in picture) == (are_stated, not are_stated)


def test_an_event_without_a_topic_may_travel_on_the_one_with_its_name():
    topics = [{"name": name, "producer": "shop"} for name in ("orders.events", "returns.events")]
    readers = {"order.PLACED": "mail", "return.SENT": "stock"}
    events = [{"name": name, "published_by": "shop", "consumed_by": [reader]} for name, reader in readers.items()]
    record = documents.parse({"topics": topics, "events": events})
    tracer = TopicTracer(record, SystemNames(record))
    assert [tracer.trace(topic).readers for topic in record.topics] == [("mail",), ("stock",)]


@pytest.mark.long("review")
def test_a_party_that_may_read_a_topic_counts(catalog, ann, sign):
    add_approved("dinner", ann, sign, build_document(events=[], topics=[COMMANDS], saga={}))
    browser = sign_in(ann)
    assert "Payment Service may need Order Service" in text(browser.get("/systems/order-service/down/"))
    assert "Payment Service Payments may read it" in text(browser.get("/topics/meal.commands/"))


@pytest.mark.long("review")
def test_a_name_that_matches_no_system_is_a_doubt_until_the_system_is_added(kim, ann, ada, sign):
    add_approved("dinner", ann, sign, build_document(saga=build_saga(service="The Galley")))
    browser = sign_in(ada)
    for page in ("", "down/", "delete/"):
        words = text(browser.get(f"/systems/zebra/{page}"))
        assert "“The Galley”" in words
        assert "Nothing" not in words
    galley = entries.save_system(slug="galley", name="The Galley", by=ada)
    [blocker] = removal.plan_system_deletion(galley).blockers
    assert "sagas in which it performs a step: dinner" in blocker.message
    assert "Nothing uses it" in text(browser.get("/systems/zebra/delete/"))


@pytest.mark.long("review")
def test_the_hints_button_adds_the_party(draft, kim, ann):
    store(build_document(saga=build_saga(service="Marked Kitchen")), ann)
    run_command(
        sign_in(ann),
        "repair",
        "saga.steps[Cook].service",
        "Add Marked Kitchen as a party, with access for team Stripes",
    )
    assert load_revision().document["parties"] == [*DOCUMENT["parties"], ZEBRA]


@pytest.mark.long("review")
def test_a_producer_under_its_catalog_name_is_still_a_party(draft, kim, ann):
    store(
        build_document(parties=[*DOCUMENT["parties"], ZEBRA], topics=[COMMANDS | {"producer": "Marked Kitchen"}]), ann
    )
    assert "publisher-unknown" not in [finding.code for finding in revisions.list_findings(load_revision())]


def test_an_external_user_is_not_told_that_a_hidden_system_is_unknown(draft, kim, ann, cora):
    store(build_document(saga=build_saga(service="zebra")), ann)
    Person.objects.filter(pk=cora.pk).update(is_external=True)
    browser = sign_in(cora)
    assert browser.get("/systems/zebra/").status_code == 404
    assert "matches no system" not in text(browser.get(f"/integrations/{draft.integration.slug}/design/"))
    selection = text(browser.get("/landscape/", {"selected": "zebra"}))
    assert selection.startswith("zebra System") and "Not in the catalog" not in selection


def test_migrating_indexes_the_versions_of_an_earlier_release(draft, kim, ann):
    store(build_document(saga=build_saga(service="Marked Kitchen")), ann)
    IndexedSystem.objects.all().delete()
    search_entries.renew(draft.integration_id)
    system_index.add_missing()
    assert draft.integration.name in text(sign_in(ann).get("/search/?q=system:zebra"))


@pytest.mark.long("review")
def test_a_group_is_a_reader_or_a_doubt_also_after_a_rename(kim, ann, ada, sign):
    invoices = entries.save_system(slug="invoice-service", name="Invoices", by=ada)
    document = build_document()
    document["topics"][0]["consumer_groups"] = ["food.invoice-service.meals", "MarkedKitchen"]
    dinner = add_approved("dinner", ann, sign, document)
    assert removal.plan_system_deletion(invoices).blockers
    entries.save_system(slug="zebra", name="Galley", by=ada)
    rechecks.request([dinner.pk])
    rechecks.recheck()
    for page in ("zebra/", "zebra/delete/", "payment-service/down/"):
        assert "“MarkedKitchen”" in text(sign_in(ada).get(f"/systems/{page}")), page
