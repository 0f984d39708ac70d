"""The author of a change chooses neither its approval rule nor the teams that sign it."""

import pytest
from django.test import Client

from registry.accounts import machines
from registry.accounts.people import Access
from registry.authoring import revisions
from registry.catalog import entries
from registry.dead_letters import second_person
from registry.models import Integration, Membership, Notice, Review, Role, System, Team
from registry.review import approvals
from registry.signing import requirements
from registry.support.errors import NotAllowed
from tests import letters, sample_data
from tests.drafts import save_section
from tests.registry.review.signing_steps import ALL_FIVE, CONSUMER, PROVIDER, find_waiting, sign_as, submit

TREASURY = {"role": "provider", "system": "ledger", "team": "treasury", "contact": "treasury@example.com"}
REVIEW_PAGE = "/integrations/orders-to-payments/review/"


@pytest.fixture
def tess(catalog, ada):
    """The lead of the team treasury, which owns the system ledger."""
    lead = sample_data.create_person("tess", "Tess Trent")
    team = entries.save_team(slug="treasury", name="Treasury", leads=[lead], by=ada)
    entries.save_system(slug="ledger", name="Ledger", team=team, by=ada)
    return lead


def give_payments_to_treasury():
    System.objects.filter(slug="payment-service").update(team=Team.objects.get(slug="treasury"))


@pytest.mark.parametrize(
    ("condition", "change"),
    [
        ({"criticalities": ["medium"]}, {"criticality": "medium"}),
        ({"types": ["bidirectional"]}, {"type": "bidirectional"}),
    ],
    ids=["criticality", "type"],
)
def test_change_that_selects_a_lighter_rule_also_needs_the_old_rules_signatures(approved, ann, ada, condition, change):
    minimums = {"author": 1, "approver": 2}
    approvals.save_rule(name="Light", weight=10, minimums=minimums, threads_block=False, by=ada, **condition)
    draft = revisions.start_draft(approved, by=ann)
    draft = save_section(draft, "overview", draft.document["overview"] | change, by=ann, if_match=draft.etag)
    assert requirements.decide_requirement(approved.in_force, draft, ann) == {
        "rule": "Light",
        "previous_rule": "",
        "minimums": ALL_FIVE | {"approver": 2},
        "threads_block": True,
    }


def test_owner_in_the_catalog_signs_instead_of_the_named_team(draft, ann, paul, tess):
    give_payments_to_treasury()
    review = submit(ann)
    assert "team-not-owner" in [finding["code"] for finding in review.findings]
    assert find_waiting(review, paul, tess) == ["tess"]
    assert list(Review.objects.waiting_for_team("treasury")) == [review]
    assert not Review.objects.waiting_for_team("payments")
    assert Notice.objects.filter(person=tess).exists() and not Notice.objects.filter(person=paul).exists()
    with pytest.raises(NotAllowed, match=r"Only a lead of the provider's team signs this \(Treasury\)"):
        sign_as(review, "provider_lead", paul)
    assert sign_as(review, "provider_lead", tess).saw["teams"] == ["treasury"]


@pytest.mark.long("review")
def test_removed_team_and_its_successor_both_sign(approved, ann, ada, paul, tess, sign, client):
    second_lead = sample_data.create_person("tom", "Tom Trent")
    Membership.objects.create(team=Team.objects.get(slug="treasury"), person=second_lead, is_lead=True)
    give_payments_to_treasury()
    review = submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}])
    assert review.minimums == ALL_FIVE | {"provider_lead": 2}
    assert find_waiting(review, paul, tess, second_lead) == ["paul", "tess", "tom"]
    sign(review, "author", "consumer_lead", "platform", "approver")
    sign_as(review, "provider_lead", tess)
    assert find_waiting(review, paul, tess, second_lead) == ["paul"]
    client.force_login(ann)
    assert "<strong>Payments</strong> (removed by this change): Paul Pratt" in " ".join(
        client.get(REVIEW_PAGE).text.split()
    )
    sign_as(review, "provider_lead", paul)
    assert Integration.objects.get().in_force == review.revision


@pytest.mark.slow
def test_added_team_cannot_sign_in_place_of_the_team_that_stays(approved, ann, paul, tess):
    review = submit(ann, parties=[CONSUMER, PROVIDER, TREASURY])
    sign_as(review, "provider_lead", tess)
    assert review.count_missing_signatures()[Role.PROVIDER_LEAD] == 1
    assert find_waiting(review, paul, tess) == ["paul"]


