"""A sent message is only done with evidence. Without it, a person decides."""

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import retention
from registry.dead_letters.brokers import ATTEMPT, BrokerMessage
from registry.dead_letters.brokers.receipts import Evidence, Receipt
from registry.dead_letters.redrives import jobs, results, returns, waves
from registry.models import DeadLetterSource, RedriveJob
from registry.support.errors import NotAllowed
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.registry.dead_letters.redrives.progressing import run_cycles, wait
from tests.registry.dead_letters.redrives.redriving import get_future_time, list_states


@pytest.fixture
def letter(source, start_redrive):
    """A message that was sent."""
    sent_letter = letters.create_letter(source, body=b'{"order": 1, "total": 2.50}', key=b"a", ordering_key="a")
    assert run_cycles(start_redrive()).state == "finished"
    return sent_letter


@pytest.mark.long("dead_letters")
def test_unknown_result_keeps_its_content_and_a_late_acknowledgement_counts(letter, source, stream):
    wait()
    assert list_states(source) == ["uncertain"]
    assert retention.expire(source, get_future_time(days=90), 100) == 0
    stream.consume()
    wait()
    assert list_states(source) == ["presumed_resolved"]


@pytest.mark.long("dead_letters")
def test_consumer_can_still_report_it(letter, source):
    wait()
    assert returns.resolve(source.integration, [letter.redrive_attempts.get().pk]) == 1


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("accident", ["trimmed", "deleted", "dead letters dropped"])
def test_message_that_the_group_only_passed_is_not_done(letter, source, stream, accident):
    if accident == "trimmed":
        stream.client.xtrim(stream.name, maxlen=0, approximate=False)
    elif accident == "deleted":
        stream.client.delete(stream.name)
        stream.client.xgroup_create(stream.name, "payment-workers", mkstream=True)
    else:
        DeadLetterSource.objects.update(skipped_at=timezone.now())
    stream.client.xadd(stream.name, {"body": "a later message"})
    stream.consume()
    wait()
    assert results.decide_results(at=get_future_time()) == 0
    assert list_states(source) == ["uncertain"]


@pytest.mark.slow
@pytest.mark.parametrize(("act", "state"), [("all_done", "presumed_resolved"), ("all_reopened", "open")])
def test_person_decides_all_unknown_results(letter, source, ops_on_call, mallory, act, state):
    browser, url = sign_in(ops_on_call), reverse("redrive", args=[wait().pk])
    fields = form(browser.get(url), "unknown-results") | {"act": act, "note": "I read their log"}
    assert sign_in(mallory).post(url, fields).status_code == 403
    assert browser.post(url, fields | {"note": ""}).status_code == 400
    assert browser.post(url, fields).status_code == 302
    assert list_states(source) == [state]
    assert ("1 of 1 processed" in text(browser.get(url))) == (act == "all_done")


@pytest.mark.long("dead_letters")
def test_second_retry_is_judged_by_itself(letter, source, stream, ops_on_call, start_redrive):
    first_job = wait()
    browser, url = sign_in(ops_on_call), reverse("letter", args=[letter.pk])
    assert "Sent, result unknown. The consumer group payment-workers has not taken it" in text(browser.get(url))
    assert browser.post(url, {"act": "retry"})["Location"] == reverse(
        "redrive-new", args=[source.pk], query={"letters": letter.pk}
    )
    run_cycles(start_redrive())
    assert list_states(source) == ["published"]
    stream.consume()
    assert (jobs.get_progress(wait()).stayed_away, jobs.get_progress(first_job).stayed_away) == (1, 0)


@pytest.mark.long("dead_letters")
def test_unknown_result_does_not_hold_back_its_key(letter, source, start_redrive):
    wait()
    letters.create_letter(source, key=b"a", ordering_key="a")
    assert run_cycles(start_redrive()).state == "finished"


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("body", "key", "state"),
    [
        (b'{"order": 1, "total": 2.50}', b"a", "returned"),
        (b'{"total":2.5,"order":1,"error":"No price","failedAt":7}', None, "returned"),
        (b'{"order": 1, "total": 2.50}', b"b", "published"),
        (b'{"order": 2, "total": 2.50}', b"a", "published"),
    ],
)
def test_second_failure_is_recognized_without_headers(letter, source, body, key, state):
    letters.collect(source, BrokerMessage("900", body, key=key))
    assert list_states(source) == [state, "open"]


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    ("group", "state"), [("mailer", "presumed_resolved"), ("payment-workers", "uncertain"), ("", "uncertain")]
)
def test_only_its_own_consumer_puts_a_message_without_an_id_in_doubt(source, stream, start_redrive, group, state):
    DeadLetterSource.objects.update(consumer_header="group")
    letters.create_letter(source, wire_id="reg:1", consumer="payment-workers")
    run_cycles(start_redrive())
    stream.consume()
    letters.collect(source, BrokerMessage("900", b"other", (("stream", "other"), ("group", group), ("error", "boom"))))
    wait()
    assert list_states(source) == [state, "open"]


@pytest.mark.long("dead_letters")
def test_changed_message_with_the_attempt_number_leaves_the_result_unknown(letter, source, stream):
    letters.collect(source, BrokerMessage("900", b"changed", ((ATTEMPT, str(letter.redrive_attempts.get().pk)),)))
    stream.consume()
    wait()
    assert list_states(source) == ["uncertain", "open"]


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(("needs_evidence", "trouble"), [(True, waves.WAITING_FOR_PERSON.text), (False, "")])
def test_without_evidence_only_a_person_is_asked_and_a_program_sees_the_end(
    source, stream, start_redrive, needs_evidence, trouble
):
    job = run_cycles(start_redrive(*(letters.create_letter(source) for _ in range(3)), needs_evidence=needs_evidence))
    job.items.update(doubt="The broker would drop a second failure.")
    stream.consume()
    job = wait()
    assert (job.trouble, job.state == "finished") == (trouble, not needs_evidence)


@pytest.mark.long("dead_letters")
def test_only_the_consumer_or_a_person_answers_the_question(source, stream, start_redrive):
    first, *others = (letters.create_letter(source) for _ in range(3))
    job = run_cycles(start_redrive(first, *others, needs_evidence=True))
    results.record_receipt(
        job, Receipt(Evidence.UNTRACEABLE, "It may have been passed on."), [job.items.get(letter=first).pk]
    )
    assert wait().question == "not_known"
    stream.consume()
    assert (wait().question, list_states(source)) == ("not_known", ["uncertain", "queued", "queued"])
    returns.resolve(source.integration, [first.redrive_attempts.get().pk])
    assert run_cycles(job).state == "finished"


@pytest.mark.slow
def test_rate_of_a_running_retry_is_changed(source, start_redrive, ops_on_call):
    job = start_redrive(letters.create_letter(source), rate_per_minute=10)
    browser, url = sign_in(ops_on_call), reverse("redrive", args=[job.pk])
    assert "Write 1 to" in text(browser.post(url, {"act": "change_rate", "rate_per_minute": "fast"}))
    assert "Rate 90 per minute" in text(browser.post(url, {"act": "change_rate", "rate_per_minute": "90"}, follow=True))
    RedriveJob.objects.update(needs_second=True)
    with pytest.raises(NotAllowed):
        jobs.change_rate(job, 91, by=ops_on_call)
