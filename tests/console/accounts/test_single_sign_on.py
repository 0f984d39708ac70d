"""Single sign-on against a real provider: accounts, groups, and proof for signatures."""

import io
import json
import re
from typing import Any

import httpx
import pytest
from django.apps import apps
from django.core.management import call_command
from django.test import Client
from model_bakery import baker

from registry.accounts import people
from registry.accounts.people import Access
from registry.models import Environment, Integration, Person, SignOff
from registry.review import reviews, threads
from server.config.single_sign_on import parse_group_mapping
from server.places import PROJECT
from tests import letters, sample_data
from tests.change_sets import steps as change_sets
from tests.console.accounts.identity_provider import (
    GROUPS,
    SIGN,
    get_redirect_url,
    sign_in_at_provider,
    sign_in_with_sso,
    start_signing,
)
from tests.console.accounts.identity_provider import (
    provider as provider,
)
from tests.console.accounts.identity_provider import (
    running as running,
)
from tests.console.accounts.steps import get_mailed_link, is_signed_in, list_person_events, submit_password
from tests.console.browsing import form, sign_in, text

pytestmark = pytest.mark.programs


def get_access() -> list[Any]:
    return list(people.get_access(Person.objects.get(username="sam")).to_event_data().values())


def test_groups_decide_about_the_roles_and_teams_that_are_mapped(provider, catalog):
    earlier_events = list_person_events()
    assert is_signed_in(sign_in_with_sso())
    assert get_access() == [["approvers"], ["payments"], ["payments"], False]
    Person.objects.get(username="sam").groups.add(sample_data.get_group("architects"))
    provider.knows("s-1", preferred_username="renamed", groups="guests")
    assert is_signed_in(sign_in_with_sso())
    assert get_access() == [["architects"], ["checkout"], [], True]
    provider.knows("s-1", groups=["unknown"])
    assert not is_signed_in(sign_in_with_sso())
    assert get_access() == [["architects"], [], [], True]
    new_events = ["added", "signed_in", "changed", "signed_in", "changed", "sign_in_failed"]
    assert list_person_events() == [*earlier_events, *new_events]


@pytest.mark.parametrize(
    "claims",
    [
        {"preferred_username": "Ann", "email": "ann@example.com", "email_verified": True, "groups": ["staff"]},
        {"preferred_username": "stranger", "groups": ["other"]},
        {"preferred_username": "\x00 '", "groups": ["staff"]},
    ],
    ids=["name and address of another user", "no mapped group", "invalid name"],
)
def test_unacceptable_claims_create_no_account(provider, ann, claims):
    provider.knows("s-2", **claims)
    assert not is_signed_in(sign_in_with_sso("s-2"))
    assert list_person_events() == ["sign_in_failed"]


