"""Events are sent to webhooks with a signature and at least once, and every attempt is recorded."""

import base64
import hashlib
import hmac
import ipaddress
import json
import threading
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone
from model_bakery import baker

from registry.audit import chat_messages, events, webhook_queue
from registry.background import back_off
from registry.models import Delivery, DeliveryAttempt, Event, Integration, Notice, Person, Review, Webhook
from registry.notifications import deliveries, webhooks
from registry.operations import delivery_problems
from registry.review import reviews
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.withholding import acts
from tests import background, states
from tests.console.browsing import edit

pytestmark = pytest.mark.quick


class Receiver:
    """A real server that records requests, and responds as configured."""

    def __init__(self) -> None:
        self.got: list[tuple[dict[str, str], bytes]] = []
        self.status = 204
        self.retry_after = self.path = ""
        receiver = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                receiver.path = self.path
                receiver.got.append(({name.lower(): value for name, value in self.headers.items()}, body))
                self.send_response(receiver.status)
                self.send_header("Content-Length", "4")
                self.send_header("Retry-After", receiver.retry_after)
                self.end_headers()
                self.wfile.write(b"busy")

            def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.server.server_port}/hook"


@pytest.fixture
def restored_fixtures(db: None) -> states.Fixtures:
    """Disables the shared states, so that their events happen after the webhook is created."""
    return {}


@pytest.fixture
def receiver(settings: Any, empty_cache: None) -> Iterator[Receiver]:
    settings.WEBHOOK_NETWORKS = [ipaddress.ip_network("127.0.0.0/8")]
    server = Receiver()
    yield server
    server.server.shutdown()
    server.server.server_close()


@pytest.fixture
def hook(receiver: Receiver, ada: Person) -> tuple[Webhook, str]:
    return webhooks.save(
        name="Chat", url=receiver.url, kinds=["revision.submitted", "review.signed", "review.withdrawn"], by=ada
    )


def make_due(delivery: Delivery) -> None:
    Delivery.objects.filter(pk=delivery.pk).update(next_attempt_at=timezone.now() - timedelta(seconds=1))


@pytest.mark.long("authoring")
def test_event_is_delivered_as_a_signed_cloud_event(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, sign: Callable[..., None]
) -> None:
    sign(review, "consumer_lead")
    assert background.deliver_webhooks() == 2
    assert [json.loads(body)["type"] for _, body in receiver.got] == [
        "registry.revision.submitted",
        "registry.review.signed",
    ]
    headers, body = receiver.got[-1]
    event = Event.objects.filter(kind="review.signed").get()
    payload = json.loads(body)
    assert {name: payload[name] for name in ("specversion", "id", "subject", "datacontenttype")} == {
        "specversion": "1.0",
        "id": event.hash,
        "subject": event.subject,
        "datacontenttype": "application/json",
    }
    assert payload["source"].endswith("/registry")
    assert (payload["data"]["by"], payload["data"]["role"]) == ("Cora Cole", "consumer_lead")
    assert headers["content-type"] == "application/cloudevents+json; charset=utf-8"
    assert headers["webhook-id"] == event.hash
    _, secret = hook
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signed = f"{event.hash}.{headers['webhook-timestamp']}.".encode() + body
    expected = base64.b64encode(hmac.new(key, signed, hashlib.sha256).digest()).decode()
    assert headers["webhook-signature"] == f"v1,{expected}"
    assert abs(int(headers["webhook-timestamp"]) - timezone.now().timestamp()) < 60


@pytest.mark.long("authoring")
def test_unsubscribed_events_are_not_sent(hook: tuple[Webhook, str], integration: Integration) -> None:
    assert not Delivery.objects.exists()


@pytest.mark.slow
def test_rolled_back_event_is_not_sent(hook: tuple[Webhook, str], review: Review, cora: Person) -> None:
    before = Delivery.objects.count()
    with pytest.raises(NotAllowed):
        reviews.sign(review, role="approver", by=cora, password="cora", seen_hash=review.content_hash)
    assert Delivery.objects.count() == before


@pytest.mark.long("authoring")
def test_failed_delivery_is_retried_and_attempts_are_recorded(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review
) -> None:
    receiver.status = 503
    assert background.deliver_webhooks() == 0
    delivery = Delivery.objects.get()
    assert (delivery.state, delivery.attempts) == ("waiting", 1)
    assert delivery.next_attempt_at > timezone.now() + timedelta(seconds=5)
    assert background.deliver_webhooks() == 0
    receiver.status = 200
    make_due(delivery)
    assert background.deliver_webhooks() == 1
    delivery.refresh_from_db()
    assert (delivery.state, delivery.attempts) == ("delivered", 2)
    assert list(DeliveryAttempt.objects.values_list("status", "error")) == [(503, "Answered 503. busy"), (200, "")]
    assert [headers["webhook-id"] for headers, _ in receiver.got] == [delivery.event_id] * 2


