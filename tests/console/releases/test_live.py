"""The live status page and its actions: release, promote, schedule, roll back and override."""

import re
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone
from django.utils.html import escape

from registry.authoring import revisions
from registry.catalog import entries as catalogs
from registry.delivery.features import parse_features
from registry.delivery.reports import ShareRequest
from registry.models import Environment, Integration, Override, Person, Release, Revision, ScheduledRelease, SignOff
from registry.monitoring.promises import storing
from registry.releases import instances, overrides, releases
from registry.releases.instances import Breaker, Counters, IntegrationReport, Refusal
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.console.marks import read
from tests.queries import QueryLimit
from tests.registry.releases.live_steps import PATCH, approve_next
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

SLUG = "orders-to-payments"
LIVE = f"/integrations/{SLUG}/live/"


@pytest.fixture
def send_report(approved: Integration, catalog: sample_data.Catalog) -> Any:
    """`send_report("one", release=1)` reports an instance in production, at the present time or `ago`."""

    def report(name: str, ago: timedelta = timedelta(), features: str = "", **fields: Any) -> None:
        now = timezone.now() - ago
        instances.report(
            system=catalog.systems["order-service"],
            environment=catalog.environments["production"],
            instance=name,
            sdk="python 0.1",
            started_at=now - timedelta(seconds=20),
            integrations={SLUG: IntegrationReport(**fields)},
            features=parse_features(features),
            now=now,
        )

    return report


@shared_fixture
def second(just_now: None, approved: Integration, ann: Person, sign: Any) -> Revision:
    """Version 1.1, which every environment serves as release 2."""
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    return Revision.objects.get(integration=approved, major=1, minor=1)


@pytest.mark.long("releases")
def test_board_shows_each_instance_status(send_report: Any, second: Revision, mallory: Person) -> None:
    send_report("a", release=2, content_hash=second.content_hash)
    send_report("b", release=1)
    send_report("c", release=1, refused=Refusal(2, "total_ms is odd"))
    send_report("d", timedelta(minutes=4), release=2)
    send_report("e")
    send_report("f", release=2, content_hash="0" * 64)
    page = sign_in(mallory).get(LIVE)
    page_text = text(page)
    for expected in (
        "Behind Still on release 1, which was replaced",
        "Refused release 2: total_ms is odd",
        "Silent for 4 minutes , last on release 2",
        "Unknown reports no release",
        "Other content reports 2, but with other settings",
        "a Order Service 1.1 Up to date",
        "b Order Service 1.0 Behind",
        "e Order Service Not known",
        "f Order Service Not known",
        "1 of 5 instances uses 1.1 1 refused 1 with other content 1 behind 1 silent 1 unknown",
    ):
        assert " ".join(expected.split()) in page_text.replace("\xa0", " "), expected
    storing.refresh()
    assert "Other settings in 2 of 5 instances" in text(sign_in(mallory).get("/problems/"))


@pytest.mark.long("releases")
def test_the_first_card_says_who_has_the_version_and_who_released_it(send_report, approved, mallory):
    browser = sign_in(mallory)
    assert read(browser.get(LIVE), "#uptake") == ["1.0 is live in Production No instance is reporting"]
    send_report("a", release=1)
    send_report("b", release=1)
    page = browser.get(LIVE)
    update = browser.get(LIVE, headers={"HX-Request": "true", "HX-Target": "board"})
    assert read(page, "#uptake") == read(update, "#uptake[hx-swap-oob]") == ["2 of 2 instances use 1.0"]
    last_signer = SignOff.objects.latest("pk").person
    assert f"by {last_signer.name}, with the last signature." in read(page, ".last-release")[0]


def test_live_page_shows_the_breaker_and_no_charts(send_report: Any, ann: Person) -> None:
    breaker = Breaker("open", datetime.now(UTC) - timedelta(minutes=5))
    counted = Counters(calls=120, failures=30)
    send_report("a", release=1, counters={"payments-api": counted}, breakers={"payments-api": breaker})
    page = sign_in(ann).get(LIVE).content.decode()
    assert "/charts/" not in page
    assert "Breaker open" in page
    assert "style=" not in page.split("<main")[1]


