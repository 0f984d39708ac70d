"""Redrives in the console: a plan first, one redrive even after a double click, and a second person if required."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import edits, ledger
from registry.dead_letters.redrives import jobs, recovery, results, sending
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    Event,
    Integration,
    Person,
    RedriveAttempt,
    RedriveJob,
)
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.letters import count_imbalance
from tests.on_call import ops_on_call as ops_on_call
from tests.queries import QueryLimit
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import in_waves as in_waves
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

TOPIC = "orders.events"
UNPROCESSABLE = "HTTP 400 VALIDATION_ERROR"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return redriving.build_document(TOPIC)


@shared_fixture
def source(approved: Integration, ops_on_call: Person) -> DeadLetterSource:
    return letters.create_source(
        approved, letters.create_broker(Environment.objects.get(slug="production")), by=ops_on_call, topic=TOPIC
    )


@pytest.fixture
def critical(source: DeadLetterSource) -> DeadLetterSource:
    Integration.objects.update(criticality="critical")
    return DeadLetterSource.objects.get(pk=source.pk)


@pytest.fixture(autouse=True)
def _broker_names_no_readers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets plans find no readers without asking the broker. Sending still fails, so redrives make no progress."""
    monkeypatch.setattr("registry.dead_letters.connecting.readers._fetch_readers", lambda route, letters: [])


def open_plan(client: Client, address: str, **fields: str) -> Any:
    """The messages don't say where they failed, so the topic is chosen."""
    return client.post(address, {"to:none": TOPIC, **fields})


