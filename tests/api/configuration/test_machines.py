"""Machine accounts, and tokens that expire soon."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.access import permissions
from registry.access.signers import list_signers
from registry.accounts import machines, people, tokens
from registry.models import FIVE_ROLES, Membership, Notice, Review, Role, Token
from registry.notifications import token_expiry
from registry.review import reviews
from registry.support.errors import NotAllowed
from tests.api.conftest import make_token_client
from tests.console import browsing

SUBMIT = "/api/v1/integrations/orders-to-payments/revisions/draft/submit"


@pytest.fixture
def machine(catalog, ada, ann):
    teams = frozenset(catalog.teams)
    access = people.Access(frozenset({"lead-architects", "approvers"}), teams, teams)
    return machines.create(username="ci", name="Pipeline", owner=ann, access=access, by=ada)


def submit(draft, machine, ada, **fields):
    client = make_token_client(tokens.issue_personal(name="job", person=machine, by=ada)[1])
    return client.post(SUBMIT, {"change_note": "First", **fields}, "application/json", headers={"If-Match": draft.etag})


@pytest.mark.long("authoring")
def test_the_owner_signs_as_author_of_what_a_machine_submits(draft, machine, ada, ann, sign):
    assert submit(draft, machine, ada).status_code == 201
    review = Review.objects.get()
    assert review.change_note == f"First\n\nSubmitted for {ann.name} by the machine account ci."
    assert Notice.objects.filter(person=ann, kind="review.opened").exists()
    sign(review)
    assert Review.objects.get().state == "approved"


@pytest.mark.parametrize("author", ["ci", "cora", "nobody"])
def test_the_author_must_be_an_architect(draft, machine, ada, author):
    assert submit(draft, machine, ada, author=author).json()["errors"][0]["pointer"] == "author"


def test_a_machine_never_signs_even_with_every_role_and_a_password(review, machine, zoe):
    machine.set_password("secret")
    machine.save()
    for role in FIVE_ROLES:
        with pytest.raises(NotAllowed, match="Machine accounts can't sign"):
            reviews.sign(review, role=role, by=machine, password="secret", seen_hash=review.content_hash)
    assert not [signers for signers in list_signers(review, Role) if machine in signers.people]
    assert machine not in permissions.select_deputies(zoe)
    assert not permissions.may_agree_to_retire(machine, review.integration)


def test_the_console_marks_a_machine_and_offers_no_invitation(machine, ada, client):
    client.force_login(ada)
    page = browsing.text(client.get(f"/people/{machine.pk}/"))
    assert "Machine account" in page and "Send a new invitation" not in page


def issue(catalog, by, name, *, days, is_used=True):
    token, secret = tokens.issue_service(
        name=name,
        system=catalog.systems["order-service"],
        environment=catalog.environments["production"],
        expires_at=timezone.now() + timedelta(days=days),
        by=by,
    )
    return tokens.find(secret) if is_used else token


def list_notified():
    return sorted(Notice.objects.filter(kind="token.expiring").values_list("person__username", flat=True))


def test_issuer_and_leads_are_told_once_14_days_before_a_token_in_use_expires(catalog, ada):
    issue(catalog, ada, "pods", days=15)
    issue(catalog, ada, "unused", days=1, is_used=False)
    tokens.revoke(issue(catalog, ada, "revoked", days=5), by=ada)
    tokens.rotate(issue(catalog, ada, "rotated", days=5), overlap=timedelta(days=7), by=ada)
    assert token_expiry.announce() == 0
    tomorrow = timezone.now() + timedelta(days=1)
    assert (token_expiry.announce(now=tomorrow), token_expiry.announce(now=tomorrow)) == (1, 0)
    assert list_notified() == ["ada", "cora"]
    assert Notice.objects.latest("pk").title.endswith("token pods of Order Service in Production")


def test_administrators_are_told_if_the_issuer_has_left(catalog, ada, mallory):
    Token.objects.filter(pk=issue(catalog, ada, "pods", days=3).pk).update(created_by=mallory)
    Membership.objects.all().delete()
    mallory.is_active = False
    mallory.save()
    token_expiry.announce()
    assert "ada" in list_notified() and "mallory" not in list_notified()


def test_the_owner_of_a_machine_is_told(machine, ada):
    expires_at = timezone.now() + timedelta(days=3)
    tokens.find(tokens.issue_personal(name="job", person=machine, by=ada, expires_at=expires_at)[1])
    token_expiry.announce()
    assert list_notified() == ["ada", "ann"]


def test_the_time_left_is_a_metric(catalog, ada, client):
    token = issue(catalog, ada, "pods", days=2)
    issue(catalog, ada, "unused", days=2, is_used=False)
    lines = client.get("/metrics").content.decode().splitlines()
    [(labels, seconds)] = [line.split() for line in lines if line.startswith("registry_token_expiry_seconds{")]
    assert '{environment="production",holder="order-service",name="pods",' in labels
    assert labels.endswith(f'token="{token.prefix}"}}')
    assert float(seconds) == pytest.approx(2 * 86_400, abs=600)