@pytest.mark.long("releases")
def test_a_contract_without_a_breaker_shows_none(send_report, approved, ann, sign):
    breaker = Breaker("closed", datetime.now(UTC))
    send_report("a", release=1, counters={"payments-api": Counters(calls=120)}, breakers={"payments-api": breaker})
    assert "Breaker closed" in text(sign_in(ann).get(LIVE))
    approve_next(approved, ann, sign, lambda policy: policy.pop("circuit_breaker"))
    page = text(sign_in(ann).get(LIVE))
    assert "Breaker closed" not in page and "last hour" in page


def test_htmx_request_returns_only_the_board(approved: Integration, ann: Person) -> None:
    for address in (LIVE, "/problems/"):
        part = sign_in(ann).get(address, headers={"HX-Request": "true", "HX-Target": "board"}).content.decode()
        assert re.search(r'<div[^>]*\sid="board"', part)
        assert "<main" not in part


@pytest.mark.long("releases")
def test_board_query_count_is_constant(send_report: Any, ann: Person) -> None:
    client = sign_in(ann)
    send_report("first", release=1)
    limit = QueryLimit(25)
    with limit:
        client.get(LIVE)
    for number in range(60):
        send_report(f"n{number}", release=1)
    with limit:
        page = client.get(LIVE)
    assert "Not all instances are shown. Show more" in text(page)


def test_an_override_is_marked_at_its_values_and_ended_beside_them(
    approved: Integration, catalog: sample_data.Catalog, oncall: Person
) -> None:
    client = sign_in(oncall)
    assert "overridden, was" not in text(client.get(LIVE))
    override = overrides.begin(approved, catalog.environments["production"], patch=PATCH, reason="x", by=oncall)
    page = client.get(LIVE)
    assert "Max retries 0 overridden, was 2" in text(page)
    assert "Forced Open overridden, was not set" in text(page)
    assert "Total timeout 10 s Retry" in text(page)
    assert "overridden, was" not in text(client.get(f"{LIVE}?environment=staging"))
    assert f'action="{LIVE}overrides/{override.pk}/"' in page.content.decode()


@pytest.mark.long("releases")
@pytest.mark.parametrize(("seen", "reloads"), [(1, True), (2, False)])
def test_the_page_reloads_when_other_settings_go_live(second: Revision, ann: Person, seen: int, reloads: bool) -> None:
    response = sign_in(ann).get(LIVE, {"seen": seen}, headers={"HX-Request": "true", "HX-Target": "board"})
    assert ("HX-Refresh" in response.headers) == reloads


@pytest.mark.long("releases")
def test_rollback_shows_the_values_that_an_override_hides(second, zoe, oncall, approved) -> None:
    patch = {"contracts": {"payments-api": {"timeouts": {"total_ms": 8_000}}}}
    overrides.begin(approved, Environment.objects.get(slug="staging"), patch=patch, reason="x", by=oncall)
    page = text(sign_in(zoe).get(f"{LIVE}roll-back/?environment=staging&to=1"))
    assert "Total timeout 8 s 10 s" in page
    assert "override in Staging stays until" in page


@pytest.mark.long("releases")
def test_rollback_shows_what_breaks_outside_the_settings(approved, ann, zoe, sign) -> None:
    operations = approved.in_force.document["contracts"][0]["operations"]
    approve_next(approved, ann, sign, None, operations=[*operations, {"method": "GET", "path": "/refunds"}])
    page = text(sign_in(zoe).get(f"{LIVE}roll-back/?environment=staging&to=1"))
    design_changes, _, _ = page.partition("What changes in the design")[2].partition("What changes for services")
    assert "Breaking" in design_changes and "GET /refunds" in design_changes


