"""Whoever is affected signs, and only a person can say that words kept their meaning."""

import json

import pytest

from registry.models import Integration, Membership, Notice, Person, Review, System
from registry.review import approvals, reviews
from registry.set_up import organisation
from registry.support.errors import Conflict, NotAllowed
from tests.console.browsing import text
from tests.involved_systems.console_steps import open_submit_page, read_notice, read_review, submit_in_console
from tests.involved_systems.records import STEP, ZEBRA, build_document, build_saga
from tests.registry.review.signing_steps import ALL_FIVE, find_waiting, sign_as, submit
from tests.sample_data import DOCUMENT

THREE_PARTIES = build_document(parties=[*DOCUMENT["parties"], ZEBRA], saga=build_saga(service="Marked Kitchen"))
TWO = {"author": 1, "approver": 1}


@pytest.fixture
def approve(ann, kim, sign):
    def approve_with_both_providers(sections):
        review = submit(ann, **sections)
        sign(review)
        sign_as(review, "provider_lead", kim)

    return approve_with_both_providers


@pytest.mark.long("review")
def test_each_team_signs_its_own_part_of_a_first_version(draft, kim, ann, paul, sign):
    review = submit_in_console(ann, THREE_PARTIES)
    sign(review)
    assert find_waiting(review, paul, kim) == ["kim"]
    sign_off = sign_as(review, "provider_lead", kim)
    assert "saga" in sign_off.section_hashes
    assert "includes the saga" in sign_off.meaning
    assert Integration.objects.get().in_force == review.revision


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("sections", "leads"),
    [
        ({"saga": build_saga(service="Marked Kitchen", compensation="Refund")}, ["kim"]),
        ({"contracts": [DOCUMENT["contracts"][0] | {"expected_requests_per_minute": 150}]}, ["paul"]),
        ({"sla": {"support_hours": "Weekdays"}}, ["paul", "kim"]),
    ],
    ids=["step", "contract", "neither"],
)
def test_one_lead_does_not_sign_for_anothers_change(draft, kim, ann, paul, approve, sections, leads):
    approve(THREE_PARTIES)
    review = submit_in_console(ann, sections)
    assert (find_waiting(review, paul, kim), review.requirement["minimums"]) == (leads, ALL_FIVE)


@pytest.mark.parametrize("case", ["no lead", "another company", "the same lead"])
def test_a_team_that_cannot_sign_for_itself_is_signed_for(draft, kim, ann, paul, sign, case):
    if case == "another company":
        System.objects.filter(slug="zebra").update(is_external=True)
    else:
        Membership.objects.filter(person=kim).update(person=paul, is_lead=case == "the same lead")
    sign(submit_in_console(ann, THREE_PARTIES))
    assert Integration.objects.get().in_force


@pytest.mark.long("review")
def test_both_teams_sign_when_their_steps_swap(draft, ann, approve):
    steps = [STEP, STEP | {"name": "Serve", "service": "zebra"}]
    approve(THREE_PARTIES | {"saga": build_saga() | {"steps": steps}})
    review = submit_in_console(ann, {"saga": build_saga() | {"steps": steps[::-1]}})
    assert review.requirement["minimums"]["provider_lead"] == 2


@pytest.mark.long("review")
def test_a_rule_for_two_leads_can_still_be_met(draft, kim, ann, ada, sign, approve):
    approve(THREE_PARTIES)
    approvals.save_rule(name="Two", weight=1, minimums=ALL_FIVE | {"provider_lead": 2}, by=ada)
    review = submit_in_console(ann, {"saga": build_saga(service="zebra", action="PUT /meals")})
    sign(review)
    sign_as(review, "provider_lead", kim)
    assert Integration.objects.get().in_force == review.revision


@pytest.mark.slow
def test_an_older_review_keeps_its_signers_until_its_approver_asks_everyone(
    draft, kim, ann, paul, zoe, without_triggers
):
    review = submit(ann, **THREE_PARTIES)
    review.requirement = {"rule": "", "minimums": ALL_FIVE, "threads_block": True, "unasked_teams": ["payments"]}
    without_triggers(f"UPDATE registry_review SET requirement = '{json.dumps(review.requirement)}'")
    assert "saga" not in sign_as(review, "provider_lead", paul).section_hashes
    assert "not asked to sign for themselves: Payments" in read_review(zoe)
    assert "Ask for all signatures" not in read_review(paul)
    with pytest.raises(NotAllowed):
        reviews.ask_everyone(review, by=paul)
    read_review(zoe, act="ask-everyone", review=review.pk)
    new_round = Review.objects.open().get()
    assert new_round.requirement["minimums"] == ALL_FIVE | {"provider_lead": 2}
    with pytest.raises(Conflict, match="asked already"):
        reviews.ask_everyone(new_round, by=zoe)
    with pytest.raises(Conflict, match="has ended"):
        reviews.ask_everyone(review, by=zoe)


@pytest.mark.parametrize("is_external", [False, True])
def test_a_reader_that_is_no_party_hears_of_a_break_if_it_may_see_the_record(draft, kim, ann, sign, is_external):
    Person.objects.filter(pk=kim.pk).update(is_external=is_external)
    [event] = build_document()["events"]
    sign(submit(ann, **build_document(events=[event | {"consumed_by": ["zebra"]}])))
    submit(ann, events=[event | {"type": "com.example.meal.done.v2"}])
    texts = Notice.objects.filter(person=kim).values_list("text", flat=True)
    assert ["meal.done.v2" in notice for notice in texts] == ([] if is_external else [True])


@pytest.mark.long("review")
def test_a_lost_compensation_is_a_change_for_the_worse(draft, ann, paul, sign):
    sign(submit(ann, **build_document()))
    submit(ann, saga=build_saga(compensation="none needed"))
    assert "Cook: no longer undone when a later step fails" in read_notice(paul)


def build_texts(words):
    return {
        "step": {"saga": build_saga(notes=words)},
        "contract": {"contracts": [DOCUMENT["contracts"][0] | {"fallback": words}]},
        "note": {"notes": [{"title": "Units", "section": "events", "text": words}]},
    }


@pytest.fixture(params=["step", "contract", "note"])
def rewording(request, draft, ann, ada, sign):
    sign(submit(ann, **build_document(**build_texts("In cents")[request.param])))
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    return build_texts("In euros")[request.param]


@pytest.mark.long("review")
def test_without_the_tick_everyone_signs(rewording, ann, paul):
    assert submit_in_console(ann, rewording).requirement["minimums"] == ALL_FIVE
    assert "Breaking change: unknown" in read_notice(paul)


@pytest.mark.long("review")
def test_the_tick_stands_beside_the_words(rewording, ann):
    words = text(open_submit_page(ann, rewording))
    assert 0 < words.index("The new words mean the same") - words.index("euros") < 20


@pytest.mark.long("review")
def test_the_approver_reads_the_claim_and_the_leads_get_the_change(rewording, ann, cora, paul, zoe, ada):
    review = submit_in_console(ann, rewording, same_meaning="on")
    assert review.requirement["minimums"] == TWO
    assert f"{ann.name} says that the new words mean the same" in read_review(zoe)
    assert all("In cents → In euros" in read_notice(lead, "review.reworded") for lead in (cora, paul))
    new_round = reviews.restart(reviews.ask_everyone(review, by=zoe), by=ada, reason="New rules")
    assert new_round.requirement["minimums"] == ALL_FIVE