@pytest.mark.parametrize(
    "marker",
    [
        {"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {"endpoint": "https://graph.invalid/groups"}}},
        {"hasgroups": True},
    ],
    ids=["distributed claim", "hasgroups"],
)
def test_omitted_groups_claim_refuses_sign_in_and_changes_nothing(provider, settings, catalog, marker):
    settings.OIDC_GROUPS = GROUPS | {"*": []}
    sign_in_with_sso()
    for subject in ("s-1", "contractor"):
        provider.knows(subject, preferred_username=subject, **marker)
        client = Client()
        page = client.get(sign_in_at_provider(get_redirect_url(client.get("/sign-in/sso/")), subject), follow=True)
        assert "left out your groups, because you are in too many" in text(page)
        assert not is_signed_in(client)
    assert get_access() == [["approvers"], ["payments"], ["payments"], False]
    assert not Person.objects.filter(username="contractor").exists()


def test_missing_groups_claim_without_a_marker_means_no_groups(provider, settings, catalog):
    settings.OIDC_GROUPS = GROUPS | {"*": []}
    sign_in_with_sso()
    provider.knows("s-1")
    assert is_signed_in(sign_in_with_sso())
    assert get_access() == [[], [], [], False]


def test_the_same_subject_of_another_issuer_is_someone_else(provider):
    sign_in_with_sso()
    apps.get_model("socialaccount", "SocialAccount").objects.update(provider="https://other.example")
    assert not is_signed_in(sign_in_with_sso())


def test_a_deactivated_user_stays_out(provider, ada):
    sign_in_with_sso()
    people.set_active(Person.objects.get(username="sam"), is_active=False, by=ada)
    assert "_auth_user_id" not in sign_in_with_sso().session


def test_callback_works_only_in_the_browser_that_started_sign_in(provider, client):
    back = sign_in_at_provider(get_redirect_url(client.get("/sign-in/sso/?next=/rules/")))
    other = Client()
    assert "was started in another browser" in text(other.get(back, follow=True))
    assert client.get(back)["Location"] == "/rules/"


@pytest.mark.parametrize("name", ["nonce", "code_challenge"])
def test_callback_for_another_request_is_refused(provider, client, name):
    url = get_redirect_url(client.get("/sign-in/sso/")).copy_set_param(name, "x" * 43)
    assert "Single sign-on is not working" in text(client.get(sign_in_at_provider(url), follow=True))


def test_unreachable_provider_shows_an_error_and_allows_sign_out(provider, settings):
    client = sign_in_with_sso()
    settings.OIDC_ISSUER += "/gone"
    assert client.post("/sign-out/")["Location"] == "/sign-in/"
    assert not is_signed_in(client)
    assert "Single sign-on is not working" in text(client.get("/sign-in/sso/", follow=True))
    settings.OIDC_ISSUER = ""
    assert client.get("/sign-in/sso/").status_code == 404


def test_users_connect_their_own_account_and_lose_its_password(provider, ann, zoe):
    for person in (ann, zoe):
        client = sign_in(person)
        client.get(
            sign_in_at_provider(get_redirect_url(client.post("/account/security/sso/", {"password": person.username})))
        )
    assert sign_in_with_sso().session["_auth_user_id"] == str(ann.pk)
    assert [submit_password(Client(), name).status_code for name in ("ann", "zoe")] == [400, 302]


def test_an_invitation_can_be_accepted_without_any_group(provider, client, ada):
    nina = people.invite(username="nina", name="Nina", email="nina@example.com", access=Access(), by=ada)
    provider.knows("s-3")
    link = get_mailed_link()
    client.get(sign_in_at_provider(get_redirect_url(client.post(link, {"sso": "1"})), "s-3"))
    assert sign_in_with_sso("s-3").session["_auth_user_id"] == str(nina.pk)
    assert Client().get(link).status_code == 410


def test_a_signature_records_the_new_authentication(provider, review):
    client = sign_in_with_sso()
    url = start_signing(client, review)
    assert (url.params["prompt"], url.params["code_challenge_method"]) == ("login", "S256")
    client.get(SIGN)
    assert not SignOff.objects.exists()
    client.get(sign_in_at_provider(url), follow=True)
    proof = json.loads(SignOff.objects.get().signed_bytes)["saw"]["authentication"]
    assert (proof["method"], proof["issuer"], proof["subject"]) == ("sso", provider.issuer, "s-1")
    assert provider.issuer in text(client.get(f"/verify/{review.content_hash}/"))


def test_a_provider_whose_tokens_expire_after_max_age_confirms_a_signature(provider, review, settings):
    settings.OIDC_CLIENT_ID = "like-entra"
    client = sign_in_with_sso()
    client.get(sign_in_at_provider(start_signing(client, review)), follow=True)
    assert SignOff.objects.get().person.username == "sam"


def test_the_last_signer_resolves_own_points_after_the_visit_to_the_provider(provider, review, sign):
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    client = sign_in_with_sso()
    thread = threads.open_thread(review.revision, path="sla", text="Why?", by=Person.objects.get(username="sam"))
    url = get_redirect_url(client.post(SIGN, form(client.get(SIGN)) | {"resolve_own": "on"}))
    thread.refresh_from_db()
    assert not thread.is_resolved
    assert "is approved" in text(client.get(sign_in_at_provider(url), follow=True))


def test_an_author_submits_and_signs_with_one_visit_to_the_provider(provider, draft):
    client = sign_in_with_sso()
    Person.objects.get(username="sam").groups.add(sample_data.get_group("lead-architects"))
    submit_url = "/integrations/orders-to-payments/submit/"
    leaving = client.post(submit_url, form(client.get(submit_url), "submit") | {"change_note": "First"}, follow=True)
    client.get(sign_in_at_provider(get_redirect_url(leaving)), follow=True)
    assert SignOff.objects.get().role == "author"


def test_a_setting_is_changed_only_after_the_visit_to_the_provider(provider, approved):
    client = sign_in_with_sso()
    Person.objects.get(username="sam").groups.add(sample_data.get_group("lead-architects"))
    url = "/integrations/orders-to-payments/live/change/?environment=production"
    leaving = client.post(url, form(client.get(url)) | {"change_note": "Faster", "timeouts.connect_ms": "321"})
    assert approved.revisions.count() == 1
    client.get(sign_in_at_provider(get_redirect_url(leaving)), follow=True)
    assert SignOff.objects.get(person__username="sam").review.record.contracts[0].policy.timeouts.connect_ms == 321


def test_an_old_session_at_the_provider_does_not_sign(provider, review):
    cookies = httpx.Cookies()
    client = sign_in_with_sso(cookies=cookies)
    httpx.get(f"{provider.issuer}/earlier", cookies=cookies, verify=False, trust_env=False).raise_for_status()
    url = start_signing(client, review).copy_remove_param("prompt")
    assert "did not confirm a new sign-in" in text(client.get(sign_in_at_provider(url, cookies=cookies), follow=True))
    assert not SignOff.objects.exists()

    client.get(sign_in_at_provider(start_signing(client, review), cookies=cookies), follow=True)
    assert SignOff.objects.count() == 1


@pytest.mark.parametrize(("subject", "group"), [("s-2", "board"), ("s-1", "staff")], ids=["someone else", "role lost"])
def test_only_the_same_user_with_the_role_signs(provider, review, subject, group):
    client = sign_in_with_sso()
    url = start_signing(client, review)
    provider.knows(subject, preferred_username="other", groups=[group])
    assert client.get(sign_in_at_provider(url, subject), follow=True).status_code == 403
    assert not SignOff.objects.exists()


def test_a_review_that_ended_meanwhile_is_not_signed(provider, review, ann):
    client = sign_in_with_sso()
    url = start_signing(client, review)
    reviews.withdraw(review, by=ann, reason="Not ready")
    assert client.get(sign_in_at_provider(url), follow=True).status_code == 409


def test_setup_from_the_guide_gives_each_group_its_access(running, settings, db):
    guide = (PROJECT / "docs" / "administer" / "single-sign-on.md").read_text()
    running.configure(settings, parse_group_mapping(re.findall(r"OIDC_GROUPS='(.*?)'", guide, re.DOTALL)[0]))

    def sign_in_as_member(group):
        running.knows(group, preferred_username=group, groups=[group])
        return sign_in_with_sso(group)

    printed, ada = io.StringIO(), Client()
    call_command("create_administrator", "ada", "--email", "ada@example.com", "--name", "Ada Adams", stdout=printed)
    running.knows("ada", preferred_username="ada")
    link = re.findall(r"/sign-in/invitation/\S+", printed.getvalue())[0]
    ada.get(sign_in_at_provider(get_redirect_url(ada.post(link, {"sso": "1"})), "ada"))
    for team in ("checkout", "payments", "finance"):
        assert ada.post("/teams/new/", {"slug": team, "name": team.title()}).status_code == 302

    architect = sign_in_as_member("payments-dev")
    for slug, consumer in (("orders", "checkout"), ("ledger", "finance")):
        parties = [{"role": "consumer", "team": consumer}, {"role": "provider", "team": "payments"}]
        record = {"name": slug, "slug": slug, "document": {"parties": parties}}
        assert architect.post("/api/v1/integrations", record, "application/json").status_code == 201
    broker = letters.create_broker(baker.make(Environment, slug="production"))
    letter = letters.create_letter(letters.create_source(Integration.objects.get(slug="ledger"), broker))

    def get_visibility(client):
        slugs = [row["slug"] for row in client.get("/api/v1/integrations").json()["items"]]
        pages = ("/integrations/ledger/design/", "/integrations/orders/edit/yaml/", "/trail/")
        statuses = [client.get(url).status_code for url in (*pages, f"/dead-letters/letters/{letter.pk}/")]
        return slugs, statuses, "Last sign-in" in client.get("/people/").text

    both = ["ledger", "orders"]
    assert get_visibility(ada) == (both, [200, 403, 200, 404], True)
    assert get_visibility(architect) == (both, [200, 200, 200, 404], False)
    assert get_visibility(sign_in_as_member("engineering")) == (both, [200, 403, 200, 404], False)
    assert get_visibility(sign_in_as_member("contractors")) == (["orders"], [404, 403, 403, 404], False)
    assert get_visibility(sign_in_as_member("internal-audit")) == (both, [200, 403, 200, 200], True)


@pytest.mark.parametrize("action", ["submit", "sign"])
def test_one_new_sign_in_confirms_a_change_set(approved, provider, ann, action):
    client = sign_in_with_sso()
    sam = Person.objects.get(username="sam")
    if action == "submit":
        sam.groups.add(sample_data.get_group("lead-architects"))
        change_set = change_sets.start(sam)
    else:
        change_set = change_sets.start(ann)
        change_sets.send_preview(ann)
    url = f"/change-sets/{change_set.pk}/"
    page = client.get(url)
    fields = form(page, "preview") | {"reason": "It moves.", "chosen": change_sets.list_boxes(page)}
    response = client.post(f"{url}{action}/", fields)
    assert not sam.sign_offs.exists()
    client.get(sign_in_at_provider(get_redirect_url(response)), follow=True)
    assert sam.sign_offs.count() == 1
