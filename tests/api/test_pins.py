"""A token that is pinned to a release. `tests/released/test_strict_clients.py` judges all answers of each release."""

import json
import tomllib
from datetime import timedelta
from typing import Any

import pytest
import yaml
from django.test import Client
from django.urls import reverse

from registry.accounts import tokens
from registry.authoring import integrations
from registry.models import Event, Revision, Token
from registry.support import released_api
from registry.support.errors import Conflict, Invalid, NotAllowed
from server.places import PROJECT
from tests.api.conftest import make_token_client
from tests.console.browsing import edit, sign_in, text

JSON = "application/json"
INTEGRATION = "/api/v1/integrations/vendor"
DRAFT = f"{INTEGRATION}/revisions/draft"
RUNNING = tomllib.loads((PROJECT / "pyproject.toml").read_text())["project"]["version"]
CONTRACT = {"protocol": "rest", "consumer": "order-service", "provider": "payment-service", "idempotent": True}
DOCUMENT: dict[str, Any] = {
    "parties": [
        {"role": "consumer", "system": "order-service", "company": "Groenmarkt"},
        {"role": "provider", "system": "payment-service", "company": "Paynord"},
    ],
    "contracts": [{"name": "api", **CONTRACT, "idempotency_key_lifetime": "P1D"}],
    "notes": [{"text": "Agreed by phone.", "about": "contracts[api].policy.retry"}],
    "attachments": [{"name": "flow.png", "description": "The order of calls"}],
    "answers": [{"about": "contracts[api].policy.rate_limit.daily_quota", "kind": "not_known"}],
}


def connect(person, release):
    token, secret = tokens.issue_personal(name="script", person=person, by=person)
    tokens.pin(token, release, by=person)
    return Client(headers={"Authorization": f"Bearer {secret}"})


@pytest.fixture
def pinned(catalog, ann):
    integrations.create(name="Vendor", slug="vendor", document=DOCUMENT, by=ann)
    return connect(ann, "0.5.0")


@pytest.fixture
def own_token(ann):
    return tokens.issue_personal(name="script", person=ann, by=ann)[0]


def save(client, change, **headers):
    """Read the draft, change it and send it back. Return what is stored then."""
    response = client.get(DRAFT, headers=headers)
    document = response.json()
    change(document)
    assert client.put(DRAFT, document, JSON, headers=headers | {"If-Match": response["ETag"]}).status_code == 200
    return Revision.objects.get().document


@pytest.mark.parametrize("media_type", [JSON, "application/yaml"])
def test_a_record_has_the_fields_of_the_release(pinned, media_type):
    assert yaml.safe_load(pinned.get(DRAFT, headers={"Accept": media_type}).content) == {
        "parties": [{"role": "consumer", "system": "order-service"}, {"role": "provider", "system": "payment-service"}],
        "contracts": [{"name": "api", **CONTRACT}],
        "notes": [{"text": "Agreed by phone."}],
        "attachments": DOCUMENT["attachments"],
    }


@pytest.mark.parametrize("release", ["", "0.6.0", RUNNING])
def test_a_later_release_has_them_all(pinned, ann, release):
    assert connect(ann, release).get(DRAFT).json() == DOCUMENT


def test_the_current_record_in_a_refusal_is_cut_too(pinned):
    problem = pinned.put(DRAFT, {}, JSON, headers={"If-Match": '"outdated"'}).json()
    assert (problem["status"], problem["current"]) == (412, pinned.get(DRAFT).json())


def test_an_endpoint_that_the_release_lacks_answers_whole(pinned):
    assert pinned.get("/api/v1/change-sets").json() == {"items": [], "next": None, "previous": None}


def test_an_unchanged_record_saves_nothing(pinned):
    event_count = Event.objects.count()
    assert save(pinned, lambda document: None) == DOCUMENT
    assert Event.objects.count() == event_count


def test_unknown_fields_move_with_their_items(pinned):
    assert save(pinned, lambda document: document["parties"].reverse())["parties"] == DOCUMENT["parties"][::-1]


def test_unknown_fields_go_with_a_deleted_item(pinned):
    assert save(pinned, lambda document: document["parties"].pop(0))["parties"] == DOCUMENT["parties"][1:]


def test_unknown_fields_follow_a_renamed_item(pinned):
    stored = save(pinned, lambda document: document["contracts"][0].update(name="pay"))
    assert stored == json.loads(json.dumps(DOCUMENT).replace("api", "pay"))


def test_an_edited_paragraph_stays_with_its_block(pinned):
    stored = save(pinned, lambda document: document["notes"][0].update(text="Agreed by e-mail."))
    assert stored["notes"] == [DOCUMENT["notes"][0] | {"text": "Agreed by e-mail."}]


