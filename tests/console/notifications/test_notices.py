"""Notices, delegations, the requirements of reviews, and webhooks in the console."""

import socket
from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone
from model_bakery import baker

from console.review.forms import ApprovalRuleForm
from registry.models import ApprovalRule, Delegation, Delivery, Notice, Person, Review, Webhook
from registry.notifications import webhooks
from tests import background, sample_data
from tests.console import marks
from tests.console.browsing import edit, markup, text

pytestmark = pytest.mark.quick

WEBHOOK = {"name": "Chat", "url": "https://hooks.example.com/registry", "kinds": ["review.signed"], "is_active": "on"}


def get_html(response: Any) -> str:
    return str(response.content.decode())


@pytest.fixture
def by_cora(client: Client, cora: Person) -> Client:
    client.force_login(cora)
    return client


@pytest.fixture
def by_ada(client: Client, ada: Person) -> Client:
    client.force_login(ada)
    return client


# --- notices --------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_notice_redirects_to_its_subject_and_is_marked_read(review: Review, by_cora: Client, paul: Person) -> None:
    html = get_html(by_cora.get("/notices/", follow=True))
    assert "To sign: Orders to payments 0.1" in html
    own_notice = Notice.objects.get(person__username="cora")
    assert f'href="/notices/{own_notice.pk}/"' in html
    other = Notice.objects.get(person=paul)
    by_cora.post("/notices/", {"notice": [str(other.pk), "x", "9" * 30]})
    assert Notice.objects.filter(read_at__isnull=False).count() == 0
    assert by_cora.get(f"/notices/{other.pk}/").status_code == 404
    assert (
        by_cora.get(f"/notices/{own_notice.pk}/")["Location"]
        == "/integrations/orders-to-payments/review/?version=0.1&round=1&since=0"
    )
    assert Notice.objects.get(pk=own_notice.pk).read_at
    assert Notice.objects.filter(person=paul, read_at__isnull=True).exists()


def test_notice_count_stops_polling_after_sign_out(client: Client, db: None) -> None:
    response = client.get("/notices/count/", headers={"HX-Request": "true"})
    assert (response.status_code, "Signed out" in get_html(response)) == (286, True)
    assert client.get("/notices/count/")["Location"] == "/sign-in/?next=/"


def test_all_notices_are_marked_at_once(review: Review, by_cora: Client) -> None:
    by_cora.post("/notices/")
    assert not Notice.objects.filter(person__username="cora", read_at__isnull=True).exists()


@pytest.mark.slow
def test_mail_is_switched_off_and_on(by_cora: Client, cora: Person) -> None:
    edit(by_cora, "/account/mail/", {"news_mail": "at_once"}, page="/account/")
    cora.refresh_from_db()
    assert not cora.wants_mail
    edit(by_cora, "/account/mail/", {"wants_mail": "on", "news_mail": "at_once"}, page="/account/")
    cora.refresh_from_db()
    assert cora.wants_mail


# --- while away -----------------------------------------------------------------------------------------------------


def build_absence_form(to: Person, **given: str) -> dict[str, str]:
    today = timezone.now().date()
    defaults = {
        "away-delegate": str(to.pk),
        "away-starts_on": today.isoformat(),
        "away-ends_on": (today + timedelta(days=6)).isoformat(),
        "away-reason": "On leave",
    }
    return defaults | given


@pytest.mark.slow
def test_delegation_is_created_and_ended(by_cora: Client, cora: Person, mia: Person) -> None:
    response = by_cora.post("/account/away/", build_absence_form(mia), follow=True)
    last_day = timezone.now() + timedelta(days=6)
    assert f"Mia Marsh can sign for you until {last_day:%d %B %Y}." in get_html(response)
    assert f">{last_day:%-d %b %Y}</time>: On leave" in get_html(response)
    delegation = Delegation.objects.get()
    assert (delegation.holder, delegation.delegate, delegation.reason) == (cora, mia, "On leave")
    assert delegation.ends_at.date() == timezone.now().date() + timedelta(days=7)
    ended = by_cora.post(f"/account/away/{delegation.pk}/end/", follow=True)
    assert "Mia Marsh no longer signs for Cora Cole." in get_html(ended)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "message"),
    [
        ({"away-ends_on": "9999-12-31"}, "more than three months away"),
        ({"away-ends_on": "2020-01-01"}, "Is not after the start"),
        ({"away-ends_on": "2999-01-01"}, "Is more than three months away"),
        ({"away-ends_on": "soon"}, "Enter a valid date"),
        ({"away-delegate": "x"}, "Select a valid choice"),
        ({"away-reason": ""}, "This field is required"),
        ({"away-reason": "a\x00b"}, "Null characters"),
    ],
)
def test_invalid_delegation_shows_field_errors(
    by_cora: Client, mia: Person, overrides: dict[str, str], message: str
) -> None:
    response = by_cora.post("/account/away/", build_absence_form(mia, **overrides))
    assert response.status_code == 400
    assert message in get_html(response)
    assert not Delegation.objects.exists()


def test_user_cannot_end_another_users_delegation(by_cora: Client, paul: Person, mia: Person) -> None:
    now = timezone.now()
    delegation = baker.make(Delegation, holder=paul, delegate=mia, starts_at=now, ends_at=now + timedelta(days=1))
    assert by_cora.post(f"/account/away/{delegation.pk}/end/").status_code == 403
    assert by_cora.post("/account/away/999/end/").status_code == 404


# --- approval rules -------------------------------------------------------------------------------------------------


RULE = {"name": "Small changes", "weight": "10", "within": ["monitoring"], "threads_block": "on", "is_active": "on"}
MINIMUMS = {"author": "1", "consumer_lead": "0", "provider_lead": "0", "platform": "1", "approver": "1"}


