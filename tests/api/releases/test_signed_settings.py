"""Live settings: what a service reads, and when the response is 304."""

import hashlib
import json
from datetime import timedelta
from typing import Any

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone
from model_bakery import baker

from registry.accounts import tokens
from registry.authoring import revisions
from registry.catalog import entries as catalogs
from registry.models import Environment, Integration, Person, Release, Revision, Token
from registry.releases import releases
from registry.review import submitting
from registry.support import signing
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory, TokenFactory, make_token_client

ADDRESS = "/api/v1/settings/orders-to-payments"
ALL = "/api/v1/settings"


@pytest.fixture
def service(issue_service_token: TokenFactory) -> CheckedClient:
    """A client of the order service in production."""
    return make_token_client(issue_service_token("order-service", "production")[1])


@pytest.fixture
def release(approved: Integration) -> Release:
    return Release.objects.get(integration=approved, environment__slug="production")


def test_service_reads_the_exact_released_bytes(release: Release, service: CheckedClient) -> None:
    response = service.get(ADDRESS)
    assert response.status_code == 200
    assert response.content == bytes(release.body)
    assert dict(response.headers) == {
        "Content-Type": "application/json",
        "Content-Length": str(len(bytes(release.body))),
        "ETag": f'"{release.number}-{hashlib.sha256(bytes(release.body)).hexdigest()}"',
        "Cache-Control": "private, max-age=0, no-transform, stale-if-error=86400",
        "Vary": "Authorization",
        "X-Settings-Key-Id": release.key_id,
        "X-Settings-Signature": release.signature,
        **get_common_headers(response),
    }


def test_token_determines_the_environment(approved: Integration, issue_service_token: TokenFactory) -> None:
    bodies = {
        name: make_token_client(issue_service_token("order-service", name)[1]).get(ADDRESS).json()
        for name in ("staging", "production")
    }
    assert {name: body["environment"] for name, body in bodies.items()} == {
        "staging": "staging",
        "production": "production",
    }
    assert bodies["staging"]["contracts"]["payments-api"]["endpoint"] == "https://payments.staging.example.com/v1"


@pytest.mark.parametrize(
    "if_none_match",
    ["{etag}", "W/{etag}", '"other", {etag}', 'W/"other" , W/{etag}', "*"],
    ids=["same", "weak", "list", "weak list", "any"],
)
def test_matching_etag_returns_304(release: Release, service: CheckedClient, if_none_match: str) -> None:
    response = service.get(ADDRESS, headers={"If-None-Match": if_none_match.format(etag=release.etag)})
    assert (response.status_code, response.content) == (304, b"")
    assert response["ETag"] == release.etag
    assert response["Cache-Control"] == "private, max-age=0, no-transform, stale-if-error=86400"
    assert response["Vary"] == "Authorization"


@pytest.mark.parametrize("if_none_match", ['"other"', "{bare}", "", '"{bare}x"', ",,,"])
def test_other_etag_returns_the_full_body(release: Release, service: CheckedClient, if_none_match: str) -> None:
    bare = release.etag.strip('"')
    response = service.get(ADDRESS, headers={"If-None-Match": if_none_match.format(bare=bare)})
    assert response.status_code == 200


def test_head_returns_the_same_headers_as_get(release: Release, service: CheckedClient) -> None:
    get, head = service.get(ADDRESS), service.head(ADDRESS)
    assert head.content == b""
    different = {"X-Request-ID"}
    assert {k: v for k, v in head.headers.items() if k not in different} == {
        k: v for k, v in get.headers.items() if k not in different
    }
    assert service.head(ADDRESS, headers={"If-None-Match": release.etag}).status_code == 304


