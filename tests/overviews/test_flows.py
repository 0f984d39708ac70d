"""Every overview says the same about files and middleware as a simulation of the traffic does."""

import random
import re
from importlib import import_module
from itertools import pairwise
from typing import Any

import pytest
from django.db import connection
from django.test import Client

from registry.accounts import tokens
from registry.catalog import entries, removal
from registry.models import IndexedContract, Integration, Person, System
from registry.support.errors import Conflict
from tests.console.browsing import sign_in, text
from tests.overviews import judge
from tests.overviews.company import SYSTEMS, Company
from tests.overviews.transfers import build_contract, build_document, go_live, list_disappointed, list_stops

pytestmark = pytest.mark.slow
KINDS = (("other", None), ("amqp", None), ("file", "consumer"), ("file", "provider"), ("file", None))


@pytest.fixture
def company(ada, ann, zoe):
    company = Company(ada, ann, zoe)
    entries.save_system(slug="hub", name="Instrument Manager", team=System.objects.get(slug="delta").team, by=ada)
    return company


def answer(person, slug="hub"):
    return text(sign_in(person).get(f"/systems/{slug}/")).partition("Dependencies ")[2]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", range(6))
def test_the_overviews_agree_with_the_traffic(company, ann, seed):
    rng, contracts, browser = random.Random(seed), [], sign_in(ann)
    for number, (protocol, written_by) in enumerate(rng.sample(KINDS, 3)):
        consumer, provider, third = rng.sample(SYSTEMS, 3)
        through = rng.choice((None, "hub", "hub", third))
        contracts.append(build_contract(protocol, consumer, provider, written_by=written_by, through=through))
        go_live(company, f"record-{number}", build_document(contracts[-1]))
    actual: dict[str, Any] = {}
    expected: dict[str, Any] = {}
    for system in (*SYSTEMS, "hub"):
        direct, down = list_disappointed(contracts, {system}), {system}
        while further := list_disappointed(contracts, down):
            down |= further
        hits = browser.get(f"/systems/{system}/down/").context["hits"]
        assert len({(hit.system, hit.integration, hit.steps == 1) for hit in hits}) == len(
            {(hit.system, hit.integration) for hit in hits}
        )
        map_view = browser.get(f"/landscape/?system={system}").context["map_view"]
        actual[system] = {
            "directly": {hit.system for hit in hits if hit.steps == 1},
            "in all": {hit.system for hit in hits},
            "on the map": {reach.place.key for reach in map_view.direct},
            "used by": judge.read_links(browser.get(f"/systems/{system}/").text, "consumers", "/systems/"),
            "is needed": answer(ann, system).startswith("Running integrations depend"),
        }
        expected[system] = dict(
            zip(actual[system], (direct, down - {system}, direct, direct, bool(direct)), strict=True)
        )
    actual["lines"] = set(re.findall(r'data-from="(\w+)" data-to="(\w+)"', browser.get("/landscape/").text))
    expected["lines"] = {line for contract in contracts for line in pairwise(list_stops(contract))}
    rows = sorted(judge.read_csv(browser, "/data-flows/export.csv"), key=lambda row: row["integration"])
    actual["flows"] = [[row[name] for name in ("from", "through", "to") if row.get(name)] for row in rows]
    expected["flows"] = [list_stops(contract) for contract in contracts]
    assert actual == expected


@pytest.mark.long("monitoring")
def test_a_file_without_a_writer_has_no_direction(company, ann):
    go_live(company, "clearing", build_document(build_contract("file", "alpha", "beta")))
    browser = sign_in(ann)
    assert "direction not stated" in text(browser.get("/data-flows/"))
    [line] = re.findall(r'data-from="alpha".*?</g>', browser.get("/landscape/").text)
    assert "topo-arrow" not in line
    for url in ("/systems/alpha/down/", "/landscape/?system=alpha"):
        page = text(browser.get(url))
        assert "clearing doesn't say who writes its file" in page
        assert "Nothing that runs" not in page


