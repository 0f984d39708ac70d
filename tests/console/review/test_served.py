"""A signature releases only what its signer saw, whatever the environments serve."""

import json
import re
from datetime import timedelta
from html import unescape

import pytest
from django.utils import timezone

from registry.models import Environment, Event, Integration, Release, Review, Revision, ScheduledRelease, SignOff
from registry.releases import overrides, releases, rollouts, schedules
from tests.console import marks
from tests.console.browsing import form, markup, text
from tests.console.review.releases import BASE, REVIEW, SIGN, SUBMIT, roll_back, start_draft, submit
from tests.fleet import Fleet
from tests.queries import QueryLimit
from tests.registry.releases.live_steps import approve_next
from tests.states import shared_fixture

pytestmark = pytest.mark.slow

FIRST_ROLES = ("author", "consumer_lead", "provider_lead", "platform")


@shared_fixture
def changed(approved, ann, sign):
    """Version 1.1 with two other timeouts, served everywhere."""
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(connect_ms=700, total_ms=9_000))
    return Integration.objects.get()


def get_environment(slug="production"):
    return Environment.objects.get(slug=slug)


def read_settings(slug="production"):
    return json.loads(bytes(Release.objects.filter(environment__slug=slug).latest("number").body))


@pytest.mark.long("review")
def test_the_release_page_says_that_it_undoes_a_roll_back(client, changed, ann, zoe, sign):
    roll_back(zoe)
    sign(submit(start_draft(ann), ann))
    client.force_login(zoe)
    page = text(client.get("/integrations/orders-to-payments/live/release/?environment=production"))
    assert "1.1 was rolled back in Production: “Checkouts time out”" in page
    assert "payments-api › Connect timeout is 700 ms again." in page
    assert "Release 1.2 and undo the rollback" in page


@pytest.mark.long("review")
def test_a_typo_fix_shows_the_roll_back_and_leaves_it_in_place(client, changed, ann, zoe, sign):
    roll_back(zoe)
    draft = start_draft(ann)
    client.force_login(ann)
    pages = [client.get(SUBMIT)]
    sign(submit(draft, ann), *FIRST_ROLES)
    client.force_login(zoe)
    pages += [client.get(REVIEW), client.get(SIGN)]
    for page in pages:
        assert "Production stays rolled back to 1.0." in text(page)
        assert "“Checkouts time out”" in text(page)
        assert "payments-api, Connect timeout 500 ms 700 ms rolled back" in text(page)
    assert "1.2 is approved and goes live in Local and Staging immediately." in text(pages[-1])
    signed = client.post(SIGN, form(pages[-1]) | {"password": "zoe"}, follow=True)
    assert "Version 1.2 is approved. It is not live in Production, which stays rolled back." in text(signed)
    assert (read_settings()["revision"], read_settings("staging")["revision"]) == ("1.0", "1.2")
    assert SignOff.objects.latest("pk").saw["served"]["production"]["is_held"]
    assert Event.objects.filter(kind="revision.approved").latest("pk").details["held"] == ["production"]

    sign(submit(start_draft(ann), ann))
    assert read_settings()["revision"] == "1.0"
    releases.publish(Revision.objects.latest("number"), get_environment(), by=zoe)
    sign(submit(start_draft(ann), ann))
    assert read_settings()["revision"] == "1.4"


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("edits", "version"),
    [
        ({"connect_ms": 500}, "1.0"),
        ({"name": "payments"}, "1.0"),
        ({"connect_ms": 600, "total_ms": 9_500}, "1.2"),
    ],
)
def test_only_a_change_of_all_rolled_back_values_ends_a_roll_back(changed, ann, zoe, sign, edits, version):
    roll_back(zoe)
    sign(submit(start_draft(ann, **edits), ann))
    assert read_settings()["revision"] == version


@pytest.mark.long("review")
def test_pages_have_a_fixed_number_of_queries(client, changed, ann, zoe):
    roll_back(zoe)
    submit(start_draft(ann), ann)
    client.force_login(zoe)
    with QueryLimit(25):
        client.get(SIGN)


@pytest.mark.long("review")
def test_a_roll_back_outlasts_an_override_and_a_restore(changed, ann, zoe, oncall, sign):
    roll_back(zoe)
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.end(overrides.begin(changed, get_environment(), patch=patch, reason="Down", by=oncall), by=oncall)
    releases.raise_epoch(by=zoe, at=timezone.now())
    sign(submit(start_draft(ann), ann))
    assert read_settings()["revision"] == "1.0"


@pytest.mark.long("review")
def test_a_rollout_that_was_rolled_back_is_not_repeated(client, changed, ann, zoe, sign):
    rollouts.roll_back(Fleet(zoe).start(), by=zoe, note="Errors rose")
    review = submit(start_draft(ann), ann)
    client.force_login(zoe)
    assert "“Errors rose”" in text(client.get(REVIEW))
    sign(review)
    assert read_settings()["revision"] == "1.0"


