"""Which reorganisations are refused, and which wait for a second person."""

import pytest
from model_bakery import baker

from registry.accounts import machines, people
from registry.catalog import entries
from registry.models import AccessPolicy, Integration, Membership, Reorganisation, Review, Team, Webhook
from registry.reorganising import kinds, previews, requests
from registry.review import approvals
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

MOVE = ("move", "payment-service", "platform")


def read_preview(change, by):
    return previews.build(kinds.load(*change, by=by), by=by).fingerprint


def start(change, by):
    return requests.start(*change, by=by, seen=read_preview(change, by))


def load_team():
    return Team.objects.get(systems__slug="payment-service").slug


@shared_fixture
def machine(approved, ada):
    """Ada's machine account, in the team that the system moves to."""
    AccessPolicy.objects.update(is_strict=True)
    access = people.Access(teams=frozenset({"platform"}))
    return machines.create(username="pipeline", name="Pipeline", owner=ada, access=access, by=ada)


@shared_fixture
def waiting(machine, ada):
    return start(MOVE, ada)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (("merge", "payments", "payments"), "target: both are the same"),
        (("leave", "ada", "paul"), "can't deactivate your own account"),
        (("move", "bank", "payments"), "subject: there is no such system"),
    ],
)
def test_an_impossible_change_is_refused(catalog, ada, change, message):
    with pytest.raises(Invalid, match=message):
        start(change, ada)


def test_a_merged_team_gets_no_system(catalog, ada):
    start(("merge", "platform", "checkout"), ada)
    with pytest.raises(Invalid, match="was merged into checkout"):
        start(MOVE, ada)


def test_only_an_administrator_reorganises(catalog, ada, paul):
    with pytest.raises(NotAllowed, match="Only administrators"):
        requests.start(*MOVE, by=paul, seen=read_preview(MOVE, ada))


def test_a_new_member_makes_the_preview_outdated(catalog, ada, cora):
    seen = read_preview(MOVE, ada)
    Membership.objects.create(team=catalog.teams["platform"], person=cora)
    with pytest.raises(Conflict, match="effects have changed"):
        requests.start(*MOVE, by=ada, seen=seen)


@pytest.mark.slow
def test_messages_for_ones_own_machine_account_take_a_second_person(machine, ada):
    assert (start(MOVE, ada).state, load_team()) == (Reorganisation.State.WAITING, "payments")


@pytest.mark.long("authoring")
def test_a_subject_has_one_waiting_request(waiting, ada):
    with pytest.raises(Conflict, match="already waits for a second person"):
        start(MOVE, ada)


def test_the_requester_is_not_the_second_person(waiting, ada):
    with pytest.raises(NotAllowed, match="Another administrator or an approver"):
        requests.agree(waiting, by=ada, seen=read_preview(MOVE, ada))


def test_a_lead_cannot_decline(waiting, paul):
    with pytest.raises(NotAllowed, match="Only administrators and approvers"):
        requests.decline(waiting, by=paul)


def test_a_withdrawn_request_is_not_carried_out(waiting, ada, zoe):
    requests.decline(waiting, by=ada)
    with pytest.raises(Conflict, match="decided already"):
        requests.agree(waiting, by=zoe, seen=read_preview(MOVE, ada))
    assert load_team() == "payments"


def test_the_request_of_a_former_administrator_is_not_carried_out(waiting, ada, zoe):
    seen = read_preview(MOVE, ada)
    ada.groups.clear()
    with pytest.raises(NotAllowed, match="Only administrators can change teams"):
        requests.agree(waiting, by=zoe, seen=seen)
    assert load_team() == "payments"


@pytest.mark.long("authoring")
def test_an_approval_rule_follows_its_team_into_a_merger(catalog, ada):
    rule = approvals.save_rule(
        name="Money", weight=1, minimums={"author": 1, "approver": 2}, teams=["payments"], by=ada
    )
    start(("merge", "payments", "checkout"), ada)
    rule.refresh_from_db()
    assert "checkout" in rule.teams


@pytest.mark.slow
def test_a_merger_moves_only_the_webhooks_of_the_old_team(catalog, ada):
    for team in ("payments", "platform"):
        baker.make(Webhook, name=team, team=team, format="cloudevents", sealed_url="", created_by=ada)
    start(("merge", "payments", "checkout"), ada)
    assert dict(Webhook.objects.values_list("name", "team")) == {"payments": "checkout", "platform": "platform"}


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("old_team", "team"), [("platform", "checkout"), ("checkout", "platform")])
def test_a_merged_team_signs_in_the_roles_of_both(catalog, ada, old_team, team):
    start(("merge", old_team, team), ada)
    assert Team.objects.get(slug=team).is_platform


@pytest.mark.long("authoring")
def test_a_member_who_leads_another_team_stays_a_member_in_a_merger(catalog, ada, ivy):
    Membership.objects.create(team=catalog.teams["payments"], person=ivy)
    start(("merge", "payments", "checkout"), ada)
    assert dict(ivy.memberships.values_list("team__slug", "is_lead")) == {"checkout": False, "platform": True}


@pytest.mark.long("authoring")
def test_an_open_review_can_be_signed_after_two_mergers(review, ada, mallory):
    entries.save_team(slug="billing", name="Billing", by=ada)
    entries.save_team(slug="finance", name="Finance", leads=[mallory], by=ada)
    start(("merge", "payments", "billing"), ada)
    start(("merge", "billing", "finance"), ada)
    assert list(Review.objects.waiting_for(mallory)) == [review]


@pytest.mark.slow
def test_what_a_leaver_created_stays_with_its_owner(integration, ada, cora):
    Integration.objects.update(owner=cora)
    start(("leave", "ann", "paul"), ada)
    assert Integration.objects.get().owner == cora


@pytest.mark.slow
def test_a_successor_keeps_their_own_roles(catalog, ada, ann, zoe):
    start(("leave", "zoe", "ann"), ada)
    assert people.get_access(ann).roles == {"lead-architects"}