@pytest.mark.slow
def test_delivery_is_given_up_and_can_be_resent_manually(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, ada: Person, ann: Person
) -> None:
    receiver.status = 500
    delivery = Delivery.objects.get()
    Delivery.objects.filter(pk=delivery.pk).update(attempts=deliveries.MAX_ATTEMPTS - 1)
    assert background.deliver_webhooks() == 0
    delivery.refresh_from_db()
    assert delivery.state == "given_up"
    receiver.status = 200
    with pytest.raises(NotAllowed):
        webhooks.redeliver(delivery, by=ann)
    webhooks.redeliver(delivery, by=ada)
    with pytest.raises(Conflict):
        webhooks.redeliver(delivery, by=ada)
    assert background.deliver_webhooks() == 1
    assert Event.objects.filter(kind="webhook.redelivered").count() == 1


@pytest.mark.long("authoring")
def test_an_address_that_fails_does_not_hold_up_the_others(
    hook: tuple[Webhook, str], receiver: Receiver, ada: Person, review: Review, ann: Person, settings: Any
) -> None:
    other, _ = webhooks.save(name="Gone", url="http://127.0.0.1:9/", kinds=["review.withdrawn"], by=ada)
    background.deliver_webhooks()
    baker.make(Delivery, webhook=other, kind="review.withdrawn", next_attempt_at=timezone.now(), _quantity=3)
    reviews.withdraw(review, by=ann, reason="x")
    assert background.deliver_webhooks() == 1
    assert DeliveryAttempt.objects.filter(delivery__webhook=other).count() == 1
    assert len(receiver.got) == 2


@pytest.mark.long("authoring")
def test_internal_address_is_never_contacted(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, settings: Any
) -> None:
    settings.WEBHOOK_NETWORKS = []
    assert background.deliver_webhooks() == 0
    assert (
        DeliveryAttempt.objects.get().error == "Not connected: 127.0.0.1 is at 127.0.0.1, which is not a public address"
    )
    assert receiver.got == []


@pytest.mark.slow
def test_secret_is_returned_once_and_stored_sealed(hook: tuple[Webhook, str], ada: Person) -> None:
    webhook, secret = hook
    assert secret.startswith("whsec_")
    assert secret not in webhook.sealed_secret
    assert deliveries.decrypt_secret(webhook) == secret
    changed, again = webhooks.save(
        name="Chat", url=webhook.url, kinds=["review.signed"], is_active=False, by=ada, webhook=webhook
    )
    assert (again, changed.kinds, changed.is_active) == ("", ["review.signed"], False)
    assert deliveries.decrypt_secret(changed) == secret
    assert secret not in "".join(Event.objects.values_list("data", flat=True))


@pytest.mark.slow
def test_invalid_webhook_is_refused_by_field(receiver: Receiver, ada: Person, ann: Person) -> None:
    with pytest.raises(Invalid) as raised:
        webhooks.save(name=" ", url="http://hooks.example.com/", kinds=["nonsense"], by=ada)
    assert [problem.path for problem in raised.value.problems] == ["name", "url", "kinds"]
    with pytest.raises(NotAllowed):
        webhooks.save(name="Mine", url=receiver.url, kinds=["review.signed"], by=ann)


@pytest.mark.long("authoring")
def test_old_deliveries_are_pruned_unless_pending(hook: tuple[Webhook, str], review: Review) -> None:
    old = timezone.now() - timedelta(days=31)
    Delivery.objects.update(created_at=old)
    assert deliveries.prune() == 0
    background.deliver_webhooks()
    assert deliveries.prune() == 1


@pytest.mark.long("authoring")
def test_status_410_deactivates_the_webhook(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, ada: Person
) -> None:
    receiver.status = 410
    assert background.deliver_webhooks() == 0
    webhook = Webhook.objects.get()
    assert (webhook.is_active, Delivery.objects.get().state) == (False, "given_up")
    assert Event.objects.get(kind="webhook.changed").details["after"] == {"is_active": False}
    assert Notice.objects.get(kind="webhook.gone").person == ada


