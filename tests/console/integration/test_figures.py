"""The overview's figures and its badge are judged by the calls that the test's own service made."""

from datetime import timedelta

import pytest

from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.integration.calling_service import OVERVIEW
from tests.console.integration.calling_service import design_document as design_document
from tests.console.integration.calling_service import service as service
from tests.console.marks import Figure, read, read_rows, select


@pytest.mark.long("monitoring")
@pytest.mark.quick
def test_each_figure_stands_beside_its_signed_level(service):
    for _ in range(7):
        service.run(good=996, failed=4)
    figures = service.read_figures()
    assert list(figures) == ["calls", "errors", "latency", "budget"]
    assert int(figures["calls"].value.replace(",", "")) == pytest.approx(1_000, rel=0.25)
    assert figures["errors"] == Figure("0.4 %", "", "signed limit: 1 %")
    assert figures["latency"] == Figure("≤ 50 ms", "", "signed limit: 500 ms")
    assert figures["budget"] == Figure("60 %", "", "signed limit: 99 % available")


@pytest.mark.parametrize(
    ("outcomes", "errors", "refused"),
    [
        ({"good": 970, "failed": 30}, Figure("3 %", "attention", "signed limit: 1 %"), None),
        (
            {"good": 500, "failed": 100, "blocked": 400},
            Figure("50 %", "broken", "signed limit: 1 % · 400 blocked"),
            None,
        ),
        ({"good": 930, "refused": 70}, Figure("0 %", "", "signed limit: 1 %"), Figure("70", "", "")),
        ({"refused": 1_000}, Figure("0 %", "", "signed limit: 1 %"), Figure("1,000", "broken", "")),
        ({"good": 1_000, "counts_refusals": False}, Figure("0 %", "", "signed limit: 1 % · refusals not known"), None),
        ({"good": 930, "not_found": 70}, Figure("0 %", "", "signed limit: 1 % · 70 got 404"), None),
    ],
    ids=["failed", "blocked", "some refused", "all refused", "older SDK", "not found"],
)
def test_failed_blocked_and_refused_calls_are_told_apart(service, outcomes, errors, refused):
    service.run(**outcomes)
    figures = service.read_figures()
    assert (figures["errors"], figures.get("refused")) == (errors, refused)


@pytest.mark.parametrize(
    ("duration_ms", "value", "mark"),
    [
        (300, "≤ 500 ms", ""),
        (501, "> 500 ms", "attention"),
        (3_000, "> 2.5 s", "attention"),
        (40_000, "> 30 s", "attention"),
    ],
)
def test_the_latency_is_the_bound_that_answers_for_the_signed_level(service, duration_ms, value, mark):
    service.run(good=100, duration_ms=duration_ms)
    assert service.read_figures()["latency"][:2] == (value, mark)


def test_the_budget_remembers_what_the_other_figures_have_forgotten(service):
    service.run(good=800, failed=200)
    for _ in range(7):
        service.run(good=1_000)
    figures = service.read_figures()
    assert (figures["errors"][:2], figures["budget"][:2]) == (("0 %", ""), ("Used up", "attention"))
    assert service.read_badge() == ["Calls work"]
    met_count, _, total, _ = read(service.browser.get(OVERVIEW), "#promise-list header .meta")[0].split()
    assert int(met_count) < int(total)


def test_figures_of_a_service_that_stopped_reporting_are_not_known(service):
    service.run(good=1_000)
    service.now += timedelta(minutes=10)
    figures = service.read_figures()
    assert {figures[name].value for name in ("calls", "errors", "latency")} == {"Not known"}
    assert service.read_badge() == []


@pytest.mark.long("monitoring")
def test_the_page_follows_the_chosen_environment(service):
    service.run(good=1_000, environment="staging")
    assert (service.read_badge(), service.read_badge("staging")) == ([], ["Calls work in Staging"])
    service.run(good=2_000)
    service.run(good=800, failed=200, environment="staging")
    assert (service.read_badge(), service.read_badge("staging")) == (["Calls work"], [])
    assert [service.read_figures(slug)["errors"].value for slug in ("production", "staging")] == ["0 %", "10 %"]


def test_calls_that_are_slower_than_signed_get_no_badge(service):
    service.run(good=1_000, duration_ms=3_000)
    assert service.read_badge() == []


@pytest.mark.quick
def test_with_nothing_connected_there_is_one_step_the_levels_and_the_signers(approved, mallory, cora, paul):
    page = sign_in(mallory).get(OVERVIEW)
    [step] = select(page, "#answer a")
    assert step["href"].startswith(f"{OVERVIEW}live/connect/") and not select(page, "[data-figure]")
    assert read(page, "#answer .large") == ["99 %", "1 %", "500 ms"]
    signers = " ".join(read_rows(page, "met"))
    assert cora.name in signers and paul.name in signers and mallory.name not in signers
    assert not select(page, "#current-status .is-good")


class TestWithoutSignedLevels:
    """No level can withhold the badge here, so each case rests on the calls alone."""

    @pytest.fixture
    def design_document(self):
        return sample_data.build_document(sla={})

    @pytest.mark.parametrize(
        ("outcomes", "badge"),
        [
            ({"good": 100}, ["Calls work"]),
            ({"good": 99, "failed": 1}, ["Calls work"]),
            ({}, []),
            ({"good": 1, "failed": 2}, []),
            ({"good": 50, "refused": 50}, []),
            ({"good": 100, "counts_refusals": False}, []),
            ({"good": 10, "not_found": 90}, ["Calls work"]),
            ({"not_found": 75}, []),
            ({"not_found": 2}, []),
        ],
        ids=[
            "good",
            "one failure",
            "idle",
            "too few for a problem",
            "half refused",
            "older SDK",
            "lookups",
            "lost route",
            "too few to have lost it",
        ],
    )
    def test_calls_only_work_if_that_was_counted(self, service, outcomes, badge):
        service.run(**outcomes)
        assert service.read_badge() == badge


class TestTwoContracts:
    @pytest.fixture
    def design_document(self, protocol):
        document = sample_data.build_document(sla={})
        second = document["contracts"][0] | {"name": "refunds", "protocol": protocol}
        if protocol == "websocket":
            second |= {"operations": [], "errors": [], "policy": {}, "definition": {"frames": [{"name": "refund"}]}}
        document["contracts"].append(second)
        return document

    @pytest.mark.long("monitoring")
    @pytest.mark.parametrize("protocol", ["rest", "websocket"])
    def test_one_contract_does_not_speak_for_the_other(self, service):
        service.run(good=100)
        assert service.read_badge() == []

    @pytest.mark.long("monitoring")
    @pytest.mark.parametrize("protocol", ["rest"])
    def test_the_calls_of_both_are_added(self, service):
        service.run(good=20, contracts=["payments-api", "refunds"])
        assert (service.read_badge(), service.read_figures()["calls"].value) == (["Calls work"], "40")
