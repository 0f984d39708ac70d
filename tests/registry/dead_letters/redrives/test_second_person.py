"""What counts towards needing a second person, and what their approval changes."""

import pytest

from registry.dead_letters import actions, edits, second_person
from registry.dead_letters.redrives import jobs, recovery
from registry.models import Environment
from registry.set_up import organisation
from tests import letters, sample_data
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import gather


@pytest.fixture
def unapproved(source, start_redrive):
    letters.set_second_person_limit(source, 0)
    return gather(start_redrive(letters.create_letter(source), rate_per_minute=60)).job


@pytest.fixture
def colleague(cora):
    cora.groups.add(sample_data.get_group("on-call"))
    return cora


@pytest.mark.slow
def test_an_edit_after_the_plan_needs_an_approval(source, start_redrive, ops_on_call):
    letter = letters.create_letter(source)
    job = start_redrive()
    edits.edit(letter, body=None, headers=[], reason="Seen before", is_new_event=True, by=ops_on_call)
    assert (job.needs_second, gather(job).job.state) == (False, "awaiting_approval")


@pytest.mark.slow
def test_each_source_has_its_own_allowance(source, approved, ops_on_call):
    letters.set_second_person_limit(source, 1)
    other_source = letters.create_source(approved, source.broker, by=ops_on_call, topic=source.topic)
    for place in (source, other_source):
        letters.create_letter(place)
        assert gather(redriving.start_redrive(place, by=ops_on_call)).job.state == "canary"


def test_discards_count_only_for_the_person_who_made_them(source, ops_on_call, colleague):
    letters.set_second_person_limit(source, 1)
    actions.discard(source, [letters.create_letter(source).pk], reason="A test order", by=colleague)
    assert second_person.explain_for_discard(source, 1, by=ops_on_call) == ""


def test_archiving_first_does_not_hide_a_discard_from_the_count(source, ops_on_call):
    letters.set_second_person_limit(source, 1)
    keys = [letters.create_letter(source).pk]
    actions.archive(source, keys, reason="A test order", by=ops_on_call)
    actions.discard(source, keys, reason="A test order", by=ops_on_call)
    assert "discarded alone in the last 24 hours" in second_person.explain_for_discard(source, 1, by=ops_on_call)


def test_reviewing_alone_does_not_lift_the_rule_by_design(source, ops_on_call, ada):
    organisation.change(review_mode="alone", by=ada)
    Environment.objects.update(second_person=Environment.SecondPerson.BY_DESIGN)
    letters.set_second_person_limit(source, 1)
    assert second_person.explain_for_discard(source, 2, by=ops_on_call) == "there are more than 1"


@pytest.mark.slow
def test_an_approval_outlasts_a_pause(unapproved, ops_on_call, zoe):
    job = jobs.pause(jobs.approve(unapproved, by=zoe), by=ops_on_call)
    assert jobs.resume(job, by=ops_on_call).state == "canary"


@pytest.mark.slow
def test_the_messages_of_an_approved_redrive_are_uncertain_after_a_restore(unapproved, source, zoe):
    jobs.approve(unapproved, by=zoe)
    recovery.recover_after_restore(by=zoe)
    assert redriving.list_states(source) == ["uncertain"]


@pytest.mark.slow
def test_the_requester_can_return_to_the_approved_rate(unapproved, ops_on_call, zoe):
    job = jobs.change_rate(jobs.approve(unapproved, by=zoe), 10, by=ops_on_call)
    assert jobs.change_rate(job, 60, by=ops_on_call).rate_per_minute == 60


@pytest.mark.slow
def test_a_colleague_can_exceed_the_approved_rate(unapproved, colleague, zoe):
    assert jobs.change_rate(jobs.approve(unapproved, by=zoe), 61, by=colleague).rate_per_minute == 61
