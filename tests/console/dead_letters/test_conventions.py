"""A source says where its own code describes a failure, and sees the result before saving."""

import json
from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import conventions, payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.origins import Origin
from registry.dead_letters.redrives import messages
from registry.dead_letters.redrives.addressees import Addressee
from registry.models import DeadLetterSource, Environment
from registry.models.dead_letters.sources import FAILURE_CONVENTIONS
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit
from tests.states import shared_fixture

CONVENTIONS = {
    "error_message_header": "failure.text",
    "error_class_header": "X-Kind",
    "stack_header": "failure.frames",
    "origin_header": "Message.topic",
    "id_header": "ref",
    "removed_headers": "x-tries, x-host",
}


@shared_fixture
def source(approved, ops):
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind="kafka")
    return letters.create_source(approved, broker, by=ops, masked=["email"])


def build_message(number: int, topic: str = "orders.events") -> BrokerMessage:
    failure = {"text": "No account for ann@example.com", "frames": ["a.Missing: no", "\tat shop.Bill.run(B.java:1)"]}
    inner = json.dumps({"topic": topic, "email": "ann@example.com"})
    body = json.dumps({"ref": f"order-{number}", "failure": failure, "Message": inner})
    return BrokerMessage(str(number), body.encode(), (("x-kind", b"a.Missing"), ("X-Tries", b"3"), ("tenant", b"nl")))


def post(source, by, **fields):
    client, url = sign_in(by), reverse("source-conventions", args=[source.pk])
    return client.post(url, form(client.get(url), "conventions") | fields, follow=True)


@pytest.mark.long("dead_letters")
def test_the_preview_is_masked_and_saves_nothing(source, cora):
    letters.collect(source, build_message(1), build_message(2))
    page = text(post(source, cora, **CONVENTIONS, preview="0"))
    assert f"Error No account for {HIDDEN} Error class a.Missing Stack a.Missing: no" in page
    assert "Origin orders.events ID order-2" in page
    assert "X-Tries 3 Removed tenant nl {" in page
    assert "ann@example.com" not in page
    assert page.count("matches nothing") == 1
    assert "x-host matches nothing in the latest 2 stored messages." in page
    assert "ID order-1" in text(post(source, cora, **CONVENTIONS, preview="1"))
    assert DeadLetterSource.objects.get().id_header == ""
    client = sign_in(cora)
    with QueryLimit(15):
        client.get(reverse("source-conventions", args=[source.pk]))


def test_a_convention_cannot_show_a_masked_field(source, cora):
    letters.collect(source, build_message(1))
    page = text(post(source, cora, error_message_header="Message.email", stack_header="Message", preview="0"))
    assert f"Error {HIDDEN} Error class" in page
    assert "ann@example.com" not in page
    refused = post(source, cora, id_header="Message.email")
    assert (refused.status_code, "is masked" in text(refused).lower()) == (400, True)


def test_only_those_who_keep_the_source_see_the_form(source, mallory):
    assert sign_in(mallory).get(reverse("source-conventions", args=[source.pk])).status_code == 403


@pytest.mark.long("dead_letters")
def test_stored_and_new_messages_are_read_by_the_conventions(source, cora):
    letters.collect(source, build_message(1))
    assert "x-host matches nothing" in text(post(source, cora, **CONVENTIONS))
    refreshing.refresh_all()
    letters.collect(source, build_message(2), build_message(3, "payments"))
    stored = list(source.letters.order_by("pk"))
    assert [(letter.wire_id, letter.origin_conflict, letter.state) for letter in stored] == [
        ("order-1", "", "open"),
        ("order-2", "", "open"),
        ("order-3", "payments", "open"),
    ]
    assert stored[0].group == stored[1].group != stored[2].group
    assert (stored[0].message, stored[0].group.location) == (f"No account for {HIDDEN}", "shop.Bill.run")
    page = text(sign_in(cora).get(reverse("letter", args=[stored[0].pk])))
    assert "Reported by the source's header mapping" in page
    assert "ann@example.com" not in page


def build_outgoing(source, message, by):
    [letter] = letters.collect(source, message)
    attempt = letters.create_redrive_attempt(letter, by=by)
    return messages.build_outgoing(payloads.decrypt(letter), attempt, Origin(), Addressee(), deliveries=0)


def test_the_partition_is_known_before_there_is_a_destination(source):
    headers = (("__connect.errors.topic", b"stock"), ("__connect.errors.partition", b"2"))
    [letter] = letters.collect(source, BrokerMessage("1", b"{}", headers, key=b"k"))
    assert (letter.origin_conflict, letter.differences) == ("stock", [])


