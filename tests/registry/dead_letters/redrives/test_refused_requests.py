"""Requests to start, approve or control a redrive that are refused."""

import pytest

from registry.access import permissions
from registry.dead_letters import destinations, sources
from registry.dead_letters.redrives import jobs, recovery, sending, waves
from registry.dead_letters.redrives.selector import Selector
from registry.models import Broker, DeadLetterSource, Person, RedriveJob
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters, sample_data


@pytest.fixture
def letter(source):
    return letters.create_letter(source)


@pytest.fixture
def draft_job(source, letter, ops_on_call):
    return jobs.create_draft(source, {"group": letter.group_id}, reason="Fixed", idempotency_key="1", by=ops_on_call)


@pytest.fixture
def cancelled_job(draft_job, ops_on_call):
    """The redrive as someone saw it before it was cancelled."""
    jobs.cancel(draft_job, reason="Too early", by=ops_on_call)
    return draft_job


@pytest.mark.parametrize(
    ("selector", "problem"),
    [
        ({"letters": list(range(1, 1_002))}, "letters: are more than 1,000"),
        ({"limit": 0}, "limit: is not a number of messages"),
        ({"limit": True}, "limit: is not a number of messages"),
    ],
)
def test_an_invalid_selection_is_refused(selector, problem):
    with pytest.raises(Invalid, match=problem):
        Selector.read(selector)


def test_a_request_cannot_add_a_destination(letter, start_redrive):
    with pytest.raises(Conflict, match="payroll is not an allowed destination"):
        start_redrive(letter, destination="payroll")


@pytest.mark.parametrize("model", [Broker, DeadLetterSource])
def test_a_draft_does_not_start_after_its_source_or_broker_was_switched_off(draft_job, ops_on_call, model):
    model.objects.update(is_active=False)
    with pytest.raises(Conflict, match="is switched off"):
        jobs.start(draft_job, by=ops_on_call)


def test_the_header_mapping_stays_while_a_draft_selects_by_cause(source, draft_job, paul):
    with pytest.raises(Conflict, match=f"Redrive {draft_job.pk} has not selected its messages yet"):
        sources.change_conventions(source, error_message_header="why", by=paul)
    assert DeadLetterSource.objects.get().error_message_header == ""


def test_a_cancelled_redrive_is_not_approved(cancelled_job, zoe):
    with pytest.raises(Conflict, match="This redrive is cancelled now"):
        jobs.approve(cancelled_job, by=zoe)


def test_a_cancelled_redrive_keeps_its_rate(cancelled_job, ops_on_call):
    with pytest.raises(Conflict, match="This redrive is cancelled now"):
        jobs.change_rate(cancelled_job, 1, by=ops_on_call)


def test_a_redrive_is_cancelled_once(cancelled_job, ops_on_call):
    with pytest.raises(Conflict, match="It is cancelled already"):
        jobs.cancel(cancelled_job, reason="Too early", by=ops_on_call)


def test_a_cancelled_redrive_has_no_wait_to_skip(cancelled_job, ops_on_call):
    with pytest.raises(Conflict, match="isn't waiting for its messages now"):
        waves.skip_wait(cancelled_job, reason="In the log", by=ops_on_call)


def test_only_people_on_call_skip_a_wait(draft_job, paul):
    with pytest.raises(NotAllowed, match="Only people on call can pause and resume"):
        waves.skip_wait(draft_job, reason="In the log", by=paul)


def test_only_approvers_confirm_a_restore(ops_on_call):
    with pytest.raises(NotAllowed, match="Only an approver can confirm that"):
        recovery.recover_after_restore(by=ops_on_call)


@pytest.mark.slow
def test_a_requester_who_is_no_longer_on_call_confirms_no_destination(source, letter, start_redrive, ops_on_call, paul):
    paul.groups.add(sample_data.get_group("on-call"))
    destinations.add(source, topic="refunds", by=paul)
    job = start_redrive(letter, destination="refunds", choices={"*": "refunds"})
    sending.advance(job.pk)
    ops_on_call.groups.clear()
    with pytest.raises(NotAllowed, match="A second person has to confirm a destination"):
        jobs.approve(job, by=Person.objects.get(pk=paul.pk))
    assert RedriveJob.objects.get().state == "awaiting_approval"


def test_neither_its_proposer_nor_an_external_person_confirms_a_destination(source, paul, cora):
    destinations.add(source, topic="refunds", by=paul)
    destination = source.destinations.get(topic="refunds")
    assert [permissions.may_confirm_destination(lead, destination) for lead in (paul, cora)] == [False, True]
    cora.groups.add(sample_data.get_group("approvers"))
    Person.objects.filter(pk=cora.pk).update(is_external=True)
    assert not permissions.may_confirm_destination(Person.objects.get(pk=cora.pk), destination)
