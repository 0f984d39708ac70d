"""What pages say after a reload, and when people leave or are away."""

from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone
from model_bakery import baker

from registry.accounts import people, tokens
from registry.models import AuthenticatorApp, Environment, Event, Person, RecoveryCode, ScheduledRelease, SignOff, Token
from registry.review import reviews
from registry.signing import obstacles
from registry.support import signing
from tests import sample_data
from tests.console.accounts.steps import generate_app_code
from tests.console.browsing import edit, sign_in, text
from tests.drafts import save_section
from tests.registry.review.delegating import delegate

PAGE_MARK = {"csrfmiddlewaretoken": "of one page"}


def sign_as(review, role, person):
    return reviews.sign(review, role=role, by=person, password=person.username, seen_hash=review.content_hash)


def test_reloading_the_recovery_codes_keeps_the_app_and_the_codes(ann):
    client = sign_in(ann)
    secret = client.get(reverse("app-new")).context["secret"]
    app_form = PAGE_MARK | {"code": generate_app_code(secret), "password": "ann"}
    for name, form in (("app-new", app_form), ("recovery-codes", PAGE_MARK | {"password": "ann"})):
        assert client.post(reverse(name), form).context["codes"]
        stored = list(AuthenticatorApp.objects.all()), set(RecoveryCode.objects.all())
        assert "That has already worked." in text(client.post(reverse(name), form, follow=True))
        assert (list(AuthenticatorApp.objects.all()), set(RecoveryCode.objects.all())) == stored


def test_a_refused_form_is_not_taken_for_done(ann):
    client = sign_in(ann)
    for _ in range(2):
        assert client.post(reverse("app-new"), PAGE_MARK | {"code": "x", "password": "ann"}).status_code == 400


def test_reloading_a_rotated_token_says_that_it_was_issued(ann):
    token, _ = tokens.issue_personal(name="laptop", person=ann, by=ann)
    client, url = sign_in(ann), reverse("token-rotate", args=[token.pk])
    client.post(url, PAGE_MARK | {"hours": "24"})
    assert "already issued" in text(client.post(url, PAGE_MARK | {"hours": "24"}, follow=True))
    assert Token.objects.count() == 2


def test_a_missing_approver_is_not_blamed_on_an_author_who_has_signed_and_left(review, ann, zoe, ada):
    sign_as(review, "author", ann)
    for person in (ann, zoe):
        people.set_active(person, is_active=False, by=ada)
    review.refresh_from_db()
    assert "has to add someone who can sign" in obstacles.find(review)
    sample_data.create_person("abe", "Abe Abel", group="approvers")
    assert obstacles.find(review) == ""


def test_a_team_warns_of_its_deactivated_lead_and_can_drop_them(catalog, cora, ada):
    client, url = sign_in(ada), reverse("team", args=["checkout"])
    assert "no one can sign" not in text(client.get(url))
    people.set_active(cora, is_active=False, by=ada)
    assert "No active lead" in text(client.get(url))
    assert "(cora, deactivated)" in text(client.get(f"{url}edit/"))
    assert "cora" not in text(client.get(reverse("team-edit", args=["payments"])))
    assert "No members yet" in text(edit(client, f"{url}edit/", {"name": "Checkout"}, follow=True))


def test_deactivating_warns_of_scheduled_releases(approved, zoe, ada):
    client, url = sign_in(ada), reverse("person", args=[zoe.pk])
    assert "will be refused" not in text(client.get(url))
    place = {"integration": approved, "revision": approved.in_force, "environment": Environment.objects.first()}
    baker.make(ScheduledRelease, scheduled_by=zoe, due_at=timezone.now() + timedelta(days=2), **place)
    assert "The releases that they have scheduled will be refused." in text(client.get(url))


def test_a_new_environment_says_how_to_fill_it(approved, ann, ada):
    baker.make(Environment, slug="acceptance", name="Acceptance")
    url = reverse("environment", args=["acceptance"])
    assert "An approver publishes an earlier one" in text(sign_in(ada).get(url))
    assert ["Add missing URLs" in text(sign_in(person).get(url)) for person in (ann, ada)] == [True, False]


def test_an_external_user_is_told_that_they_have_no_team(approved, mallory):
    Person.objects.filter(pk=mallory.pk).update(is_external=True)
    assert "You are in no team" in text(sign_in(mallory).get(reverse("integrations")))


@pytest.mark.parametrize("is_old", [False, True])
def test_no_page_of_a_signature_shows_the_reason_for_an_absence(review, ann, cora, mia, monkeypatch, is_old):
    delegate(cora, mia, reason="Hospital: ward 3")
    if is_old:
        old_text = "Cora Cole (cora), who is away until 09 January 2027: Hospital: ward 3"
        monkeypatch.setattr(reviews, "_format_on_behalf", lambda _: old_text)
    sign_as(review, "consumer_lead", mia)
    signed = SignOff.objects.get()
    assert (b"Hospital" in signed.signed_bytes, "Hospital" in signed.signed_name) == (is_old, is_old)
    assert signing.verify(signed.signed_bytes, key_id=signed.key_id, signature=signed.signature)
    urls = [reverse(name, args=[review.integration.slug]) for name in ("review", "design", "changes", "integration")]
    pages = [sign_in(ann).get(url, follow=True).text for url in (*urls, reverse("verify", args=[review.content_hash]))]
    assert "who is away until" in pages[0]
    assert ["Hospital" in page for page in pages] == [False] * 5
    assert Event.objects.filter(data__contains="Hospital").exclude(kind__startswith="review.").count() == 0


def test_a_lead_is_told_who_can_edit_the_draft(draft, ann, cora):
    url = reverse("design", args=[draft.integration.slug])
    assert ["needs the role Architect" in text(sign_in(person).get(url)) for person in (cora, ann)] == [True, False]


def test_statuses_from_the_error_table_leave_the_blank_for_the_list(draft, ann):
    contracts = draft.document["contracts"]
    del contracts[0]["policy"]["retry"]["retry_on_statuses"]
    save_section(draft, "contracts", contracts, by=ann, if_match=draft.etag)
    page = text(sign_in(ann).get(reverse("design", args=[draft.integration.slug])))
    assert "That only follows from the error table. The statuses to retry:" in page


def test_an_unticked_lead_stays_a_member(catalog, cora, ada):
    client, url = sign_in(ada), reverse("team-edit", args=["checkout"])
    shown = client.get(url).context["form"]
    assert cora.pk in shown["leads"].value()

    edit(client, url, {"name": "Checkout", "members": shown["members"].value()})

    assert list(cora.memberships.values_list("team__slug", "is_lead")) == [("checkout", False)]