@pytest.mark.long("authoring")
@pytest.mark.parametrize(
    ("retry_after", "minimum", "maximum"),
    [("1800", 1_800, 1_800), ("Wed, 21 Oct 2099 07:28:00 GMT", 86_400, 86_400), ("soon", 10, 11), ("", 10, 11)],
)
def test_retry_after_delays_the_next_attempt(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, retry_after: str, minimum: float, maximum: float
) -> None:
    receiver.status, receiver.retry_after = 429, retry_after
    before = timezone.now()
    background.deliver_webhooks()
    after = timezone.now()
    next_at = Delivery.objects.get().next_attempt_at
    assert before + timedelta(seconds=minimum) <= next_at <= after + timedelta(seconds=maximum)


@pytest.mark.slow
def test_both_secrets_sign_during_rotation(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, ada: Person, ann: Person
) -> None:
    webhook, old = hook
    _, new = webhooks.replace_secret(webhook, by=ada)
    assert new != old
    background.deliver_webhooks()
    headers, body = receiver.got[-1]
    at = datetime.fromtimestamp(int(headers["webhook-timestamp"]), UTC)
    expected = [deliveries.build_signed_headers(secret, headers["webhook-id"], body, at) for secret in (new, old)]
    assert headers["webhook-signature"].split() == [signed["Webhook-Signature"] for signed in expected]

    Webhook.objects.update(replaced_until=timezone.now())
    webhooks.redeliver(Delivery.objects.get(), by=ada)
    background.deliver_webhooks()
    assert len(receiver.got[-1][0]["webhook-signature"].split()) == 1
    assert not {old, new} & set("".join(Event.objects.values_list("data", flat=True)).split('"'))
    with pytest.raises(NotAllowed):
        webhooks.replace_secret(webhook, by=ann)


@pytest.fixture
def chats(receiver, ada, catalog, settings):
    settings.PUBLIC_URL = "https://registry.example.com"
    same = {"name": "Chat", "url": f"{receiver.url}?sig=s3cret", "kinds": ["revision.submitted"], "by": ada}
    targets = (("slack", "payments"), ("teams", "payments"), ("slack", "platform"))
    return [webhooks.save(**same, format=name, team=catalog.teams[team])[0] for name, team in targets]


@pytest.mark.long("authoring")
def test_the_chats_of_a_party_get_a_link_to_the_review(chats, receiver, review):
    assert (background.deliver_webhooks(), receiver.path) == (2, "/hook?sig=s3cret")
    slack, teams = (json.loads(body) for _, body in receiver.got)
    url = "https://registry.example.com/integrations/orders-to-payments/review/"
    *_, note, link = slack["blocks"][0]["elements"][0]["elements"]
    assert (note, link["url"]) == ({"type": "text", "text": f"{review.change_note}\n"}, url)
    assert teams["attachments"][0]["content"]["actions"][0]["url"] == url
    assert receiver.got[0][0]["content-type"].startswith("application/json")


@pytest.mark.long("authoring")
def test_the_url_of_a_chat_is_never_shown_and_survives_an_edit(chats, client, ada):
    client.force_login(ada)
    chat, page = chats[0], reverse("webhook-edit", args=[chats[0].pk])
    assert "s3cret" not in f"{client.get(page).text} {list(Event.objects.values())} {list(Webhook.objects.values())}"
    assert edit(client, page, {"name": "New", "url": chat.url + "x", "kinds": chat.kinds}).status_code == 400
    edit(client, page, {"name": "New", "url": chat.url, "kinds": chat.kinds, "format": "cloudevents"})
    assert Webhook.objects.values_list("format", "sealed_url").get(name="New") == ("slack", chat.sealed_url)


@pytest.mark.long("authoring")
def test_groups_of_events_are_saved_as_single_events(chats, client, ada):
    client.force_login(ada)
    page, fields = reverse("webhook-edit", args=[chats[0].pk]), {"name": "New", "url": chats[0].url}
    assert "Choose at least one event." in edit(client, page, fields).text
    edit(client, page, fields | {"groups": "redrives", "kinds": "revision.submitted"})
    kinds = {"revision.submitted", "redrive.requested", "redrive.needs_person", "redrive.concluded"}
    assert set(Webhook.objects.get(name="New").kinds) == kinds
    initial = client.get(page).context["form"].initial
    assert (initial["groups"], initial["kinds"]) == (["redrives"], ["revision.submitted"])


@pytest.mark.slow
def test_the_webhooks_of_a_team_say_that_its_redrive_needs_approval(chats, hook):
    Webhook.objects.filter(format="cloudevents").update(team="payments")
    Webhook.objects.update(kinds=["redrive.requested"])
    for reason in ("", "more than 100 messages"):
        details = {"source": "dead", "topic": "orders", "further_topics": ["refunds"], "needs_second": reason}
        events.record("redrive.requested", by=None, subject="team/payments/production/source/1/redrive/7", data=details)
    assert sorted(Delivery.objects.values_list("webhook", flat=True)) == sorted([hook[0].pk, chats[0].pk, chats[1].pk])
    for delivery in Delivery.objects.exclude(webhook=hook[0]):
        assert "Redrive needs approval" in delivery.body and "From dead to orders, refunds" in delivery.body


