"""Names are picked, and references follow."""

import pytest
from model_bakery import baker

from registry.models import System, Team
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import (
    DESIGN,
    SLUG,
    OpenBlock,
    PlainForm,
    insert_usual,
    load_revision,
    parse,
    read_text,
    run_command,
    start,
)

pytestmark = pytest.mark.long("document")
CONTRACT = f"contracts[{SLUG}-api]"


@pytest.fixture
def client(catalog, ann):
    return start(ann)


@pytest.mark.long("document")
def test_events_bring_their_topics_and_follow_a_rename(client, ann):
    for index, name in enumerate(("paid", "failed")):
        run_command(client, "add", "events", name)
        OpenBlock(ann, f"events[{name}]").save({f"events.{index}.topic": f"orders.{name}"})
    OpenBlock(ann, "topics").save({"topics.0.name": "settled"})
    record = load_revision().record
    assert [(topic.name, topic.producer) for topic in record.topics] == [
        ("settled", "payment-service"),
        ("orders.failed", "payment-service"),
    ]
    assert [event.topic for event in record.events] == ["settled", "orders.failed"]


@pytest.mark.long("document")
def test_a_topic_follows_its_only_publisher(client, ann):
    run_command(client, "add", "events", "charge")
    block = OpenBlock(ann, "events[charge]").save({"events.0.topic": "payment.charge"})
    block.save({"events.0.published_by": "order-service"})
    assert load_revision().record.topics[0].producer == "order-service"


def test_another_party_is_picked_by_name_with_its_team(client, ann):
    team = baker.make(Team, slug="books", name="Books", contact="#books")
    baker.make(System, slug="id-01f8706e", name="返金", team=team)
    block = OpenBlock(ann, "parties").save({"parties.1.system": "返金"})
    assert (block.fields["parties.1.team"], block.fields["parties.1.contact"]) == ("Books", "#books")
    record = load_revision().record
    assert {record.contracts[0].provider, record.contracts[1].provider} == {"id-01f8706e"}
    assert "id-01f8706e" not in text(client.get(DESIGN))


def test_an_architect_adds_a_system_but_no_team(client, ann):
    block = PlainForm(ann, "parties").save({"parties.2.system": "Ledger", "parties.2.team": "Books"})
    assert "ask an administrator to add it" in block.text
    button = block.html.find("button", string="Add it to the catalog")["value"]
    assert block.save(act=button.replace(".system", ".team")).status == 409
    block.save(act=button)
    assert load_revision().record.parties[2].system == System.objects.get(name="Ledger").slug
    assert not Team.objects.filter(name="Books").exists()


def test_an_operations_name_is_derived_once_and_its_settings_follow_it(client, ann):
    pointer = run_command(client, "add", f"{CONTRACT}.operations", "post /refunds")["opens"]
    run_command(client, "add", f"{CONTRACT}.policy.operations", "post-refunds")
    block = OpenBlock(ann, pointer).save({"contracts.0.operations.0.path": "PUT /returns"})
    assert (block.fields["contracts.0.operations.0.method"], block.element["data-pointer"]) == ("PUT", pointer)
    block.save({"contracts.0.operations.0.name": "Create return"})
    assert load_revision().record.contracts[0].policy.operations[0].operation == "create-return"


@pytest.mark.long("document")
def test_typed_delays_are_served_and_the_total_offers_to_follow(client, ann):
    insert_usual(client, f"{CONTRACT}.policy.retry")
    insert_usual(client, f"{CONTRACT}.policy.timeouts")
    OpenBlock(ann, f"{CONTRACT}.policy.retry").save({"contracts.0.policy.retry.attempt_timeout_ms": "2 s"})
    block = OpenBlock(ann, f"{CONTRACT}.policy.retry").save({"contracts.0.policy.retry.delays_ms": "1s, 3s, 5s"})
    assert load_revision().record.contracts[0].policy.retry.waits_ms() == (1_000, 3_000, 5_000)
    button = block.element.find("button", string="Set the total to 17 s")
    repair = ("repair", button.parent.find(attrs={"name": "at"})["value"], button["value"])
    assert run_command(client, *repair)["state"] == "saved"
    assert load_revision().record.contracts[0].policy.timeouts.total_ms == 17_000
    assert "no longer applies" in run_command(client, *repair)["message"]


def test_a_live_value_stands_beside_the_one_that_differs(approved, ann):
    block = OpenBlock(ann, "contracts[payments-api].policy.timeouts")
    assert not parse(block.client.get(DESIGN).content).select(".live-value")
    served = block.fields["contracts.0.policy.timeouts.connect_ms"]
    block.save({"contracts.0.policy.timeouts.connect_ms": "123"})
    [live] = parse(block.client.get(DESIGN).content).select(".live-value")
    assert live.parent["data-about"] == "contracts.0.policy.timeouts.connect_ms"
    assert read_text(live) == f"is currently {served} in Local, Staging and Production"


@pytest.mark.parametrize(
    ("words", "answer"), [("payments RTO", "(acceptable downtime): 4 hours"), ("payment timeout", "Total: 10000 ms")]
)
def test_a_value_is_found_by_its_label(client, ann, words, answer):
    OpenBlock(ann, "sla").save({"sla.rto": "4h"})
    insert_usual(client, f"{CONTRACT}.policy.timeouts")
    results = parse(client.get("/search/", {"q": words}).content).select("main li")
    link = next(result for result in results if answer in read_text(result)).find("a")["href"]
    assert "value" in parse(client.get(DESIGN).content).find(id=link.partition("#")[2])["class"]


def test_the_short_form_offers_the_total_before_anything_is_signed(approved, ann):
    client, url = sign_in(ann), f"/integrations/{SLUG}/live/change/?environment=production"
    fields = form(client.get(url)) | {"timeouts.read_ms": "9000", "change_note": "The bank is slow."}
    statement = parse(client.post(url, fields | {"preview": "1"}).content).find(id="statement")
    assert "The attempt timeout changes with the read timeout: 9 s" in read_text(statement)
    repaired = client.post(url, fields | {"preview": statement.button["value"]})
    client.post(url, form(repaired) | {"password": "ann"})
    assert (load_revision().state, load_revision().record.contracts[0].policy.timeouts.total_ms) == (
        "in_review",
        28_000,
    )


@pytest.mark.parametrize(
    ("typed", "unit", "expected"),
    [
        ("2%", "%", ("2", "%")),
        ("800 MS", "ms", ("800", "ms")),
        ("1.5 s", "", ("1.5", "s")),
        ("2 s", "ms", ("2000", "ms")),
        ("2 %", "ms", (None, "ms")),
    ],
)
def test_a_threshold_takes_its_own_unit_or_another_of_time(client, ann, typed, unit, expected):
    row = "monitoring.metrics.0"
    insert_usual(client, "monitoring.metrics")
    block = OpenBlock(ann, "monitoring.metrics").save({f"{row}.threshold": typed, f"{row}.unit": unit})
    metric = load_revision().record.monitoring.metrics[0]
    assert (metric.threshold, metric.unit) == expected
    assert ("is not in ms" in block.text) == (metric.threshold is None)