@pytest.mark.long("releases")
def test_rollback_requires_a_reason(second: Revision, zoe: Person, approved: Integration) -> None:
    client = sign_in(zoe)
    address = f"{LIVE}roll-back/?environment=staging&to=1"
    for start in (f"{LIVE}?environment=staging", reverse("changes", args=[SLUG])):
        assert f'href="{escape(address)}"' in client.get(start).content.decode()
    page = client.get(address)
    assert "time limit for the whole call 9 s → 10 s" in text(page)
    form_data = form(page, "roll-back")
    assert form_data == {"plan": page.context["plan"].digest, "reason": ""}
    without_reason = client.post(address, form_data)
    assert (without_reason.status_code, "Is missing. Write a few words." in without_reason.content.decode()) == (
        400,
        True,
    )
    rolled_back = client.post(address, form_data | {"reason": "Too fast"}, follow=True)
    assert "1.0 is live again in Staging." in text(rolled_back)
    assert "Roll back…" not in text(rolled_back), "there is no older version"
    stale = client.post(address, form_data | {"reason": "Too fast"})
    assert stale.status_code == 409
    assert "1.0 is already live in Staging." in text(stale)
    assert client.get(f"{LIVE}diff/?environment=staging&to=3").status_code == 200


@pytest.mark.long("releases")
def test_promotion_runs_now_or_is_scheduled_and_cancelled(
    approved: Integration, second: Revision, zoe: Person, ada: Person
) -> None:
    later = catalogs.save_environment(
        slug="later", name="Later", position=9, promoted_from=Environment.objects.get(slug="production"), by=ada
    )
    client = sign_in(zoe)
    assert "Promote 1.1…" in client.get(f"{LIVE}?environment=later").content.decode()
    address = f"{LIVE}release/?environment=later"
    form_data = form(client.get(address))
    assert form_data.items() >= {"version": "1.1", "when": "now", "due_at": "", "reason": ""}.items()
    invalid = client.post(address, form_data | {"when": "later", "due_at": "tomorrow"})
    assert (invalid.status_code, "Is not a date and time" in invalid.content.decode()) == (400, True)
    due_at = (datetime.now(UTC) + timedelta(hours=5)).strftime("%Y-%m-%dT%H:%M")
    client.post(address, form_data | {"when": "later", "due_at": due_at, "reason": "Quiet"})
    scheduled = ScheduledRelease.objects.get()
    assert (scheduled.environment, scheduled.revision, scheduled.due_at.strftime("%Y-%m-%dT%H:%M")) == (
        later,
        second,
        due_at,
    )
    page = client.get(f"{LIVE}?environment=later")
    assert "1.1 goes live in 5 hours" in text(page)
    client.post(f"{LIVE}scheduled/{scheduled.pk}/cancel/")
    scheduled.refresh_from_db()
    assert scheduled.state == "cancelled"
    promoted = client.post(address, form_data, follow=True)
    assert "1.1 is live in Later." in promoted.content.decode()
    assert Release.objects.get(environment=later).kind == "promoted"
    assert "1.1 is live in Later already" in text(client.get(address))