@pytest.mark.long("monitoring")
def test_an_event_that_no_topic_carries_still_reaches_its_reader(company, ann):
    event = {"name": "paid", "envelope": "none", "published_by": "beta", "consumed_by": ["gamma"], "webhook": "POST /a"}
    topic = {"name": "orders", "producer": "alpha", "broker": "kafka", "consumer_groups": ["beta"]}
    go_live(company, "first", build_document(build_contract("other", "alpha", "beta"), events=[event], topics=[topic]))
    assert {hit.system for hit in sign_in(ann).get("/systems/beta/down/").context["hits"]} == {"alpha", "gamma"}


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("protocol", ["other", "file", "amqp"])
def test_the_diagram_names_the_middleware(company, ann, protocol):
    company.draft("first", document=build_document(build_contract(protocol, "alpha", "beta", through="hub")))
    assert "Instrument Manager" in sign_in(ann).get("/integrations/first/?show=overview").context["topology"]
    assert "What depends on Instrument Manager" in text(sign_in(ann).get("/landscape/?system=hub"))
    assert answer(ann).startswith("The integrations that name it aren't")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    "sections",
    [
        {"topology": {"gateway": "Instrument Manager"}},
        {"topology": {"gateway": "the INSTRUMENT-manager (v8)"}},
        {"topology": {"gateway": "Instrument"}},
        {"topology": {"queue": "InstrumentManager"}},
        {"notes": [{"title": "Route", "text": "All of it passes the\nhub."}]},
    ],
)
def test_a_mention_in_a_live_version_is_listed_and_prevents_a_yes(company, ann, sections):
    contract = build_contract("other", "alpha", "beta")
    go_live(company, "orders", build_document(contract, **sections))
    company.approve("orders", document=build_document(contract, topology={"gateway": "GitHub"}))
    assert answer(ann).startswith("Not known: records mention it")
    for url in ("/systems/hub/", "/systems/hub/down/"):
        assert judge.read_links(sign_in(ann).get(url).text, "mentions") == {"orders"}
    company.promote("orders")
    assert answer(ann).startswith("No live or planned record names it")


def test_being_passed_through_gives_no_rights_and_reveals_nothing(company, ada):
    go_live(company, "orders", build_document(build_contract("other", "alpha", "beta", through="hub")))
    go_live(company, "results", build_document(build_contract("other", "beta", "alpha"), topology={"gateway": "hub"}))
    hub = System.objects.get(slug="hub")
    _, secret = tokens.issue_service(name="hub", system=hub, environment=company.production, by=ada)
    assert Client().get("/api/v1/settings", headers={"Authorization": f"Bearer {secret}"}).json()["integrations"] == {}
    parties = Integration.objects.get(slug="orders").revisions.get().indexed_parties
    assert set(parties.values_list("team_slug", flat=True)) == {"alpha-team", "beta-team"}
    Person.objects.filter(username="delta-lead").update(is_external=True)
    lead = Person.objects.get(username="delta-lead")
    assert sign_in(lead).get("/integrations/orders/").status_code == 404
    assert answer(lead).startswith("This page can't tell")
    for url in ("/systems/hub/", "/systems/hub/down/", "/landscape/?system=hub", "/data-flows/"):
        assert not re.search("/integrations/(orders|results)", sign_in(lead).get(url).text)


@pytest.mark.long("monitoring")
def test_middleware_in_use_is_not_deleted(company, ada):
    company.draft("orders", document=build_document(build_contract("other", "alpha", "beta", through="hub")))
    with pytest.raises(Conflict, match="orders"):
        removal.delete_system(System.objects.get(slug="hub"), by=ada)


@pytest.mark.long("monitoring")
def test_after_an_upgrade_the_reader_of_an_upload_is_hit_with_its_contracts_rto(company, ann):
    go_live(
        company, "first", build_document(build_contract("file", "alpha", "beta", written_by="consumer", rto="PT4H"))
    )
    IndexedContract.objects.update(written_by="")
    with connection.cursor() as cursor:
        cursor.execute(import_module("registry.migrations.0140_flows").FILL_WRITERS)
    [hit] = sign_in(ann).get("/systems/alpha/down/").context["hits"]
    assert (hit.system, hit.rto) == ("beta", "PT4H")