def select_messages(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages. Nothing is sent, because its broker doesn't respond."""
    sending.advance(job.pk)
    job.refresh_from_db()
    return job


def build_plan_url(source: DeadLetterSource, **filters: Any) -> str:
    return reverse("redrive-new", args=[source.pk], query=filters or {"q": ""})


@pytest.mark.long("dead_letters")
def test_plan_previews_the_redrive_without_starting(source: DeadLetterSource, ops_on_call: Person) -> None:
    for _ in range(2):
        letters.create_letter(source)
    letters.create_letter(source, schema_problem="", key=b"order-1")
    letters.create_letter(source, message=UNPROCESSABLE)
    letters.create_letter(source, state="parked")
    client = sign_in(ops_on_call)
    # A message with a key makes the plan count again, once the broker has said whether it may replace a newer one.
    with QueryLimit(63):
        page = open_plan(client, build_plan_url(source))
    page_text = text(page)
    for expected in (
        "Redrive 3 of 5 messages",
        "1 must not be retried, says the design 400 VALIDATION_ERROR · needs a reason",
        "1 is not open",
        "50 % of the 600 requests per minute payments-api allows. At most 600.",
        "Pause when failures exceed % Share of the last 50 messages that failed again or were refused.",
    ):
        assert expected in page_text.replace("\xa0", " "), expected
    assert not re.search("second person|deduplication|schema|breaker", page_text), "Only what was found is listed."
    assert RedriveJob.objects.count() == 0
    assert {letter.state for letter in DeadLetter.objects.all()} == {"open", "parked"}


@pytest.mark.slow
def test_plan_describes_its_selection(source: DeadLetterSource, ops_on_call: Person) -> None:
    letter = letters.create_letter(source)
    page_text = text(sign_in(ops_on_call).get(build_plan_url(source, group=letter.group_id)))
    assert f"Cause: {letter.group}" in page_text


@pytest.mark.long("dead_letters")
def test_double_submit_starts_a_single_redrive(source: DeadLetterSource, ops_on_call: Person) -> None:
    letter_ids = [letters.create_letter(source).pk for _ in range(2)]
    letters.create_letter(source)
    client, address = sign_in(ops_on_call), build_plan_url(source, letters=",".join(map(str, letter_ids)))
    form_data = form(open_plan(client, address), "retry") | {"act": "send", "reason": "The provider is back"}
    first, second = client.post(address, form_data), client.post(address, form_data)
    job = RedriveJob.objects.get()
    assert first["Location"] == second["Location"] == f"/dead-letters/redrives/{job.pk}/"
    assert (job.state, job.selector["letters"], job.reason) == ("selecting", letter_ids, "The provider is back")
    another = form_data | {"idempotency_key": "another", "reason": "The provider\r\nis back"}
    assert client.post(address, another).status_code == 302
    assert RedriveJob.objects.get(idempotency_key="another").reason == "The provider is back"
    select_messages(job)
    late = client.post(address, form_data | {"idempotency_key": "late"})
    assert "Nothing was sent" in text(late)


@pytest.mark.long("dead_letters")
def test_invalid_plan_form_keeps_input_and_shows_field_errors(source: DeadLetterSource, ops_on_call: Person) -> None:
    letters.create_letter(source)
    client = sign_in(ops_on_call)
    form_data = form(open_plan(client, build_plan_url(source)), "retry") | {
        "act": "send",
        "rate_per_minute": "601",
        "reason": "Back",
    }
    fast = client.post(build_plan_url(source), form_data)
    assert (fast.status_code, "Is out of range. Write 1 to 600 messages per minute" in text(fast)) == (400, True)
    assert (form(fast, "retry")["rate_per_minute"], form(fast, "retry")["reason"]) == ("601", "Back")
    silent = client.post(
        build_plan_url(source), form_data | {"rate_per_minute": "6", "reason": " ", "stop_percent": "x"}
    )
    assert silent.status_code == 400
    assert "Is not a percentage. Write 1 to 100 per cent." in text(silent)
    assert (form(silent, "retry")["stop_percent"], form(silent, "retry")["idempotency_key"]) == (
        "x",
        form_data["idempotency_key"],
    )
    assert RedriveJob.objects.count() == 0


def test_estimated_time_follows_the_rate(source: DeadLetterSource, ops_on_call: Person) -> None:
    letters.create_letter(source)
    slow = open_plan(sign_in(ops_on_call), build_plan_url(source), rate_per_minute="1")
    assert slow.context["plan"].expected_seconds == 120 and "takes about 2 minutes" in text(slow)


@pytest.mark.long("dead_letters")
def test_do_not_retry_override_needs_a_reason_and_new_plan(source: DeadLetterSource, ops_on_call: Person) -> None:
    letters.create_letter(source, message=UNPROCESSABLE)
    client = sign_in(ops_on_call)
    page = open_plan(client, build_plan_url(source))
    assert "All are left out unless you include them: 1 must not be retried" in text(page)
    form_data = form(page, "retry") | {"act": "send", "include:do_not_retry": "on"}
    seen = client.post(build_plan_url(source), form_data)
    assert "The plan has changed: it now sends 1." in text(seen)
    assert "Redrive 1 message" in text(seen)
    unexplained = client.post(build_plan_url(source), form(seen, "retry") | {"act": "send"})
    assert "A reason is needed, because the design says not to send some of these." in text(unexplained)
    client.post(build_plan_url(source), form(seen, "retry") | {"act": "send", "reason": "The rule was wrong"})
    assert RedriveJob.objects.get().override_reason == "The rule was wrong"


@pytest.mark.slow
def test_user_not_on_call_views_but_cannot_control_redrives(
    source: DeadLetterSource, ops_on_call: Person, mallory: Person
) -> None:
    letter = letters.create_letter(source)
    job = select_messages(redriving.start_redrive(source, letter, by=ops_on_call, rate_per_minute=1))
    client = sign_in(mallory)
    assert client.get(build_plan_url(source)).status_code == 403
    assert client.post(build_plan_url(source), {"act": "send", "reason": "x"}).status_code == 403
    page = client.get(reverse("redrive", args=[job.pk]))
    assert page.status_code == 200
    assert 'name="act"' not in page.content.decode()
    for action in ("approve", "pause", "resume", "cancel", "start"):
        assert client.post(reverse("redrive", args=[job.pk]), {"act": action, "note": "x"}).status_code == 403, action
    assert client.post(reverse("redrive", args=[job.pk]), {"act": "destroy"}).status_code == 400
    assert client.get(reverse("redrives")).status_code == 200


@pytest.mark.slow
def test_critical_redrive_requires_second_approver(
    critical: DeadLetterSource, ops_on_call: Person, zoe: Person
) -> None:
    letters.create_letter(critical)
    client = sign_in(ops_on_call)
    page = open_plan(client, build_plan_url(critical))
    assert "Needs approval by a second person: Orders to payments is critical. Zoe Zimmer can approve it." in text(page)
    client.post(build_plan_url(critical), form(page, "retry") | {"act": "send", "reason": "Back"})
    job = select_messages(RedriveJob.objects.get())
    address = reverse("redrive", args=[job.pk])
    requester_page = client.get(address)
    assert "Zoe Zimmer can approve it." in text(requester_page)
    assert 'value="approve"' not in requester_page.content.decode()
    response = client.post(address, {"act": "approve"})
    assert (response.status_code, "Otto Ops requested it" in text(response)) == (403, True)
    client = sign_in(zoe)
    assert "Awaiting your approval 1" in text(client.get(reverse("redrives")))
    assert "Redrive 1 message of Orders to payments Production" in text(client.get("/"))
    assert "Back" not in text(client.get("/"))
    assert "Back" in text(client.get(address))
    approved_page = client.post(address, {"act": "approve", "note": "Fine"}, follow=True)
    assert "Approved. Sending starts now." in text(approved_page)
    job.refresh_from_db()
    assert (job.state, job.approved_by) == ("canary", zoe)


@pytest.mark.slow
def test_second_approver_sees_edits_with_author_reason_and_changes(
    source: DeadLetterSource, ops_on_call: Person, zoe: Person
) -> None:
    letter, unedited = letters.create_letter(source, headers=[("tenant", "blue")]), letters.create_letter(source)
    edit = edits.edit(
        letter, body='{"order": 2}', headers=[("tenant", "\u202ered")], reason="Wrong tenant", by=ops_on_call
    )
    client = sign_in(ops_on_call)
    planned = open_plan(client, build_plan_url(source))
    summary = f"Message {letter.pk} , Otto Ops: Wrong tenant (body; header tenant)"
    assert summary in text(planned)
    assert f'href="/dead-letters/letters/{letter.pk}/#edit-{edit.pk}"' in planned.content.decode()
    client.post(build_plan_url(source), form(planned, "retry") | {"act": "send", "reason": "Back"})
    job = select_messages(RedriveJob.objects.get())
    client, address = sign_in(zoe), reverse("redrive", args=[job.pk])
    page = client.get(address)
    assert "it contains an edited message. Review the edits" in text(page)
    assert f'href="/dead-letters/letters/{letter.pk}/#edit-{edit.pk}"' in page.content.decode()
    with QueryLimit(20):
        page = client.get(address, {"show": "edited"})
    assert [row.letter_id for row in page.context["page"].rows] == [letter.pk]
    assert "Otto Ops: Wrong tenant (body; header tenant)" in text(page)
    assert unedited.pk in [row.letter_id for row in client.get(address).context["page"].rows]
    assert "Edited 1 Otto Ops just now" in text(client.get(reverse("letter", args=[letter.pk])))


@pytest.mark.long("dead_letters")
def test_redrive_is_paused_resumed_and_cancelled_with_feedback(source: DeadLetterSource, ops_on_call: Person) -> None:
    many = [letters.create_letter(source) for _ in range(2)]
    job = select_messages(redriving.start_redrive(source, *many, by=ops_on_call, rate_per_minute=1))
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    paused = client.post(address, {"act": "pause", "note": "The bank\r\ncalled"}, follow=True)
    assert "Paused. The bank called" in text(paused)
    assert "Resumed." in text(client.post(address, {"act": "resume", "note": ""}, follow=True))
    silent = client.post(address, {"act": "pause", "note": " "}, follow=True)
    assert "Paused. By Otto Ops, without a reason." in text(silent)
    client.post(address, {"act": "resume"})
    stale = client.post(address, {"act": "resume", "note": "mine"})
    assert stale.status_code == 409
    assert "mine" in stale.content.decode()
    cancelled_page = client.post(address, {"act": "cancel", "note": "Another way"}, follow=True)
    assert "are open again." in text(cancelled_page)
    assert "every 3s" not in cancelled_page.content.decode()
    assert count_imbalance() == 0


@pytest.mark.long("dead_letters")
def test_page_with_form_errors_keeps_input_and_stops_refreshing(
    source: DeadLetterSource, ops_on_call: Person, mallory: Person
) -> None:
    job = select_messages(
        redriving.start_redrive(source, letters.create_letter(source), by=ops_on_call, rate_per_minute=1)
    )
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    assert "data-refreshes" in client.get(address).content.decode()
    silent = client.post(address, {"act": "cancel", "note": ""})
    assert silent.status_code == 400
    assert "“Reason” is missing. Write a few words. Nothing was changed." in text(silent)
    long = client.post(address, {"act": "cancel", "note": f"one\r\n{'x' * 500}"})
    assert "“Reason” is longer than 500 characters. Shorten it." in text(long)
    assert form(long)["note"].split() == ["one", "x" * 500]
    for page in (silent, long):
        body = page.content.decode()
        assert ("every 3s" in body, "data-refreshes" in body, 'aria-invalid="true"' in body) == (False, False, True)
    theirs = sign_in(mallory).post(address, {"act": "pause", "note": "Stop it"})
    assert "Your note: Stop it" in text(theirs)
    assert "data-refreshes" in sign_in(ops_on_call).get(address).content.decode()


@pytest.mark.long("dead_letters")
def test_running_redrive_page_refreshes_with_constant_query_count(
    source: DeadLetterSource, ops_on_call: Person
) -> None:
    first = select_messages(
        redriving.start_redrive(source, letters.create_letter(source), by=ops_on_call, rate_per_minute=1)
    )
    many = [letters.create_letter(source) for _ in range(30)]
    second = select_messages(redriving.start_redrive(source, *many, by=ops_on_call, rate_per_minute=1))
    client = sign_in(ops_on_call)
    limit = QueryLimit(10)
    for job in (first, second):
        with limit:
            page = client.get(reverse("redrive", args=[job.pk]))
    assert 'hx-trigger="every 3s"' in page.content.decode()
    part = client.get(
        reverse("redrive", args=[second.pk]), headers={"HX-Request": "true", "HX-Target": "redrive"}
    ).content.decode()
    assert re.match(r'\s*<div\s+id="redrive"', part)
    assert "<main" not in part
    assert 'aria-label="' in part
    assert "style=" not in part


@pytest.mark.long("dead_letters")
def test_finished_redrive_refreshes_until_its_return_window_ends(source: DeadLetterSource, ops_on_call: Person) -> None:
    client = sign_in(ops_on_call)
    limit = QueryLimit(15)
    for size in (3, 30):
        job = select_messages(
            redriving.start_redrive(source, *[letters.create_letter(source) for _ in range(size)], by=ops_on_call)
        )
        mark_all_sent(job)
        address = reverse("redrive", args=[job.pk])
        with limit:
            page = client.get(address)
    assert "30 of 30 sent" in text(page)
    read_at = timezone.now()
    job.items.update(read_at=read_at)
    page, until = client.get(address), read_at + timedelta(seconds=600)
    assert "30 of 30 delivered, watching" in text(page) and f"{until:%H:%M}" in text(page)
    assert 'hx-trigger="every 15s"' in page.content.decode()
    results.decide_results(at=until)
    page = client.get(address)
    assert (
        "30 of 30 taken, and not back within 10 minutes" in text(page) and "data-refreshes" not in page.content.decode()
    )


@pytest.mark.long("dead_letters")
def test_redrive_outcomes_are_counted_and_listed_separately(source: DeadLetterSource, ops_on_call: Person) -> None:
    dead_letters = [letters.create_letter(source) for _ in range(4)]
    job = select_messages(redriving.start_redrive(source, *dead_letters, by=ops_on_call))
    mark_all_sent(job)
    processed, returned, *presumed = (item.letter for item in job.items.select_related("letter"))
    ledger.move(processed, DeadLetter.State.RESOLVED)
    ledger.move(returned, DeadLetter.State.RETURNED)
    job.items.filter(letter=returned).update(came_back=True)
    redriving.mark_read()
    results.decide_results(at=redriving.get_future_time())
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    page = client.get(address)
    assert "2 of 4 taken, and not back" in text(page) and "Notifies Otto Ops" in text(page)
    assert [(part.state, part.count) for part in page.context["parts"] if part.count] == [
        ("processed", 1),
        ("stayed_away", 2),
        ("came_back", 1),
    ]
    assert ("may still" in text(page), "data-refreshes" in page.content.decode()) == (False, False)
    for show, label, expected in (
        ("processed", "processed", [processed]),
        ("stayed_away", "taken, not back", presumed),
        ("resolved", "reported as processed", [processed]),
        ("presumed_resolved", "done without a report", presumed),
        ("came_back", "failed again", [returned]),
        ("waiting", "waiting", []),
    ):
        assert (f'href="?show={show}#items"' in page.content.decode()) == (
            show in ("processed", "stayed_away", "came_back")
        )
        response = client.get(address, {"show": show})
        assert [row.letter_id for row in response.context["page"].rows] == [letter.pk for letter in expected]
        assert f"Messages: {label} All {'Message' if expected else 'None.'}" in text(response)
    assert len(client.get(address, {"show": "total"}).context["page"].rows) == 4


@pytest.mark.long("dead_letters")
def test_letter_history_mentions_a_repeated_failure_once(source: DeadLetterSource, ops_on_call: Person) -> None:
    letter = letters.create_letter(source)
    job = select_messages(redriving.start_redrive(source, letter, by=ops_on_call))
    simulate_lost_send(job, letter)
    RedriveAttempt.objects.update(state="returned", why="It failed again.")
    assert "Sent: It failed again." in text(sign_in(ops_on_call).get(reverse("letter", args=[letter.pk])))


def create_uncertain_redrive(source: DeadLetterSource, *, by: Person) -> tuple[RedriveJob, list[DeadLetter]]:
    """Return a redrive of two messages that may or may not have arrived."""
    DeadLetterSource.objects.update(unknown_policy="hold")
    both = [letters.create_letter(source) for _ in range(2)]
    job = select_messages(redriving.start_redrive(source, *both, by=by, rate_per_minute=1))
    for letter in both:
        simulate_lost_send(job, letter)
    return job, both


@pytest.mark.long("dead_letters")
def test_uncertain_messages_are_settled_manually_with_a_note(source: DeadLetterSource, ops_on_call: Person) -> None:
    job, both = create_uncertain_redrive(source, by=ops_on_call)
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk]) + "?show=uncertain"
    assert "It is unknown whether 2 messages were delivered." in text(client.get(reverse("redrive", args=[job.pk])))
    assert text(client.get(address)).count("Mark as delivered") == 2
    came = client.post(address, {"act": "arrived", "letter": both[0].pk, "note": "It is in their log"}, follow=True)
    assert f"Message {both[0].pk} counts as sent." in text(came)
    lost_one = client.post(address, {"act": "lost", "letter": both[1].pk, "note": "It is not"}, follow=True)
    assert f"Message {both[1].pk} waits to be sent again." in text(lost_one)
    assert [letter.state for letter in DeadLetter.objects.order_by("pk")] == ["published", "queued"]
    again = client.post(address, {"act": "lost", "letter": both[1].pk, "note": "x"})
    assert again.status_code == 409
    assert client.post(address, {"act": "lost", "letter": "٣", "note": "x"}).status_code == 404
    assert Event.objects.filter(kind="letter.settled").count() == 2


