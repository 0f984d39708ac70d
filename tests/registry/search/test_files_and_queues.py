"""The name of a real file leads to its contract, and that of a connected queue to its page."""

import pytest

from registry.accounts import tokens
from registry.authoring import integrations
from registry.models import Membership
from registry.search import file_names, finder, question
from tests import letters
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in
from tests.sample_data import create_person

pytestmark = pytest.mark.quick

NAMES = {
    "<YMMDD><FileID>.otf": "70102001.otf",
    "settlement-{date}.csv": "/inbound/settlement-2027-01-02.csv",
    "CLR%Y%m%d.DAT.pgp": r"\\fs01\in\clr20270102.dat.pgp",
    "STOCKYYYYMMDD": "STOCK20270102",
    "Übersicht {week}_??.xml": "Übersicht 07_de.xml",
    "prices.txt": "prices.txt",
    "*.csv": "other.csv",
}


def create_transfers(patterns, by):
    contracts = [
        {"name": f"c{number}", "protocol": "file", "definition": {"file_pattern": pattern}}
        for number, pattern in enumerate(patterns)
    ]
    parties = [{"role": "consumer", "system": "order-service", "team": "checkout"}]
    return integrations.create(
        name="Transfers", slug="transfers", document={"contracts": contracts, "parties": parties}, by=by
    )


def find(text, by):
    return [hit.pointer for hit in finder.find(question.parse(text), by=by).hits]


@pytest.mark.slow
def test_a_name_finds_the_patterns_that_fit_it_with_the_closest_first(catalog, ann):
    create_transfers([*NAMES, "*"], ann)
    for number, name in enumerate(NAMES.values()):
        general = ["contracts[c6]"] if "settlement" in name else []
        assert find(name, ann) == [f"contracts[c{number}]", *general]
    assert find("70102001.pdf", ann) == find("70102001.otf in:events", ann) == []


def test_a_common_ending_does_not_displace_the_pattern(catalog, ann, monkeypatch):
    monkeypatch.setattr(file_names, "CANDIDATES_PER_WORD", 2)
    create_transfers([f"{word}-{{date}}.csv" for word in ("one", "two", "three", "four", "five")], ann)
    assert find("five-20270102.csv", ann) == ["contracts[c4]"]


def test_a_queue_without_a_record_is_found(catalog, ann):
    source = letters.create_source(
        None,
        letters.create_broker(catalog.environments["production"]),
        place="ledger.dlq",
        topic="",
        team=catalog.teams["checkout"],
    )
    for text, is_found in {"ledger.dlq": True, "LEDGER": True, "ledger -dlq": False, "ledger in:events": False}.items():
        assert (f'href="/dead-letters/{source.pk}/"' in sign_in(ann).get("/search/", {"q": text}).text) == is_found
    client = make_token_client(tokens.issue_personal(name="script", person=ann, by=ann)[1])
    [group] = client.get("/api/v1/search", {"q": "ledger.dlq"}).json()["groups"]
    assert [(hit["title"], hit["url"]) for hit in group["items"]] == [("ledger.dlq", None)]


@pytest.mark.slow
@pytest.mark.parametrize(("team", "is_visible"), [("checkout", True), ("payments", False)])
def test_external_people_only_find_what_they_can_open(catalog, ann, team, is_visible):
    broker = letters.create_broker(catalog.environments["production"])
    source = letters.create_source(create_transfers(NAMES, ann), broker, place="ledger.dlq")
    erik = create_person("erik", "Erik Extern")
    erik.is_external = True
    erik.save()
    Membership.objects.create(person=erik, team=catalog.teams[team])
    client, url = sign_in(erik), f"/dead-letters/{source.pk}/"
    assert ("Transfers" in client.get("/search/?q=70102001.otf").text) == is_visible
    assert (url in client.get("/search/?q=ledger.dlq").text) == (client.get(url).status_code == 200)