def test_a_value_ends_the_answer_in_its_place(pinned):
    policy = {"rate_limit": {"daily_quota": 9}}
    assert "answers" not in save(pinned, lambda document: document["contracts"][0].update(policy=policy))


def test_a_later_field_that_is_sent_counts(pinned):
    stored = save(pinned, lambda document: document["parties"][0].update(company="Other"))
    assert [party["company"] for party in stored["parties"]] == ["Other", "Paynord"]


def test_a_known_field_can_be_removed(pinned):
    stored = save(pinned, lambda document: document["contracts"][0].pop("idempotent"))
    assert set(DOCUMENT["contracts"][0]) - set(stored["contracts"][0]) == {"idempotent"}


def test_a_plan_of_what_was_read_has_no_change(pinned):
    [step] = pinned.post("/api/v1/plan", {"files": {"vendor.json": pinned.get(DRAFT).text}}, JSON).json()["items"]
    assert step["action"] == "none"


@pytest.mark.parametrize("sdk", ["python/0.1.0", "java/0.2.0", "node/0.4.0"])
def test_the_command_line_and_the_sdks_read_and_remove_every_field(pinned, sdk):
    headers = {"User-Agent": f"integration-registry-sdk-{sdk}"}
    assert pinned.get(DRAFT, headers=headers).json() == DOCUMENT
    assert "answers" not in save(pinned, lambda document: document.pop("answers"), **headers)


def test_what_is_signed_or_exported_is_never_cut(approved, ann, issue_service_token, ada, monkeypatch):
    """These answers have gained no field since 0.5.0, so the test removes all their fields from its description."""
    description = released_api.load("0.5.0")
    assert description is not None
    for name in description.components:
        monkeypatch.setitem(description.components, name, {"type": "object", "properties": {"other": {}}})
    service_token, secret = issue_service_token("order-service", "production")
    service = Client(headers={"Authorization": f"Bearer {secret}"})
    settings = service.get(f"/api/v1/settings/{approved.slug}").json()
    tokens.pin(service_token, "0.5.0", by=ada)
    assert service.get(f"/api/v1/settings/{approved.slug}").json() == settings

    pinned, unpinned = connect(ann, "0.5.0"), connect(ann, "")
    assert pinned.get(f"/api/v1/integrations/{approved.slug}").json() == {}
    for url in (
        f"/api/v1/verify/{approved.in_force.content_hash}",
        f"/api/v1/integrations/{approved.slug}/exports/json",
    ):
        response = pinned.get(url)
        assert (response.status_code, response.content) == (200, unpinned.get(url).content)


def test_a_program_learns_the_release_and_its_pin(pinned, ann, issue_service_token):
    assert pinned.get("/api/v1/about").json() == {"release": RUNNING, "pinned_release": "0.5.0"}
    for client in (sign_in(ann), make_token_client(issue_service_token("order-service", "production")[1])):
        assert client.get("/api/v1/about").json() == {"release": RUNNING, "pinned_release": None}


def test_rotation_keeps_the_pin(own_token, ann, ada, issue_service_token):
    for token, by in ((own_token, ann), (issue_service_token("order-service", "production")[0], ada)):
        tokens.pin(token, "0.5.0", by=by)
        successor, _ = tokens.rotate(token, overlap=timedelta(hours=1), by=by)
        assert Token.objects.get(pk=successor.pk).pinned_release == "0.5.0"


def test_the_account_page_shows_sets_and_lifts_the_pin(own_token, ann):
    client, url = sign_in(ann), reverse("token-pin", args=[own_token.pk])
    assert "(pinned to 0.5.0)" in text(edit(client, url, {"release": "0.5.0"}, follow=True, page="/account/"))
    assert "(pinned to" not in text(edit(client, url, {"release": ""}, follow=True, page="/account/"))
    changes = Event.objects.filter(kind="token.changed").order_by("sequence")
    assert [event.details["after"] for event in changes] == [{"pinned_release": "0.5.0"}, {"pinned_release": ""}]


def test_only_the_owner_pins_a_personal_token(own_token, mallory):
    assert sign_in(mallory).post(reverse("token-pin", args=[own_token.pk]), {"release": "0.5.0"}).status_code == 404
    with pytest.raises(NotAllowed):
        tokens.pin(own_token, "0.5.0", by=mallory)


def test_a_release_without_a_description_is_refused(own_token, ann):
    with pytest.raises(Invalid, match="is not a release"):
        tokens.pin(own_token, "0.4.0", by=ann)
    assert sign_in(ann).post(reverse("token-pin", args=[own_token.pk]), {"release": "../0.5.0"}).status_code == 400