@pytest.mark.slow
def test_refused_settlement_keeps_the_note_in_its_own_form(source: DeadLetterSource, ops_on_call: Person) -> None:
    job, both = create_uncertain_redrive(source, by=ops_on_call)
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    form_data = {"act": "arrived", "letter": both[1].pk, "note": "x" * 501}
    response = client.post(address, form_data)
    assert "“How do you know?” is longer than 500 characters. Shorten it." in text(response)
    typed = dict(re.findall(r'<textarea\s+id="([^"]+)"[^>]*>([^<]*)</textarea>', response.content.decode()))
    items = {redrive_item.letter_id: f"why-{redrive_item.pk}" for redrive_item in job.items.all()}
    assert typed == {"note": "", "why-all": "", items[both[0].pk]: "", items[both[1].pk]: "x" * 501}
    client.post(address, form_data | {"note": "It is\nin their log"})
    late = client.post(address, form_data | {"note": "It is there"})
    assert (late.status_code, "Your note: It is there" in text(late)) == (409, True)
    assert job.items.get(letter=both[1]).note == "Decided by Otto Ops."


@pytest.mark.long("dead_letters")
def test_redrive_list_query_count_is_constant(source: DeadLetterSource, ops_on_call: Person) -> None:
    client = sign_in(ops_on_call)
    assert "No redrives yet" in text(client.get(reverse("redrives")))
    limit = QueryLimit(10)
    for size in (3, 30):
        for number in range(RedriveJob.objects.count(), size):
            letters.create_letter(source)
            jobs.cancel(redriving.start_redrive(source, by=ops_on_call), reason=f"Test {number}", by=ops_on_call)
        redriving.start_redrive(source, letters.create_letter(source), by=ops_on_call)
        with limit:
            page = client.get(reverse("redrives"))
    assert text(page).index("Under way") < text(page).index("Ended")


