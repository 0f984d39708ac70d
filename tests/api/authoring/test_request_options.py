"""A changed base URL is not compared, whatever the option `base_urls` says."""

import json

import pytest
from integration_registry.__main__ import main

from registry.accounts import tokens
from registry.authoring import verdicts
from registry.models import Integration, Review
from tests import sample_data

SLUG = "orders-to-payments"
MOVED = json.dumps(sample_data.build_document()).replace("payments.example.com/v1", "payments.example.com/v2")


@pytest.mark.long("authoring")
def test_the_api_and_the_review_give_one_verdict(approved, ann, client_for):
    client = client_for(ann)
    expected_verdicts = dict.fromkeys((None, "compare", "ignore"), "not_compared")

    def post(command, **options):
        body = json.dumps({"files": {f"{SLUG}.json": MOVED}, **options})
        return client.post(f"/api/v1/{command}", body, content_type="application/json").json()

    for choice, verdict in expected_verdicts.items():
        [step] = post("plan", base_urls=choice)["items"]
        assert (step["verdict"], step["difference"]["verdict"]) == (verdict, verdict)
    post("apply", submit=True, change_note="Moved", base_urls="compare")
    for choice, verdict in expected_verdicts.items():
        query = f"?base_urls={choice}" if choice else ""
        assert client.get(f"/api/v1/integrations/{SLUG}/diff{query}").json()["verdict"] == verdict

    review = Review.objects.open().get()
    assert verdicts.judge_draft(Integration.objects.get().in_force, review.revision).name == "not_compared"


@pytest.mark.slow
def test_the_command_line_can_fail_on_a_base_url(transactional_db, live_server, approved, ann, tmp_path, monkeypatch):
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=ann, by=ann)[1])
    file = tmp_path / f"{SLUG}.json"
    file.write_text(MOVED)
    command = ["diff", str(file), "--fail-on", "breaking", "--url", live_server.url]

    assert (main(command), main([*command, "--base-urls", "compare"])) == (1, 1)
