"""A rollback names every record that keeps the set's values, and a URL that is lost."""

import pytest

from registry.models import Release
from tests.change_sets import steps
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.long("review")
ROLL_BACK = "roll-back/?environment=production"


def read_rollback(person, slug, version):
    number = Release.objects.get(
        integration__slug=slug, environment__slug="production", revision__number=version
    ).number
    return text(sign_in(person).get(f"/integrations/{slug}/live/{ROLL_BACK}&to={number}"))


def test_a_later_version_is_named_if_it_has_the_values(three_records, ann, cora, paul, ivy, zoe, sign):
    steps.start(ann, values={"contracts[*].policy.timeouts.connect_ms": 50})
    steps.send_preview(ann)
    steps.work()
    steps.sign_all(ann, cora, paul, ivy, zoe)

    def approve(slug, **timeouts):
        draft = steps.edit(slug, lambda document: document["contracts"][0]["policy"]["timeouts"].update(timeouts), ann)
        sign(steps.submit_alone(draft, ann))

    approve("refunds", total_ms=11_000)
    approve("vouchers", connect_ms=400)
    assert "still live in Production for refunds." in read_rollback(zoe, "orders-to-payments", 1)
    page = steps.open_page(zoe, ROLL_BACK)
    assert "refunds keeps this set's values in 1.2" in text(page)
    assert "vouchers" not in text(page)
    [ticked] = steps.list_boxes(page)
    steps.post(zoe, ROLL_BACK, {"chosen": ticked, "reason": "Too short"})
    steps.work()
    afterwards = text(steps.open_page(zoe))
    assert afterwards.count("Production (1.2)") == 1
    assert "Roll back in Production" in afterwards


def test_a_rollback_warns_of_a_lost_url(approved, ann, zoe, sign):
    production_url = approved.in_force.document["contracts"][0]["base_urls"][-1]
    without_url = steps.edit(approved.slug, lambda document: document["contracts"][0]["base_urls"].pop(), ann)
    sign(steps.submit_alone(without_url, ann))
    with_url = steps.edit(
        approved.slug, lambda document: document["contracts"][0]["base_urls"].append(production_url), ann
    )
    sign(steps.submit_alone(with_url, ann))
    assert "payments-api has no URL for Production" in read_rollback(zoe, approved.slug, 2)
    assert "has no URL" not in read_rollback(zoe, approved.slug, 1)