@pytest.mark.slow
def test_on_call_override_is_shown_on_every_page(approved: Integration, oncall: Person, zoe: Person) -> None:
    client = sign_in(oncall)
    address = f"{LIVE}override/?environment=production"
    form_data = form(client.get(address))
    assert (form_data["minutes"], form_data["retry.max_retries"]) == ("60", "2")
    wrong = client.post(address, form_data | {"retry.max_retries": "many", "rate_limit.requests_per_minute": "1"})
    assert wrong.status_code == 400
    redisplayed = form(wrong)
    assert (redisplayed["retry.max_retries"], redisplayed["rate_limit.requests_per_minute"]) == ("many", "1")
    assert "Is not a whole number." in wrong.content.decode() or "Is missing." in wrong.content.decode()
    beyond = client.post(address, form_data | {"retry.max_retries": "11", "reason": "x"})
    assert "Is more than 10. Write 10 or less." in beyond.content.decode()
    changes = {"retry.max_retries": "0", "circuit_breaker.forced": "open", "reason": "The bank is down"}
    response = client.post(address, form_data | changes, follow=True)
    assert "Production is overridden until" in response.content.decode()
    override = Override.objects.get()
    assert override.patch == PATCH
    for url in (f"/integrations/{SLUG}/", "/integrations/", LIVE):
        assert "Overridden" in client.get(url).content.decode(), url
    assert f"{LIVE}overrides/{override.pk}/" in client.get("/problems/").content.decode()
    again = client.post(address, form_data | changes)
    assert (again.status_code, Override.objects.count()) == (302, 1), "a double click changes nothing"
    assert client.post(address, form_data | changes | {"minutes": "480"}).status_code == 409
    page = client.get(f"{LIVE}overrides/{override.pk}/")
    assert "is forced open" in text(page)
    assert "maximum attempts per call 3 → 1" in text(page)
    client.post(f"{LIVE}overrides/{override.pk}/", {"act": "end", "note": "Back"})
    override.refresh_from_db()
    assert override.end_note == "Back"
    assert client.post(f"{LIVE}overrides/{override.pk}/", {"act": "review"}).status_code == 403
    assert "and needs a review" in text(sign_in(zoe).get(LIVE))
    response = sign_in(zoe).post(f"{LIVE}overrides/{override.pk}/", {"act": "review", "note": "Fine"}, follow=True)
    assert "Override reviewed" in text(response)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("address", "status"),
    [
        ("release/?environment=production", 403),
        ("roll-back/?environment=production&to=1", 403),
        ("override/?environment=production", 403),
        ("release/?environment=none", 404),
        ("diff/?environment=production&to=99", 404),
        ("diff/?environment=%00&to=1", 404),
        ("diff/?environment=production&to=1&from=x", 404),
        ("overrides/9/", 404),
    ],
)
def test_user_without_rights_cannot_release_roll_back_or_override(
    approved: Integration, mallory: Person, address: str, status: int
) -> None:
    client = sign_in(mallory)
    assert client.get(LIVE + address).status_code == status
    if status == 403:
        assert client.post(LIVE + address, {"reason": "x", "minutes": "60"}).status_code == 403


@pytest.mark.long("releases")
def test_release_diff_shows_changes_from_the_previous_release(
    approved: Integration, second: Revision, ann: Person, oncall: Person
) -> None:
    production = Environment.objects.get(slug="production")
    overrides.begin(approved, production, patch=PATCH, reason="x", by=oncall)
    client = sign_in(ann)
    first = client.get(reverse("releases-diff", args=[SLUG]) + "?environment=production&to=2")
    assert "10 s" in text(first)
    assert "9 s" in text(first)
    forced = text(client.get(reverse("releases-diff", args=[SLUG]) + "?environment=production&to=3&view=side"))
    assert "payments-api : is forced open" in forced
    back = text(client.get(reverse("releases-diff", args=[SLUG]) + "?environment=production&from=3&to=2"))
    assert "no longer forced open" in back
    assert releases.get_in_force(approved, production) is not None


