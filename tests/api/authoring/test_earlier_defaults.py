"""The options for 0.6.0's answers. `tests/released/imports` compares the sheets with what that release made of them."""

import itertools
import json

import pytest
from integration_registry.__main__ import main

from registry.models import Compatibility, Integration, Review
from registry.services.authoring import landscape_imports, verdicts
from tests.released.behaviour.scripts.records import BASE, build_variant
from tests.released.behaviour.scripts.session import Session

SHEET = "From,To,Via\nKiosk,Ledger,Kafka\nDepot,Ledger,SFTP\nKiosk,Depot,REST\nBank,Depot,EDIFACT\n"
MOVED = json.dumps(build_variant({"contracts.0.base_urls.0.url": "https://payments.example.com/v2"}))


@pytest.mark.parametrize(
    ("is_on", "query", "sides"),
    [
        (False, "", "kiosk → ledger"),
        (False, "guess_sides=true", "ledger → kiosk · asynchronous"),
        (True, "", "ledger → kiosk · asynchronous"),
        (True, "guess_sides=false", "kiosk → ledger"),
    ],
)
def test_the_option_or_else_the_switch_decides_the_sides(ann, client_for, is_on, query, sides):
    Compatibility.objects.create(pk=1, follows_0_6=is_on)
    plan = client_for(ann).post(f"/api/v1/import/landscape?{query}", SHEET, "text/csv").json()
    assert plan["integrations"][0]["detail"] == sides


@pytest.mark.parametrize(
    ("first", "second"), list(itertools.permutations([{}, {"guesses_sides": True}, {"answers": {}}], 2)), ids=str
)
def test_a_longer_sheet_that_is_read_another_way_only_adds_its_new_row(ann, first, second):
    landscape_imports.apply(landscape_imports.build_plan(SHEET.encode(), "a.csv", by=ann, **first), by=ann)
    plan = landscape_imports.build_plan(f"{SHEET}Bank,Kiosk,Kafka\n".encode(), "a.csv", by=ann, **second)
    assert [row.action for row in plan.integrations] == ["exists", "exists", "exists", "exists", "create"]


@pytest.mark.slow
@pytest.mark.parametrize(("is_on", "default"), [(True, "breaking"), (False, "harmless")])
def test_the_option_or_else_the_switch_judges_a_base_url_but_not_in_a_review(db, tmp_path, is_on, default):
    session = Session("", tmp_path)
    session.approve("base", BASE)
    Compatibility.objects.create(pk=1, follows_0_6=is_on)
    expected_verdicts = {None: default, "compare": "breaking", "ignore": "harmless"}

    for choice, verdict in expected_verdicts.items():
        [step] = session.post("plan", files={"base.json": MOVED}, base_urls=choice)["items"]
        assert (step["verdict"], step["difference"]["verdict"]) == (verdict, verdict)
    session.post("apply", files={"base.json": MOVED}, submit=True, change_note="Moved", base_urls="compare")
    for choice, verdict in expected_verdicts.items():
        query = f"?base_urls={choice}" if choice else ""
        assert session.get(f"integrations/base/diff{query}")["verdict"] == verdict

    review = Review.objects.open().get()
    assert verdicts.judge_draft(Integration.objects.get().in_force, review.revision).name == "harmless"


@pytest.mark.slow
def test_the_command_line_can_fail_on_a_base_url(transactional_db, live_server, tmp_path, monkeypatch):
    session = Session(live_server.url, tmp_path)
    session.approve("base", BASE)
    monkeypatch.setenv("REGISTRY_TOKEN", session.token)
    (tmp_path / "base.json").write_text(MOVED)
    command = ["diff", str(tmp_path / "base.json"), "--fail-on", "breaking", "--url", live_server.url]

    assert (main(command), main([*command, "--base-urls", "compare"])) == (0, 1)
    Compatibility.objects.create(pk=1, follows_0_6=True)
    assert (main(command), main([*command, "--base-urls", "ignore"])) == (1, 0)
