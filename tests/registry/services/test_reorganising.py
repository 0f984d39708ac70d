"""Which reorganisations are refused, and which wait for a second person."""

import pytest

from registry.models import AccessPolicy, Membership, Reorganisation, Team
from registry.services.accounts import machines, people
from registry.services.reorganising import kinds, previews, requests
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests.states import shared_fixture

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


def test_messages_for_ones_own_machine_account_take_a_second_person(machine, ada):
    assert (start(MOVE, ada).state, load_team()) == (Reorganisation.State.WAITING, "payments")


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