@pytest.mark.long("releases")
def test_foreign_integration_looks_like_a_missing_integration(
    draft: Revision, ann: Person, sign: Any, foreign: str
) -> None:
    stranger = make_token_client(foreign)
    unreleased = stranger.get(ADDRESS)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First"))
    released = stranger.get(ADDRESS)
    Integration.objects.filter(slug="orders-to-payments").update(slug="renamed")
    missing = stranger.get(ADDRESS)
    assert unreleased.status_code == released.status_code == missing.status_code == 404
    assert unreleased.content == released.content == missing.content
    assert get_headers_without_id(unreleased) == get_headers_without_id(released) == get_headers_without_id(missing)


def test_a_party_reads_nothing_before_the_first_release(integration: Integration, service: CheckedClient) -> None:
    assert service.get(ADDRESS).status_code == 404


def test_the_newest_release_is_served(release: Release, service: CheckedClient, zoe: Person) -> None:
    newer = releases.publish(release.revision, release.environment, by=zoe)
    assert service.get(ADDRESS)["ETag"] == newer.etag


@pytest.mark.long("releases")
def test_a_system_that_left_is_not_served_an_older_release(
    approved: Integration, service: CheckedClient, ann: Person, ada: Person, sign: Any
) -> None:
    catalogs.save_system(slug="basket", name="Basket", by=ada)
    draft = revisions.start_draft(approved, by=ann)
    document = json.loads(json.dumps(draft.document).replace("order-service", "basket"))
    saved = revisions.save(draft, document, by=ann, if_match=draft.etag)
    problems = [finding for finding in revisions.list_findings(saved) if finding.severity != "hint"]
    notes = {finding.key: "It is a test." for finding in problems}
    sign(submitting.submit(saved, by=ann, if_match=saved.etag, change_note="Orders leave", justifications=notes))
    assert service.get(ADDRESS).status_code == 404
    assert service.get(ALL).json()["integrations"] == {}


def test_all_settings_of_a_system_are_one_document_with_one_etag(release: Release, service: CheckedClient) -> None:
    response = service.get(ALL)
    body = response.content
    assert bytes(release.body) in body
    assert response.json() == {
        "environment": "production",
        "system": "order-service",
        "integrations": {"orders-to-payments": json.loads(bytes(release.body))},
    }
    assert response["ETag"] == f'"{release.number}-{hashlib.sha256(body).hexdigest()}"'
    assert service.get(ALL, headers={"If-None-Match": response["ETag"]}).status_code == 304


def test_a_system_without_settings_reads_an_empty_document(foreign: str, approved: Integration) -> None:
    assert make_token_client(foreign).get(ALL).json()["integrations"] == {}


@pytest.mark.parametrize(
    "header",
    [
        "Bearer reg_00000000_" + "x" * 43,
        "Bearer ",
        "Bearer",
        "Basic YTpi",
        "Token x",
        "",
        "Bearer \x00",
        "Bearer Ünïcode",
        "x" * 5000,
    ],
)
@pytest.mark.parametrize("address", [ADDRESS, ALL, "/api/v1/integrations"])
def test_invalid_token_gets_401_with_a_fix_and_is_not_echoed(
    db: None, nobody: CheckedClient, address: str, header: str
) -> None:
    response = nobody.get(address, headers={"Authorization": header})
    assert response.status_code == 401
    assert response["WWW-Authenticate"] == 'Bearer realm="registry"'
    assert "Authorization: Bearer reg_" in response.json()["fix"]
    assert len(header) < 8 or header.split()[-1].encode() not in response.content


@pytest.mark.parametrize("end", ["revoked", "expired"])
def test_revoked_or_expired_token_is_refused(
    release: Release, issue_service_token: TokenFactory, ada: Person, end: str
) -> None:
    token, secret = issue_service_token("order-service", "production")
    if end == "revoked":
        tokens.revoke(token, by=ada)
    else:
        Token.objects.filter(pk=token.pk).update(expires_at=timezone.now() - timedelta(hours=1))
    for address in (ADDRESS, ALL):
        assert make_token_client(secret).get(address).status_code == 401