@pytest.mark.parametrize("query", ["letters=x", "letters=0", "group=-1", "since=yesterday", "letters=%00"])
def test_invalid_selection_query_returns_400_with_a_message(
    source: DeadLetterSource, ops_on_call: Person, query: str
) -> None:
    page = sign_in(ops_on_call).get(f"{reverse('redrive-new', args=[source.pk])}?{query}")
    assert page.status_code == 400
    assert "Invalid request" in text(page)


def mark_all_sent(job: RedriveJob) -> None:
    """Mark all messages of the redrive as sent, and the redrive as finished."""
    for item in job.items.select_related("letter"):
        ledger.move(item.letter, DeadLetter.State.PUBLISHING)
        ledger.move(item.letter, DeadLetter.State.PUBLISHED)
    job.items.update(state="sent", settled_at=timezone.now())
    RedriveJob.objects.filter(pk=job.pk).update(state="finished", ended_at=timezone.now())


def simulate_lost_send(job: RedriveJob, letter: DeadLetter) -> None:
    """Simulate a worker that died after it began to send and before the broker confirmed."""
    item, now = job.items.get(letter=letter), timezone.now()
    RedriveAttempt.objects.create(
        item=item, letter=letter, number=9, fence=1, wire_id=letter.wire_id, claimed_at=now, lease_until=now
    )
    job.items.filter(pk=item.pk).update(state="sending")
    letter.refresh_from_db()
    if letter.state == "queued":
        ledger.move(letter, DeadLetter.State.PUBLISHING)
    recovery.expire_attempts()