def test_every_event_has_a_chat_message_in_which_names_stay_text():
    integration = Integration(slug="a", name="<!channel>")
    for kind in webhook_queue.KINDS:
        message = chat_messages.build_message(Event(kind=kind, subject="integration/a", data="{}"), integration)
        assert message.to_slack()["text"].startswith("&lt;!channel&gt;: ")
        assert "/integrations/a/" in message.url
    redrive = Event(kind="redrive.paused", subject="integration/a/production/source/1/redrive/7", data="{}")
    assert chat_messages.build_message(redrive, integration).url.endswith("/dead-letters/redrives/7/")


@pytest.mark.long("authoring")
@pytest.mark.parametrize(
    ("status", "states"),
    [
        *((status, [("given_up", 1), ("given_up", 1)]) for status in (301, 400, 401, 404, 413)),
        *((status, [("waiting", 1), ("waiting", 0)]) for status in (408, 429, 500, 503)),
    ],
)
def test_a_permanent_refusal_is_final_and_only_an_outage_pauses_the_webhook(hook, receiver, review, status, states):
    events.record("review.withdrawn", by=None, subject="second", data={})
    receiver.status = status
    with back_off.enforce():
        assert [background.deliver_webhooks(), background.deliver_webhooks()] == [0, 0]
    assert list(Delivery.objects.order_by("id").values_list("state", "attempts")) == states


@pytest.mark.slow
def test_an_unexpected_error_is_a_recorded_attempt(hook, receiver, review):
    Webhook.objects.update(sealed_secret=webhooks._encrypt("not Base64 é"))
    assert background.deliver_webhooks() == 0
    assert DeliveryAttempt.objects.get().error == "ValueError while sending. See the worker's log."
    assert Delivery.objects.get().next_attempt_at > timezone.now()


@pytest.mark.long("authoring")
def test_sending_again_ends_the_pause(hook, receiver, review, ada, django_capture_on_commit_callbacks):
    receiver.status = 503
    with back_off.enforce():
        background.deliver_webhooks()
        receiver.status = 204
        with django_capture_on_commit_callbacks(execute=True):
            webhooks.redeliver(Delivery.objects.get(), by=ada)
        assert background.deliver_webhooks() == 1


@pytest.mark.long("authoring")
def test_the_metrics_and_the_self_check_count_refused_and_waiting_events(hook, receiver, review, client):
    receiver.status = 400
    background.deliver_webhooks()
    events.record("review.withdrawn", by=None, subject="second", data={})
    Delivery.objects.update(created_at=timezone.now() - timedelta(minutes=5))
    metrics = client.get("/metrics").text
    assert 'registry_deliveries_given_up{channel="webhook"} 1.0' in metrics
    assert 'registry_deliveries_waiting{channel="webhook"} 1.0' in metrics
    assert 'registry_deliveries_given_up{channel="mail"} 0.0' in metrics
    assert [problem.text for problem in delivery_problems.list_all() if problem.path == f"/webhooks/{hook[0].pk}/"] == [
        "The webhook Chat didn't accept 1 event in the last 24 hours. Answered 400. busy.",
        "The webhook Chat has 1 event waiting, the oldest for 5 minutes.",
    ]


@pytest.mark.long("authoring")
def test_the_page_of_a_webhook_has_its_last_error_until_an_event_arrives(hook, receiver, review, ada, client):
    client.force_login(ada)
    receiver.status = 404
    background.deliver_webhooks()
    page = f"/webhooks/{hook[0].pk}/"
    assert "404" in client.get(page).context["last_error"]
    assert b"Failing" in client.get(reverse("connections")).content
    receiver.status = 204
    events.record("review.withdrawn", by=None, subject="second", data={})
    background.deliver_webhooks()
    assert client.get(page).context["last_error"] == ""
    assert b"Failing" not in client.get(reverse("connections")).content


@pytest.mark.long("authoring")
def test_a_waiting_delivery_goes_out_without_withheld_text(
    hook: tuple[Webhook, str], receiver: Receiver, review: Review, ada: Person, ann: Person
) -> None:
    reviews.withdraw(review, by=ann, reason="Ask Quillfeather")
    acts.withhold("Quillfeather", reason="A customer", by=ada)
    background.deliver_webhooks()
    _, body = receiver.got[-1]
    assert b"Quillfeather" not in body and b"A customer" in body
