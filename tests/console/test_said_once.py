"""The margin, the inbox and the pages of systems say each thing once."""

import pytest
from django.core.cache import cache

from registry.models import Environment
from registry.review import reviews
from tests.change_sets import steps
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision, parse, read_text

pytestmark = pytest.mark.slow


@pytest.mark.long("authoring")
def test_the_margin_names_an_environment_that_is_behind_once_and_marks_only_the_edit(approved, ann, sign, catalog):
    def change_policy(document):
        policy = document["contracts"][0]["policy"]
        policy["timeouts"].update(connect_ms=321, total_ms=30_000)
        policy["retry"]["max_retries"] = 3

    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    sign(steps.submit_alone(steps.edit(SLUG, change_policy, ann), ann))
    window = Window(sign_in(ann))
    window.type("contracts.0.policy.retry.max_retries", "1")
    remarks = parse(window.client.get(DESIGN).content).select(".remark.is-live")
    assert list(map(read_text, remarks)) == [
        "1.0 is live in Production. What differs",
        "Max retries is currently 3 in Local and Staging",
    ]
    assert "321 ms" in text(window.client.get(remarks[0].a["href"]))


def test_the_inbox_names_an_approved_version_once(approved, ann, mallory):
    page = text(sign_in(ann).get("/"))
    assert "Approved: Orders to payments 1.0 It is live in" in page
    assert page.count("Orders to payments") == 1
    assert "Recently approved Orders to payments 1.0" in text(sign_in(mallory).get("/"))


def test_a_notice_keeps_what_its_title_lacks(review, ann, cora):
    reviews.request_changes(review, by=cora, comment="Orders to payments 0.1 is slow.")
    assert "requests changes to it: Orders to payments 0.1 is slow." in text(sign_in(ann).get("/?show=earlier"))


@pytest.mark.parametrize("url", ["/systems/payment-service/", "/teams/payments/"])
def test_a_page_without_traffic_says_so_once_and_shows_the_stated_load(approved, ann, url):
    load = load_revision().record.contracts[0].expected_requests_per_minute
    page = text(sign_in(ann).get(url))
    assert page.count("Not measured") == 1
    assert f"{load} a minute expected" in page


def test_a_tile_counts_the_teams_that_depend_on_it(approved, ann, monkeypatch):
    cache.clear()
    monkeypatch.setattr("console.catalog.map_views.MAX_DRAWN_SYSTEMS", 0)
    tiles = list(map(read_text, parse(sign_in(ann).get("/landscape/").content).select(".team-tiles li")))
    assert [tile for tile in tiles if "depend" in tile] == ["Payments 1 team depends on it Payment Service"]