@pytest.mark.slow
def test_administrator_edits_approval_rules_that_everyone_can_read(
    by_ada: Client, cora: Person, client: Client
) -> None:
    by_ada.post("/approval-rules/new/", RULE | MINIMUMS)
    rule = ApprovalRule.objects.get()
    assert (rule.within, rule.minimums) == (["monitoring"], {"author": 1, "platform": 1, "approver": 1})
    page = by_ada.get(f"/approval-rules/{rule.pk}/")
    assert {field["name"] for field in marks.select(page, "main [name]")} >= set(ApprovalRuleForm().fields)
    assert marks.select(page, "details[open] [name=within][checked]")
    edit(by_ada, f"/approval-rules/{rule.pk}/", RULE | MINIMUMS | {"approver": "2"})
    client.force_login(cora)
    html = markup(client.get("/approval-rules/"))
    assert "Small changes" in html
    assert "2 × Approver" in html
    assert "New rule" not in html
    assert client.get("/approval-rules/new/").status_code == 403


@pytest.mark.parametrize(
    ("overrides", "message"),
    [
        ({"author": "0"}, "Must be one"),
        ({"approver": "9"}, "less than or equal to 5"),
        ({"weight": "x"}, "Enter a whole number"),
        ({"within": ["nothing"]}, "Select a valid choice"),
        ({"name": " "}, "This field is required"),
    ],
)
def test_invalid_approval_rule_shows_field_errors(by_ada: Client, overrides: dict[str, Any], message: str) -> None:
    response = by_ada.post("/approval-rules/new/", RULE | MINIMUMS | overrides)
    assert response.status_code == 400
    assert message in get_html(response)
    assert not ApprovalRule.objects.exists()


# --- webhooks -------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_webhooks_secret_is_shown_once(by_ada: Client) -> None:
    response = by_ada.post("/webhooks/new/", WEBHOOK)
    assert "whsec_" in get_html(response)
    assert "no-store" in response["Cache-Control"]
    webhook = Webhook.objects.get()
    for url in (f"/webhooks/{webhook.pk}/", f"/webhooks/{webhook.pk}/edit/", "/connections/"):
        assert "whsec_" not in get_html(by_ada.get(url))
    edit(by_ada, f"/webhooks/{webhook.pk}/edit/", WEBHOOK | {"name": "Pipeline"})
    webhook.refresh_from_db()
    assert webhook.name == "Pipeline"


@pytest.mark.slow
def test_webhook_without_https_is_refused(by_ada: Client) -> None:
    response = by_ada.post("/webhooks/new/", WEBHOOK | {"url": "http://hooks.example.com/registry"})
    assert response.status_code == 400
    assert "Is not https" in get_html(response)


@pytest.mark.slow
def test_internal_webhook_address_is_refused_at_delivery(
    review: Review, by_ada: Client, sign: Any, settings: Any
) -> None:
    settings.WEBHOOK_NETWORKS = []
    with socket.create_server(("127.0.0.1", 0)) as receiver:
        by_ada.post("/webhooks/new/", WEBHOOK | {"url": f"https://127.0.0.1:{receiver.getsockname()[1]}/"})
        sign(review, "author")
        background.deliver_webhooks()
        receiver.setblocking(False)
        with pytest.raises(BlockingIOError):
            receiver.accept()
    page = by_ada.get(f"/webhooks/deliveries/{Delivery.objects.get().pk}/")
    assert "127.0.0.1, which is not a public address" in get_html(page)


def test_delivery_is_viewed_and_resent(by_ada: Client, ada: Person) -> None:
    webhook, _ = webhooks.save(name="Chat", url="https://hooks.example.com/", kinds=["review.signed"], by=ada)
    delivery = baker.make(Delivery, webhook=webhook, kind="review.signed", body='{"id":"<script>"}', state="given_up")
    html = get_html(by_ada.get(f"/webhooks/deliveries/{delivery.pk}/"))
    assert "Failed" in html
    assert "<script>" not in html.split("Request body")[1]
    assert "review.signed" in get_html(by_ada.get(f"/webhooks/{webhook.pk}/"))
    by_ada.post(f"/webhooks/deliveries/{delivery.pk}/")
    delivery.refresh_from_db()
    assert delivery.state == "waiting"


@pytest.mark.parametrize("url", ["/webhooks/new/", "/webhooks/1/", "/webhooks/deliveries/1/"])
def test_webhooks_are_for_administrators(by_cora: Client, url: str) -> None:
    assert by_cora.get(url).status_code == 403


@pytest.mark.parametrize("has_signed", [False, True])
def test_delegating_to_the_other_sides_lead_warns_of_the_waiting_review(by_cora, review, sign, paul, has_signed):
    if has_signed:
        sign(review, "provider_lead")
    page = by_cora.post("/account/away/", build_absence_form(paul), follow=True)
    assert f"{paul.name} can't sign Orders to payments 0.1 for you. Sign before you leave." in text(page)


@pytest.mark.parametrize("days_ahead", [0, 2])
def test_delegating_only_warns_of_what_the_delegate_cannot_sign(by_cora, review, cora, mia, days_ahead):
    cora.groups.add(sample_data.get_group("approvers"))
    starts_on = {"away-starts_on": (timezone.now() + timedelta(days=days_ahead)).date().isoformat()}
    page = by_cora.post("/account/away/", build_absence_form(mia, **starts_on), follow=True)
    warnings = [str(message) for message in page.context["messages"] if message.level_tag == "warning"]
    assert warnings == ["Mia Marsh can't sign for you as approver."]