@pytest.mark.long("dead_letters")
def test_uncertain_messages_are_settled_together(source: DeadLetterSource, ops_on_call: Person) -> None:
    job, _ = create_uncertain_redrive(source, by=ops_on_call)
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    assert "Decide all 2 together" in text(client.get(address))
    outdated = client.post(address, {"act": "all_arrived", "seen": 3, "note": "They are in their log"})
    assert outdated.status_code == 409
    assert ">They are in their log</textarea>" in outdated.content.decode()
    page = client.post(address, {"act": "all_arrived", "seen": 2, "note": "They are in their log"}, follow=True)
    assert "2 messages are marked as delivered." in text(page)
    assert redriving.list_states(source) == ["published", "published"]
    sending.advance(job.pk)
    assert "2 of 2 sent" in text(client.get(address))


@pytest.mark.long("dead_letters")
def test_waiting_redrive_offers_to_stop_waiting(source: DeadLetterSource, ops_on_call: Person) -> None:
    both = [letters.create_letter(source) for _ in range(2)]
    job = select_messages(redriving.start_redrive(source, *both, by=ops_on_call))
    client, address = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    assert "Send the next batch now" not in text(client.get(address))
    simulate_lost_send(job, both[0])
    client.post(address, {"act": "arrived", "letter": both[0].pk, "note": "It is in the topic"})
    redriving.release_lease(job)
    sending.advance(job.pk)
    assert "Send the next batch now" in text(client.get(address))
    assert client.post(address, {"act": "skip_wait", "note": ""}).status_code == 400
    page = client.post(address, {"act": "skip_wait", "note": "It is in their log"}, follow=True)
    assert "The redrive continues without waiting" in text(page)


