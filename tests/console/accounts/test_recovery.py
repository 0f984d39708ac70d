"""Lost devices, new invitations and reactivation."""

import pytest
from django.test import Client

from registry.accounts import passwords, tokens
from registry.models import Person
from tests.console.accounts.steps import (
    NEW_PASSWORD,
    NEW_PASSWORD_FORM,
    add_app,
    generate_app_code,
    get_mailed_link,
    is_signed_in,
    submit_password,
)
from tests.console.browsing import sign_in, text


@pytest.mark.parametrize("page", ["lost-device", "invite"])
def test_accepting_lifts_the_blocks_of_every_network(client, ada, ann, page):
    add_app(sign_in(ann), "ann")
    submit_password(client, "ann")
    assert [client.post("/sign-in/code/", {"code": "wrong"}).status_code for _ in range(6)][-1] == 429
    office = {"REMOTE_ADDR": "192.0.2.7"}
    assert [submit_password(client, "ann", "wrong", **office) for _ in range(passwords.MAX_SIGN_INS + 1)][
        -1
    ].status_code == 429
    sign_in(ada).post(f"/people/{ann.pk}/{page}/")
    new_device = Client()
    new_device.post(get_mailed_link(), NEW_PASSWORD_FORM)
    secret, _ = add_app(new_device, NEW_PASSWORD)
    submit_password(client, "ann", NEW_PASSWORD, **office)
    client.post("/sign-in/code/", {"code": generate_app_code(secret, steps_ahead=1)})
    assert is_signed_in(client)


@pytest.mark.parametrize("state", [{"email": ""}, {"is_active": False}])
def test_a_device_is_locked_out_although_no_invitation_can_be_sent(ada, ann, state):
    tokens.issue_personal(name="Laptop", person=ann, by=ann)
    Person.objects.filter(pk=ann.pk).update(**state)
    assert "No invitation was sent" in sign_in(ada).post(f"/people/{ann.pk}/lost-device/", follow=True).text
    ann.refresh_from_db()
    assert ann.tokens.get().revoked_at and not ann.has_usable_password()


def test_an_invitation_asks_about_tokens(ada, ann):
    _, secret = tokens.issue_personal(name="Laptop", person=ann, by=ann)
    client, url = sign_in(ada), f"/people/{ann.pk}/invite/"
    assert "keep or revoke the tokens" in text(client.post(url))
    for answer, works in (("keep", True), ("revoke", False)):
        assert client.post(url, {"tokens": answer}).status_code == 302
        assert bool(tokens.find(secret)) == works


def test_reactivating_revives_only_the_chosen_token(ada, ann):
    issued = [tokens.issue_personal(name=name, person=ann, by=ann) for name in ("Script", "Laptop")]
    client = sign_in(ada)
    client.post(f"/people/{ann.pk}/deactivate/")
    for kept in ([issued[0][0].pk], []):
        client.post(f"/people/{ann.pk}/reactivate/", {"kept_tokens": kept})
        assert [bool(tokens.find(secret)) for _, secret in issued] == [True, False]


def test_reactivating_revives_no_link_that_resets_the_password(client, ada, ann):
    client.post("/sign-in/forgot/", {"email": ann.email})
    old_link = get_mailed_link()
    for page in ("deactivate", "reactivate"):
        sign_in(ada).post(f"/people/{ann.pk}/{page}/")
    client.post("/sign-in/forgot/", {"email": ann.email})
    assert [client.get(link).status_code for link in (old_link, get_mailed_link())] == [410, 200]