@pytest.mark.long("review")
def test_signers_see_that_the_approval_ends_a_rollout_and_a_schedule(client, changed, ann, zoe):
    Fleet(zoe).start()
    schedules.schedule(changed.in_force, get_environment(), due_at=timezone.now() + timedelta(days=1), by=zoe)
    submit(start_draft(ann, connect_ms=600, total_ms=9_500), ann)
    client.force_login(zoe)
    page = text(client.get(SIGN))
    assert "Zoe Zimmer’s rollout of 1.1 in Production ends. All instances get this version at once." in page
    assert "Zoe Zimmer’s schedule of 1.1 in Production will not run." in page
    assert "Connect timeout 500 ms 600 ms" in page


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("name", "sentence"),
    [("payments-api", "override in Production stays until"), ("payments", "override in Production ends")],
)
def test_signers_see_what_happens_to_an_override(client, changed, ann, zoe, oncall, sign, name, sentence):
    patch = {"contracts": {"payments-api": {"timeouts": {"connect_ms": 300}}}}
    overrides.begin(changed, get_environment(), patch=patch, reason="The bank is slow", by=oncall)
    review = submit(start_draft(ann, name=name), ann)
    client.force_login(zoe)
    page = text(client.get(SIGN))
    assert sentence in page
    assert "Connect timeout 300 ms" in page
    sign(review)
    assert ("override" in read_settings()) == (name == "payments-api")


@pytest.mark.long("review")
def test_an_environment_that_awaits_promotion_shows_all_it_lacks(client, approved, ann, zoe, sign):
    Environment.objects.filter(slug="production").update(
        release_policy="promote", promoted_from=get_environment("staging")
    )
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(connect_ms=700))
    submit(start_draft(ann), ann)
    client.force_login(zoe)
    page = text(client.get(REVIEW))
    assert "1.0 is live in Production. It gets the new version only when someone promotes it." in page
    assert "Connect timeout 500 ms 700 ms" in page


@pytest.mark.long("review")
def test_a_roll_back_after_the_page_was_opened_refuses_the_signature(client, changed, ann, zoe, sign):
    sign(submit(start_draft(ann, connect_ms=600, total_ms=9_500), ann), *FIRST_ROLES)
    client.force_login(zoe)
    opened_form = form(client.get(SIGN)) | {"password": "zoe"}
    roll_back(zoe)
    refused = client.post(SIGN, opened_form)
    assert (refused.status_code, read_settings()["revision"]) == (409, "1.0")
    assert "Not signed. The plan has changed" in text(refused)
    assert "Connect timeout 500 ms 600 ms" in text(refused)
    assert Review.objects.open().exists()
    client.post(SIGN, form(refused) | {"password": "zoe"})
    assert read_settings()["revision"] == "1.2"


@pytest.mark.long("review")
def test_the_forms_of_the_submit_and_review_pages_sign_after_a_roll_back(client, changed, ann, cora, zoe):
    roll_back(zoe)
    start_draft(ann)
    client.force_login(ann)
    fields = form(client.get(SUBMIT), "submit")
    reasons = {name: "It is a test." for name in fields if name.startswith("why:")}
    client.post(SUBMIT, fields | reasons | {"change_note": "Typo", "password": "ann"}, follow=True)
    client.force_login(cora)
    address = f"{REVIEW}sign/consumer_lead/"
    hidden_fields = re.findall(r'name="(review|seen|forecast|meaning)" value="([^"]+)"', markup(client.get(REVIEW)))
    client.post(address, {name: unescape(typed) for name, typed in hidden_fields} | {"password": "cora"})
    assert {sign_off.role for sign_off in Review.objects.open().get().sign_offs.all()} == {"author", "consumer_lead"}


@pytest.mark.long("review")
@pytest.mark.parametrize("rolled_back_in", ["production", "staging"])
def test_a_scheduled_release_does_not_undo_a_later_roll_back(changed, ann, zoe, sign, rolled_back_in):
    Environment.objects.filter(slug="production").update(
        release_policy="promote", promoted_from=get_environment("staging")
    )
    sign(submit(start_draft(ann), ann))
    newest, due_at = Revision.objects.latest("number"), timezone.now() + timedelta(days=1)
    schedules.schedule(newest, get_environment(), due_at=due_at, by=zoe)
    roll_back(zoe, rolled_back_in)
    assert schedules.release_due(at=due_at) == 0
    assert "was rolled back in" in ScheduledRelease.objects.get().outcome_note
    schedules.schedule(newest, get_environment(), due_at=due_at, by=zoe)
    assert schedules.release_due(at=due_at) == 1


@pytest.mark.long("review")
def test_publishing_releases_the_version_that_the_page_showed(client, changed, ann, zoe, sign):
    roll_back(zoe)
    client.force_login(zoe)
    address = f"{BASE}/live/release/?environment=production"
    page = client.get(address)
    sign(submit(start_draft(ann, total_ms=9_500), ann))
    client.post(address, form(page))
    assert read_settings()["revision"] == "1.1"


def test_a_failed_check_of_a_release_stands_first(client, changed, zoe):
    roll_back(zoe)
    client.force_login(zoe)
    page = client.get(f"{BASE}/live/release/?environment=production")
    first, *others = (mark["title"] for mark in marks.select(page, "[aria-labelledby=checks] > .rows .mark"))
    assert first == "Failed" and "Passed" in others