@pytest.mark.long("review")
def test_spare_signature_can_come_from_a_team_that_has_signed(approved, ann, ada, paul, tess):
    approvals.save_rule(name="Three", weight=10, minimums={"author": 1, "provider_lead": 3, "approver": 1}, by=ada)
    team = Team.objects.get(slug="treasury")
    others = [sample_data.create_person(name, name.title()) for name in ("tom", "tim")]
    Membership.objects.bulk_create(Membership(team=team, person=person, is_lead=True) for person in others)
    review = submit(ann, parties=[CONSUMER, PROVIDER, TREASURY])
    sign_as(review, "provider_lead", tess)
    assert find_waiting(review, paul, *others) == ["paul", "tom", "tim"]
    sign_as(review, "provider_lead", others[0])
    assert find_waiting(review, paul, *others) == ["paul"]


def test_lead_of_the_removed_team_and_its_successor_signs_once(approved, ann, paul, tess):
    Membership.objects.filter(person=tess).update(person=paul)
    give_payments_to_treasury()
    assert submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}]).minimums == ALL_FIVE


@pytest.mark.slow
def test_removed_team_without_a_lead_is_named_and_does_not_block(approved, ann, paul, tess, client):
    Membership.objects.filter(person=paul).delete()
    give_payments_to_treasury()
    assert submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}]).minimums == ALL_FIVE
    client.force_login(ann)
    assert "they have no eligible lead: Payments." in client.get(REVIEW_PAGE).text


@pytest.mark.slow
@pytest.mark.parametrize("role_of_team", ["owner", "removed"])
def test_external_lead_can_give_the_last_signature(approved, ann, paul, tess, sign, role_of_team):
    give_payments_to_treasury()
    if role_of_team == "owner":
        signer, review = tess, submit(ann, sla={"support_hours": "24/7"})
    else:
        signer, review = paul, submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}])
        sign_as(review, "provider_lead", tess)
    sign(review, "author", "consumer_lead", "platform", "approver")
    signer.is_external = True
    signer.save()
    client = Client()
    client.force_login(signer)
    assert client.get(REVIEW_PAGE).status_code == 200
    form = {"review": review.pk, "seen": review.content_hash, "password": signer.username}
    form["meaning"] = review.get_meaning("provider_lead")
    page = client.post(f"{REVIEW_PAGE}sign/provider_lead/", form, follow=True)
    assert "is approved and live from now on" in page.text
    assert Integration.objects.get().in_force == review.revision


@pytest.mark.slow
def test_draft_that_lowers_the_criticality_does_not_remove_the_second_person(draft, ann, sign, catalog, monkeypatch):
    # A critical record needs many more fields, which are not the subject here.
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    sign(submit(ann, overview=draft.document["overview"] | {"criticality": "critical"}))
    lowered = revisions.start_draft(Integration.objects.get(), by=ann)
    revisions.save(lowered, sample_data.build_document(), by=ann, if_match=lowered.etag)
    source = letters.create_source(Integration.objects.get(), letters.create_broker(catalog.environments["production"]))
    assert letters.get_integration(source).criticality == "low"
    assert second_person.explain_for_discard(source, 1, by=ann) == "Orders to payments is critical"


def test_removed_team_whose_lead_is_deactivated_does_not_block(approved, ann, paul, tess):
    paul.is_active = False
    paul.save()
    give_payments_to_treasury()
    assert submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}]).minimums == ALL_FIVE


def test_added_team_without_a_lead_still_has_to_sign(approved, ann, tess):
    tess.memberships.all().delete()
    assert submit(ann, parties=[CONSUMER, PROVIDER, TREASURY]).minimums == ALL_FIVE | {"provider_lead": 2}


def test_added_team_signs_if_a_shared_lead_might_not(approved, catalog, ann, tess):
    Membership.objects.create(team=catalog.teams["payments"], person=tess, is_lead=True)
    assert submit(ann, parties=[CONSUMER, PROVIDER, TREASURY]).minimums == ALL_FIVE | {"provider_lead": 2}


@pytest.mark.slow
def test_a_mere_member_does_not_stand_for_an_added_team(approved, ann, paul, tess):
    Membership.objects.create(team=Team.objects.get(slug="treasury"), person=paul)
    assert submit(ann, parties=[CONSUMER, PROVIDER, TREASURY]).minimums == ALL_FIVE | {"provider_lead": 2}


@pytest.mark.slow
def test_removed_team_that_only_the_author_leads_does_not_block(approved, ann, paul, tess):
    paul.memberships.update(person=ann)
    give_payments_to_treasury()
    assert submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}]).minimums == ALL_FIVE


def test_removed_team_that_only_a_machine_leads_does_not_block(approved, ann, ada, paul, tess):
    paul.memberships.all().delete()
    machines.create(username="ci", name="CI", owner=ada, access=Access(leads=frozenset({"payments"})), by=ada)
    give_payments_to_treasury()
    review = submit(ann, parties=[CONSUMER, PROVIDER | {"team": "treasury"}])
    assert review.minimums == ALL_FIVE
