"""A consumer wraps the message that failed. A retry sends the original, and recognizes it in the next envelope."""

import base64
import json

import pytest
from django.urls import reverse
from model_bakery import baker

from api.dead_letters.letters import serialize_redrive
from registry.dead_letters.content import envelopes
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.redrives import jobs, targets
from registry.dead_letters.redrives.holds import Hold
from registry.models import Broker, DeadLetterSource, Person, RedriveItem
from registry.support.errors import Conflict
from tests import background
from tests.console.browsing import text
from tests.registry.dead_letters.brokers import on_call
from tests.registry.dead_letters.brokers.on_call import founder as founder
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import stream as stream

ORDER = {"number": 9007199254740993, "email": "jörg@example.com", "pin": 712}
BODY = json.dumps(ORDER, ensure_ascii=False)
ENVELOPES = {
    "string": {"originalMessage": BODY, "error": {"message": "No price", "stack": "RangeError: No price"}},
    "object": {"payload": ORDER, "errorMessage": "No price"},
    "Base64": {"data": base64.b64encode(BODY.encode()).decode(), "reason": "No price"},
    "record": {"record": {"key": "k", "value": {"type": "Buffer", "data": list(BODY.encode())}}, "error": "No price"},
    "own name": {"order": ORDER, "metadata": {"exception": "No price"}},
}


@pytest.fixture
def fail(founder, stream, settings):
    dead = f"{stream.name}.wrapped"
    stream.client.xgroup_create(dead, "nobody", mkstream=True)
    queues = on_call.add_broker(founder, settings.REDIS_URL, kind="redis-streams")
    on_call.submit(founder, queues, "pick", place=dead, team="Shop")

    def add_dead_letter(envelope, **headers):
        details = {"topic": stream.name, "consumer_group": "payment-workers", "attempts": 4, "failedAt": 1700000000.5}
        stream.client.xadd(dead, {"body": json.dumps(envelope | details), **headers})
        background.collect_all()
        return DeadLetterSource.objects.get()

    yield add_dead_letter
    stream.client.delete(dead)


def accept_suggestions(browser, source, **changes):
    page = browser.get(reverse("source-conventions", args=[source.pk]), {"suggest": 1})
    if page.context["form"]["is_original_base64"].value():
        changes["is_original_base64"] = "on"
    return on_call.submit(browser, page, "conventions", **changes)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("kind", ENVELOPES)
def test_suggested_conventions_open_the_envelope(founder, stream, fail, kind):
    source = fail(ENVELOPES[kind])
    assert "look like envelopes" in text(on_call.open_dialog(founder))
    accept_suggestions(founder, source)
    letter = source.letters.get()
    assert (letter.message, letter.consumer, letter.attempts) == ("No price", "payment-workers", 4)
    assert letter.died_at.year == 2023
    assert "9007199254740993" in on_call.retry(founder)
    background.drive_redrives()
    assert [message["body"] for message in stream.messages()] == [BODY]
    fail(ENVELOPES[kind])
    assert redriving.list_states(source) == ["returned", "open"]


@pytest.mark.long("dead_letters")
def test_envelope_is_only_sent_whole_if_a_person_chooses_that(founder, stream, fail):
    source = fail(ENVELOPES["string"])
    accept_suggestions(founder, source, original_message_field="")
    assert "Nothing was sent" in text(on_call.submit(founder, on_call.open_dialog(founder), "retry", act="send"))
    fail({"number": 2, "error": "No price"})
    on_call.retry(founder)
    background.drive_redrives()
    assert "looks like an envelope" in RedriveItem.objects.get(state="skipped").note
    dialog = on_call.submit(founder, on_call.open_dialog(founder), "retry", act="look", **{"include:envelopes": "on"})
    on_call.submit(founder, dialog, "retry", act="send")
    background.drive_redrives()
    assert ["originalMessage" in message["body"] for message in stream.messages()] == [False, True]


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("masked", [["data"], ["email", "data.pin"]])
def test_previews_of_the_original_are_masked(founder, fail, masked):
    DeadLetterSource.objects.update(masked=masked)
    source = fail(ENVELOPES["Base64"])
    pages = text(accept_suggestions(founder, source)) + text(on_call.open_dialog(founder))
    assert "What a redrive sends" in pages and "What the consumer receives" in pages
    assert "jörg" not in pages and ": 712" not in pages


@pytest.mark.parametrize(
    ("fields", "headers"),
    [
        ({"data": ORDER, "error": None}, ()),
        ({"message": "Hello", "error": "No recipient"}, ()),
        ({"id": 1, "customer": ORDER, "reason": "Changed her mind"}, ()),
        ({"data": ORDER, "error": "Declined"}, (("x-death", [{"queue": "payments", "reason": "rejected"}]),)),
    ],
)
def test_ordinary_message_is_no_envelope(fields, headers):
    source = DeadLetterSource(
        broker=Broker(kind="kafka"), error_class_header="", error_message_header="", stack_header=""
    )
    assert envelopes.guess_location(source, PlainPayload(json.dumps(fields).encode(), headers)) is None


def redrive_by_api(source, stream, included=()):
    if not source.destinations.exists():
        baker.make(source.destinations.model, source=source, topic=stream.name, topic_kind="stream")
    options = {
        "destination": stream.name,
        "included": included,
        "choices": {targets.ANY: stream.name},
        "by": Person.objects.get(last_login__isnull=False),
    }
    return jobs.create_draft(
        DeadLetterSource.objects.get(), {}, reason="Fixed", idempotency_key="k", starts=True, **options
    )


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("error_name", "headers", "suspected_count"),
    [("error", {"error": "database down"}, 0), ("", {}, 7), ("problem", {}, 7)],
)
def test_message_whose_error_is_not_read_from_its_body_is_only_suspected(
    stream, fail, error_name, headers, suspected_count
):
    DeadLetterSource.objects.update(error_message_header=error_name)
    events = [{"reason": "out_of_stock", "order": {"id": 1}}, {"error": "Declined", "data": ORDER}, *ENVELOPES.values()]
    for event in events:
        source = fail(event, **headers)

    job = redrive_by_api(source, stream, [Hold.SUSPECTED_ENVELOPES] if suspected_count else [])
    background.drive_redrives()

    assert len(stream.messages()) == job.plan["sending"] == 7
    assert (job.plan["suspected_envelopes"], job.plan["skipped_envelopes"]) == (suspected_count, 0)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("is_known_early", [True, False])
@pytest.mark.parametrize(
    "mapping",
    [{}, {"original_message_field": "other"}, {"original_message_field": "payload", "is_original_base64": True}],
)
def test_redrive_that_skips_envelopes_is_no_success(founder, stream, fail, mapping, is_known_early):
    DeadLetterSource.objects.update(error_message_header="errorMessage", **mapping)
    source = fail(ENVELOPES["object"])
    with pytest.raises(Conflict, match=r"All are left out.*: 1 is an un"):
        redrive_by_api(source, stream)
    fail({"number": 2}, errorMessage="No price")

    job = redrive_by_api(source, stream)
    if not is_known_early:
        source.letters.update(envelope="")
    background.drive_redrives()

    job.refresh_from_db()
    redrive = serialize_redrive(job, may_read=True)
    assert (job.plan["sending"], job.plan["skipped_envelopes"], len(stream.messages())) == (1, 1, 1)
    assert (redrive.state, redrive.progress.total, redrive.progress.sent) == ("finished", 2, 1)
    assert "1 message is skipped" in redrive.trouble
    assert "Finished: 1 skipped" in text(founder.get(reverse("redrive", args=[job.pk])))
