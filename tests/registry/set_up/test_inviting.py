"""Several people are invited together, or not at all."""

import pytest

from registry.accounts.people import Access
from registry.models import Person
from registry.set_up.inviting import Invitee, InviteeError, invite_all


def build_invitee(name, email):
    return Invitee(name=name, email=email, access=Access(), new_teams={}, holder=None, reactivates_holder=False)


def test_no_one_is_invited_if_a_colleague_has_just_invited_one_of_them(ada):
    invitees = [build_invitee("First", "first@example.com"), build_invitee("Second", "second@example.com")]
    invite_all([build_invitee("Second", "SECOND@example.com")], by=ada)
    with pytest.raises(InviteeError, match=r"second@example\.com has just been invited") as refusal:
        invite_all(invitees, by=ada)
    assert refusal.value.position == 1
    assert not Person.objects.filter(email="first@example.com").exists()