@pytest.mark.long("dead_letters")
def test_plan_estimates_hours_and_minutes(source: DeadLetterSource, ops_on_call: Person) -> None:
    for _ in range(70):
        letters.create_letter(source)
    page = open_plan(sign_in(ops_on_call), build_plan_url(source), rate_per_minute="1")
    assert "takes about 1 hour 11 minutes: one, then ten" in " ".join(text(page).split())


@pytest.mark.long("dead_letters")
def test_a_finished_redrive_names_its_failures_wherever_its_state_is_shown(
    source: DeadLetterSource, ops_on_call: Person
) -> None:
    job, (returned, refused) = create_uncertain_redrive(source, by=ops_on_call)
    now = timezone.now()
    job.items.filter(letter=returned).update(state="sent", came_back=True, settled_at=now)
    job.items.filter(letter=refused).update(state="refused", settled_at=now)
    RedriveJob.objects.update(state="finished", ended_at=now)
    for address in (reverse("redrive", args=[job.pk]), reverse("redrives"), reverse("source", args=[source.pk])):
        assert "Finished: 1 failed again and 1 refused" in text(sign_in(ops_on_call).get(address))


@pytest.mark.long("dead_letters")
def test_the_selection_is_shown_above_the_approval(
    critical: DeadLetterSource, ops_on_call: Person, zoe: Person, mallory: Person
) -> None:
    DeadLetterSource.objects.update(masked=["city"])
    for error_class in ("NoStockError", "NoStockError", "NoAddress"):
        letters.create_letter(critical, error_class=error_class, body=b'{"order": "SO-77", "city": "Malmo"}')
    letters.create_letter(critical, error_class="Unselected", state="parked")
    client, url = sign_in(ops_on_call), build_plan_url(critical)
    client.post(url, form(open_plan(client, url), "retry") | {"act": "send", "reason": "Back"})
    address = reverse("redrive", args=[select_messages(RedriveJob.objects.get()).pk])
    above, button, _ = text(sign_in(zoe).get(address)).partition("Approve and send")
    assert button and "2 messages: NoStockError" in above and "1 message: NoAddress" in above
    assert "SO-77" in above and "Malmo" not in above and "Unselected" not in above
    outsider_page = text(sign_in(mallory).get(address))
    assert "2 messages: NoStockError" in outsider_page and "SO-77" not in outsider_page