def test_personal_token_is_refused_with_a_service_token_hint(
    release: Release, ann: Person, client_for: ClientFactory
) -> None:
    response = client_for(ann).get(ADDRESS)
    assert response.status_code == 403
    assert "service token" in response.json()["fix"]


@pytest.mark.parametrize("method", ["post", "put", "patch", "delete", "options"])
def test_write_methods_return_405(release: Release, service: CheckedClient, method: str) -> None:
    response = getattr(service, method)(ADDRESS)
    assert response.status_code == 405
    assert response["Allow"] == "GET, HEAD"


@pytest.mark.parametrize("address", [ADDRESS, ALL])
def test_read_takes_a_single_query(release: Release, service: CheckedClient, address: str) -> None:
    service.get(address)
    with CaptureQueriesContext(connection) as statements:
        response = service.get(address)
        service.get(address, headers={"If-None-Match": response["ETag"]})
    assert len(statements) == 2


def test_signature_covers_the_response_bytes(release: Release, service: CheckedClient) -> None:
    response = service.get(ADDRESS)
    key_id, signature = response["X-Settings-Key-Id"], response["X-Settings-Signature"]
    assert signing.verify(response.content, key_id=key_id, signature=signature)
    assert not signing.verify(response.content + b" ", key_id=key_id, signature=signature)


@pytest.mark.parametrize(("ahead", "status"), [(-1, 200), (0, 304), (1, 200)])
def test_after_parameter_returns_304_only_for_the_current_release(
    release: Release, service: CheckedClient, ahead: int, status: int
) -> None:
    response = service.get(f"{ADDRESS}?after={release.number + ahead}")
    assert (response.status_code, response["ETag"]) == (status, release.etag)


@pytest.mark.parametrize(
    ("query", "field"), [("after=x", "after"), ("after=1&wait=56", "wait"), ("wait=5", "after"), ("after=", "after")]
)
def test_invalid_long_poll_parameter_names_the_field(
    release: Release, service: CheckedClient, query: str, field: str
) -> None:
    response = service.get(f"{ADDRESS}?{query}")
    assert response.status_code == 422
    assert [error["pointer"] for error in response.json()["errors"]] == [field]


def test_token_use_is_recorded_after_the_response_and_throttled(
    release: Release, issue_service_token: TokenFactory
) -> None:
    token, secret = issue_service_token("order-service", "production")
    client = make_token_client(secret)
    with CaptureQueriesContext(connection) as statements:
        client.get(ADDRESS)
        client.get(ADDRESS)
    assert ["UPDATE" in query["sql"] for query in statements] == [False, True, False]
    token.refresh_from_db()
    assert token.last_used_at is not None
    Token.objects.filter(pk=token.pk).update(last_used_at=timezone.now() - timedelta(hours=1))
    with CaptureQueriesContext(connection) as statements:
        client.get(ADDRESS)
    assert len(statements) == 2


def test_a_new_environment_serves_nothing_until_something_is_released_there(
    release: Release, ada: Person, zoe: Person, issue_service_token: TokenFactory
) -> None:
    environment = baker.make(Environment, slug="canary")
    system = issue_service_token("order-service", "production")[0].system
    assert system is not None
    _, secret = tokens.issue_service(name="ci", system=system, environment=environment, by=ada)
    assert make_token_client(secret).get(ADDRESS).status_code == 404
    releases.publish(release.revision, environment, by=zoe)
    assert make_token_client(secret).get(ADDRESS).json()["environment"] == "canary"


def get_headers_without_id(response: Any) -> dict[str, str]:
    return {name: value for name, value in response.headers.items() if name != "X-Request-ID"}


def get_common_headers(response: Any) -> dict[str, str]:
    names = (
        "X-Request-ID",
        "Content-Security-Policy",
        "Permissions-Policy",
        "X-Frame-Options",
        "X-Content-Type-Options",
        "Referrer-Policy",
        "Cross-Origin-Opener-Policy",
    )
    return {name: response[name] for name in names}