def test_a_revoked_token_is_not_pinned(own_token, ann):
    tokens.revoke(own_token, by=ann)
    with pytest.raises(Conflict, match="revoked"):
        tokens.pin(own_token, "0.5.0", by=ann)


@pytest.mark.parametrize("media_type", [JSON, "application/yaml"])
@pytest.mark.parametrize("release", ["", "0.5.0", "0.6.0"])
def test_a_cut_record_keeps_its_hidden_fields_with_any_token(pinned, ann, release, media_type):
    response = pinned.get(DRAFT, headers={"Accept": media_type})
    assert response["Registry-Cut-To"] == "0.5.0"
    document, other = yaml.safe_load(response.content), connect(ann, release)
    for project in ("First", "Second"):
        change = {"overview": {"project": project}}
        response = other.put(DRAFT, document | change, JSON, headers={"If-Match": f"W/{response['ETag']}"})
        assert Revision.objects.get().document == DOCUMENT | change


def test_the_etag_of_a_refusal_is_that_of_its_cut_record(pinned, ann):
    refusal = pinned.put(DRAFT, {}, JSON, headers={"If-Match": '"outdated"'})
    assert refusal["ETag"] == refusal.json()["current_etag"] == pinned.get(DRAFT)["ETag"]
    assert connect(ann, "").get(DRAFT, headers={"If-None-Match": refusal["ETag"]}).json() == DOCUMENT


def test_the_etag_of_the_whole_record_is_accepted_too(pinned):
    etag = Revision.objects.get().etag
    assert pinned.get(DRAFT, headers={"If-None-Match": etag}).status_code == 304
    assert pinned.put(DRAFT, pinned.get(DRAFT).json(), JSON, headers={"If-Match": etag}).status_code == 200
    assert Revision.objects.get().document == DOCUMENT


@pytest.mark.parametrize("method", ["put", "patch"])
def test_another_system_inherits_nothing_hidden(catalog, ann, method):
    party = {"role": "provider", "system": "payment-service", "team": "payments"}
    answers = [{"about": "parties[payment-service].contact", "kind": "none"}]
    document = {"parties": [party | {"company": "Paynord"}], "answers": answers}
    integrations.create(name="Vendor", slug="vendor", document=document, by=ann)
    client, expected = connect(ann, "0.5.0"), {"parties": [party | {"system": "bank"}]}
    body = expected if method == "put" else {"values": {"parties[payment-service].system": "bank"}}
    getattr(client, method)(DRAFT, body, JSON, headers={"If-Match": client.get(DRAFT)["ETag"]})
    assert Revision.objects.get().document == expected


def test_an_import_names_what_the_pin_cut(pinned):
    export = pinned.get(f"{INTEGRATION}/exports/yaml").content
    imported = pinned.post("/api/v1/import?filename=vendor.yaml", export, "application/yaml").json()
    assert {note["text"].split()[0] for note in imported["left_out"] if "pinned to 0.5.0" in note["text"]} == {
        "parties[order-service].company",
        "parties[payment-service].company",
        "contracts[api].idempotency_key_lifetime",
        "notes[#1].about",
        "answers",
    }


def test_the_list_of_tokens_shows_the_pin(issue_service_token, ada, client_for):
    tokens.pin(issue_service_token("order-service", "production")[0], "0.5.0", by=ada)
    issue_service_token("order-service", "staging")
    listed = client_for(ada).get("/api/v1/service-tokens").json()["items"]
    assert [token["pinned_release"] for token in listed] == ["0.5.0", None]


def test_the_hidden_list_of_a_route_follows_its_metrics(catalog, ann):
    metrics = [{"name": "declined", "condition": "above", "threshold": "1"}, {"name": "late", "type": "gauge"}]
    route = {"condition": "Any", "channel": "slack", "target": "#a"}
    monitoring = {"metrics": metrics, "alert_routes": [route | {"alerts": ["declined", "late"]}]}
    integrations.create(name="Vendor", slug="vendor", document={"monitoring": monitoring}, by=ann)
    client = connect(ann, "0.8.0")
    assert client.get(DRAFT).json()["monitoring"]["alert_routes"] == [route]
    save(client, lambda document: document["monitoring"]["alert_routes"][0].update(condition="Errors"))
    save(client, lambda document: document["monitoring"]["metrics"][0].update(name="rejected"))
    stored = save(client, lambda document: document["monitoring"]["metrics"].pop())
    assert stored["monitoring"]["alert_routes"][0]["alerts"] == ["rejected"]