def test_a_release_is_checked_before_it_is_made(approved: Integration, ann: Person, zoe: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    address = reverse("release", args=[SLUG])
    page = sign_in(zoe).get(f"{address}?environment=production&version={draft.version}").content.decode()
    assert page.count('class="mark is-broken"') == 1
    assert "Version 1.1 is not approved." in page


def test_an_expiry_is_credited_to_no_person(
    approved: Integration, catalog: sample_data.Catalog, oncall: Person
) -> None:
    client, changes_url = sign_in(oncall), f"/integrations/{SLUG}/changes/"
    production = catalog.environments["production"]
    overrides.end(overrides.begin(approved, production, patch=PATCH, reason="Down", by=oncall), by=oncall)
    assert "by the registry" not in text(client.get(changes_url))
    override = overrides.begin(approved, production, patch=PATCH, reason="Down again", by=oncall)
    overrides.expire_due(at=override.expires_at)
    assert text(client.get(changes_url)).count("by the registry") == 1


def test_the_menu_offers_to_wait_longer(approved: Integration, oncall: Person) -> None:
    assert f"{LIVE}wait-longer/?environment=production" in sign_in(oncall).get(LIVE).content.decode()


def test_administrator_sets_the_promotion_source(approved: Integration, ada: Person) -> None:
    client = sign_in(ada)
    address = "/environments/production/edit/"
    form_data = form(client.get(address))
    staging = Environment.objects.get(slug="staging")
    saved = client.post(address, form_data | {"promoted_from": str(staging.pk)}, follow=True)
    assert "released by promotion from Staging" in text(saved)
    assert form(client.get(address))["promoted_from"] == str(staging.pk)
    circle = client.post(
        "/environments/staging/edit/",
        form(client.get("/environments/staging/edit/"))
        | {"promoted_from": str(Environment.objects.get(slug="production").pk)},
    )
    assert "Is promoted from this one" in circle.content.decode()
    assert "By promotion from Staging" in text(client.get("/environments/"))


@shared_fixture
def with_newer_settings(just_now: None, approved: Integration, ann: Person, sign: Any) -> None:
    def change(policy: dict[str, Any]) -> None:
        policy["rate_limit"]["shared_by_instances"] = True
        policy["operations"] = [{"operation": "export", "path": "/export", "timeouts": {"total_ms": 60_000}}]

    approve_next(approved, ann, sign, change)


@pytest.mark.long("releases")
def test_board_says_which_instances_ignore_which_setting(
    send_report: Any, with_newer_settings: None, ann: Person
) -> None:
    send_report("old", release=2)
    send_report("older", release=2)
    send_report("partial", features="operations", release=2)
    shares = {"payments-api": ShareRequest(600, share_ppm=465_000)}
    send_report("new", features="operations, shared-limits", release=2, shares=shares)
    page = text(sign_in(ann).get(LIVE))
    assert "2 instances ignore operation policies and shared limits. 1 instance ignores shared limits." in page
    assert page.count("Ignores") == 3
    assert "Ignores operation policies and shared limits." in page
    assert "46.5 % share of the rate limits of payments-api" in page and "a minute if the registry" not in page
    shares = {"payments-api": ShareRequest(600, share_ppm=5_000)}
    send_report("new", features="operations, shared-limits", release=2, shares=shares)
    assert "Only 3.0 calls a minute if the registry is unreachable." in text(sign_in(ann).get(LIVE))


@pytest.mark.long("releases")
def test_one_operation_is_overridden(with_newer_settings: None, oncall: Person) -> None:
    address = f"{reverse('override-new', args=[SLUG])}?environment=production&operation=export"
    client = sign_in(oncall)
    assert form(client.get(address))["timeouts.total_ms"] == "60000"
    client.post(address, {"timeouts.total_ms": "90000", "reason": "A large export", "minutes": "60"})
    operations = {"export": {"timeouts": {"total_ms": 90_000}}}
    assert Override.objects.get().patch == {"contracts": {"payments-api": {"operations": operations}}}
    assert "payments-api, export" in text(client.get(reverse("override", args=[SLUG, Override.objects.get().pk])))


@pytest.mark.slow
def test_board_warns_of_a_service_whose_own_timeout_is_too_short(send_report: Any, ann: Person) -> None:
    def report_timeout(name: str, timeout_ms: int | None, ago: timedelta = timedelta()) -> None:
        send_report(name, ago, release=1, breakers={"payments-api": Breaker("closed", timezone.now(), timeout_ms)})

    report_timeout("patient", None)
    report_timeout("hasty", 300)
    report_timeout("stopped", 100, timedelta(hours=1))
    page = text(sign_in(ann).get(LIVE))
    assert "A service keeps ending its calls to payments-api after 300 ms." in page
    assert page.count("Ends its calls") == 1
    report_timeout("hasty", None)
    assert "its calls to" not in text(sign_in(ann).get(LIVE))


@pytest.mark.long("releases")
def test_overrides_to_review_share_one_notice(approved: Integration, oncall: Person, zoe: Person) -> None:
    production = Environment.objects.get(slug="production")
    for number in range(5):
        overrides.end(
            overrides.begin(approved, production, patch=PATCH, reason=f"Outage {number}", by=oncall), by=oncall
        )
    page = text(sign_in(zoe).get(LIVE))
    shown, folded = page.split("3 more to review")
    assert (shown.count("needs a review"), folded.count("needs a review")) == (2, 3)