def test_own_headers_and_known_counters_are_not_sent_again(source, cora, oncall):
    sources.change_conventions(source, error_class_header="X-Kind", removed_headers=["x-tries"], by=cora)
    counters = (("retry-count", 3), ("deserialization-failure-data", b"x"))
    message = BrokerMessage("1", b"{}", (*build_message(1).headers, *counters))
    sent = build_outgoing(source, message, oncall)
    assert [name for name, _ in sent.headers if not name.startswith("x-registry-")] == ["tenant"]


def test_only_the_counter_of_a_task_changes():
    body = b'{"queue_name":"q", "actor_name":"a","args":[1.10,"\\/"],"options":{"retries":3 },"message_id":"m"}'
    assert messages.reset_retries(PlainPayload(body)).body == body.replace(b":3 ", b":0 ")
    celery_task = PlainPayload(b"[]", (("task", "a"), ("retries", 3)))
    assert messages.reset_retries(celery_task).headers == (("task", "a"), ("retries", 0))
    other = PlainPayload(b'{"options": {"retries": 3}, "actor_name": "a"}', (("retries", 3),))
    assert messages.reset_retries(other) == other


def test_causes_without_a_class_have_their_error_as_title_and_name_the_consumer(source, cora):
    common = (("reason_poisoned", "context deadline exceeded"), ("_watermill_message_uuid", "w-1"))
    handlers = ("tickets", "payouts")
    letters.collect(source, *(BrokerMessage(name, b"{}", (*common, ("handler_poisoned", name))) for name in handlers))
    client = sign_in(cora)
    page = text(client.get(reverse("source", args=[source.pk])))
    assert all(f"context deadline exceeded In {name}" in page for name in handlers)
    [letter] = client.get(reverse("source", args=[source.pk]), {"consumer": "payouts"}).context["page"].rows
    assert (letter.consumer, letter.wire_id) == ("payouts", "w-1")


@pytest.mark.parametrize(
    ("kind", "header", "was_read", "is_now"),
    [
        ("kafka", "__connect.errors.topic", False, True),
        ("kafka", "__streams.errors.topic", False, True),
        ("rabbitmq", "x-original-exchange", False, True),
        ("kafka", "error", True, True),
        ("kafka", "kafka_dlt-original-topic", False, False),
    ],
)
def test_the_time_of_a_failure_is_not_the_producers(source, kind, header, was_read, is_now):
    now = timezone.now()
    source.broker.kind = kind
    source.broker.save()
    DeadLetterSource.objects.update(read_through_at=now if was_read else None)
    message = BrokerMessage("1", b"{}", ((header, b"orders"),), placed_at=now - timedelta(days=3))
    [letter] = letters.collect(source, message)
    assert letter.died_at >= now if is_now else letter.died_at == message.placed_at


@pytest.mark.long("dead_letters")
def test_a_cleared_convention_leaves_no_value_in_a_cause(source, cora, mallory):
    post(source, cora, error_class_header="Message.topic")
    source.refresh_from_db()
    letters.collect(source, build_message(1, topic="WalnutError"))
    client, url = sign_in(mallory), reverse("cause", args=[source.pk, source.letters.get().group_id])
    assert "WalnutError" in text(client.get(url))
    post(source, cora, error_class_header="")
    refreshing.refresh_all()
    assert "WalnutError" not in text(client.get(url, follow=True))


NO_CONVENTIONS = dict.fromkeys((*FAILURE_CONVENTIONS, "id_header"), "")


def test_rascal_message_shows_its_error_and_gets_its_tries_again():
    route = {"originalRoutingKey": "order.placed", "restoreRoutingHeaders": True}
    table: Any = route | {"error": {"message": "No tax table"}, "recovery": {"billing": {"immediateNack": True}}}
    death: Any = ("x-death", [{"queue": "billing", "reason": "rejected"}])
    payload = PlainPayload(b"{}", (("rascal", table), death))
    assert conventions.read_failure(DeadLetterSource(**NO_CONVENTIONS), payload).message == "No tax table"
    assert messages.reset_retries(payload).headers == (("rascal", route), death)


@pytest.mark.parametrize(("masked", "is_shown"), [((), True), (("failure",), False), (("text",), False)])
def test_convention_can_lead_into_a_table_unless_it_is_masked(masked, is_shown):
    source = DeadLetterSource(**NO_CONVENTIONS | {"error_message_header": "failure.cause.text"}, masked=list(masked))
    payload = PlainPayload(b"{}", (("failure", {"cause": {"text": "No tax table"}}),))
    assert (conventions.mask_with_failure(source, payload).failure.message == "No tax table") == is_shown
