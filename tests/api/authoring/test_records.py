"""Integrations and versions in the API: find, read, save with If-Match, check, compare and submit."""

import json
from typing import Any

import pytest
import yaml

from registry.authoring import integrations, labels, revisions
from registry.models import Integration, Organisation, Person, Review, Revision, System
from registry.review import reviews
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory
from tests.queries import QueryLimit
from tests.registry.design.rules.filled_template import FILLED
from tests.sample_data import build_document

pytestmark = pytest.mark.quick

LIST = "/api/v1/integrations"
DETAIL = f"{LIST}/orders-to-payments"
DRAFT = f"{DETAIL}/revisions/draft"


@pytest.fixture
def client_of_ann(client_for: ClientFactory, ann: Person) -> CheckedClient:
    client = client_for(ann)
    client.get("/api/v1/teams")  # records the first use of the token, which must not count below
    return client


def put(client: CheckedClient, value: Any, etag: str, **options: Any) -> Any:
    text = value if isinstance(value, str | bytes) else json.dumps(value)
    headers = {"If-Match": etag} if etag else {}
    return client.put(DRAFT, text, **{"content_type": "application/json", **options}, headers=headers)


@pytest.mark.slow
def test_a_draft_is_read_changed_and_saved(draft: Revision, client_of_ann: CheckedClient) -> None:
    read = client_of_ann.get(DRAFT)
    assert read.json() == draft.document
    assert read["ETag"] == draft.etag
    assert read["Content-Location"] == f"{DETAIL}/revisions/0.1"
    changed = read.json()
    changed["contracts"][0]["policy"]["timeouts"]["read_ms"] = 1_500
    saved = put(client_of_ann, changed, read["ETag"])
    assert (saved.status_code, saved.json()) == (200, changed)
    assert saved["ETag"] != read["ETag"]
    assert client_of_ann.get(DRAFT, headers={"If-None-Match": saved["ETag"]}).status_code == 304
    assert client_of_ann.get(DRAFT, headers={"If-None-Match": read["ETag"]}).json() == changed


def test_a_save_without_if_match_is_refused(draft: Revision, client_of_ann: CheckedClient) -> None:
    for etag in ("", "*"):
        response = put(client_of_ann, draft.document, etag)
        assert response.status_code == 428
        assert "If-Match" in response.json()["fix"]


@pytest.mark.parametrize("if_match", ['"0-0000000000000000"', 'W/"other"', "0{bare}", '"x", "y"'])
def test_stale_save_returns_the_current_document(draft: Revision, client_of_ann: CheckedClient, if_match: str) -> None:
    response = put(client_of_ann, {}, if_match.format(etag=draft.etag, bare=draft.etag.strip('"')))
    assert response.status_code == 412
    assert response["ETag"] == response.json()["current_etag"] == draft.etag
    assert response.json()["current"] == draft.document
    assert put(client_of_ann, {}, response["ETag"]).status_code == 200


def test_if_match_may_be_a_list(draft: Revision, client_of_ann: CheckedClient) -> None:
    assert put(client_of_ann, {}, f'"other", {draft.etag}').status_code == 200


def test_draft_is_read_and_saved_as_yaml(draft: Revision, client_of_ann: CheckedClient) -> None:
    read = client_of_ann.get(DRAFT, headers={"Accept": "application/yaml"})
    assert read["Content-Type"].startswith("application/yaml")
    assert yaml.safe_load(read.content) == draft.document
    assert read["ETag"] == f'{draft.etag[:-1]}-yaml"'
    text = read.content.decode() + "sla:\n  availability_percent: 99.9\n"
    saved = put(client_of_ann, text, read["ETag"], content_type="application/yaml")
    assert saved.status_code == 200
    assert saved.json()["sla"] == {"availability_percent": "99.9"}


def test_invalid_values_are_reported_with_a_fix(draft: Revision, client_of_ann: CheckedClient) -> None:
    bad = build_document()
    bad["contracts"][0]["policy"]["retry"] |= {"max_retries": 11, "strategie": "fixed"}
    response = put(client_of_ann, bad, draft.etag)
    assert response.status_code == 422
    assert response.json()["errors"] == [
        {
            "pointer": "contracts[payments-api].policy.retry.max_retries",
            "detail": "is more than 10",
            "fix": "Write 10 or less.",
        },
        {
            "pointer": "contracts[payments-api].policy.retry.strategie",
            "detail": "is not a field of a design record",
            "fix": "Did you mean strategy?",
        },
    ]
    draft.refresh_from_db()
    assert draft.lock_version == 1


def test_approved_revision_is_readable_by_version_or_alias_and_immutable(
    approved: Integration, client_of_ann: CheckedClient
) -> None:
    by_alias, by_version = (client_of_ann.get(f"{DETAIL}/revisions/{name}") for name in ("in-force", "1.0"))
    assert by_alias.json() == by_version.json()
    assert by_alias["Content-Location"] == f"{DETAIL}/revisions/1.0"
    response = client_of_ann.put(
        f"{DETAIL}/revisions/1.0", "{}", content_type="application/json", headers={"If-Match": by_version["ETag"]}
    )
    assert response.status_code == 409
    assert "Start a new draft" in response.json()["fix"]
    assert client_of_ann.get(DRAFT).status_code == 404


def test_integration_is_created_with_a_document(catalog: Any, client_of_ann: CheckedClient) -> None:
    body = {"name": "Stock to shop", "slug": "stock-to-shop", "project": "Shop", "document": {"sla": {"rto": "PT4H"}}}
    created = client_of_ann.post(LIST, body, content_type="application/json")
    assert created.status_code == 201
    assert created["Location"] == f"{LIST}/stock-to-shop"
    assert created.json() == client_of_ann.get(created["Location"]).json()
    stored = client_of_ann.get(created.json()["newest"]["url"])
    assert stored.json() == {"overview": {"project": "Shop"}, "sla": {"rto": "PT4H"}}


@pytest.mark.parametrize(
    ("body", "pointer"),
    [
        ({"name": "X"}, "slug"),
        ({"name": "X", "slug": "Bad Slug"}, "slug"),
        ({"name": "X", "slug": "new"}, "slug"),
        ({"name": "", "slug": "x"}, "name"),
        ({"name": 3, "slug": "x"}, "name"),
        ({"name": "X", "slug": "x", "owner": "me"}, "owner"),
        ({"name": "X", "slug": "orders-to-payments"}, "slug"),
        ({"name": "X", "slug": "x", "document": {"sla": {"rto": "4 hours"}}}, "sla.rto"),
    ],
)
def test_invalid_new_integration_reports_the_field(
    integration: Integration, client_of_ann: CheckedClient, body: dict[str, Any], pointer: str
) -> None:
    response = client_of_ann.post(LIST, body, content_type="application/json")
    assert response.status_code == 422
    assert [error["pointer"] for error in response.json()["errors"]] == [pointer]
    assert all(error["fix"] for error in response.json()["errors"])


@pytest.mark.long("authoring")
def test_the_list_is_filtered_and_paged(integration: Integration, ann: Person, client_of_ann: CheckedClient) -> None:
    for number in range(1, 6):
        integrations.create(name=f"Feed {number}", slug=f"feed-{number}", by=ann)

    def list_slugs(query: str) -> list[str]:
        return [row["slug"] for row in client_of_ann.get(f"{LIST}?{query}").json()["items"]]

    assert list_slugs("q=money") == ["orders-to-payments"]
    assert list_slugs("type=synchronous&criticality=low&state=proposed") == ["orders-to-payments"]
    assert list_slugs("team=payments") == list_slugs("system=order-service") == ["orders-to-payments"]
    assert list_slugs("state=retired") == list_slugs("q=nowhere") == list_slugs("team=nobody") == []
    labels.tag([integration.pk], ["pci"], by=ann)
    labels.set_owner([integration.pk], ann, by=ann)
    assert list_slugs("tag=pci") == list_slugs("owner=ann") == list_slugs("findings=none") == ["orders-to-payments"]
    assert list_slugs("system=order-service&role=consumer&revision_state=draft") == ["orders-to-payments"]
    assert list_slugs("owner=~nobody&findings=error&order=-name&size=1") == ["feed-5"]
    assert (
        list_slugs("system=order-service&role=provider")
        == list_slugs("finding=no-such-rule")
        == list_slugs("tag=x")
        == []
    )
    [tagged] = client_of_ann.get(f"{LIST}?tag=pci").json()["items"]
    assert (tagged["owner"], tagged["tags"], tagged["errors"], tagged["warnings"]) == ("ann", ["pci"], 0, 0)
    assert client_of_ann.get(DETAIL).json() == tagged
    pages, address = [], f"{LIST}?size=4"
    while address:
        page = client_of_ann.get(address).json()
        pages.append([row["slug"] for row in page["items"]])
        address = page["next"]
    assert pages == [["feed-1", "feed-2", "feed-3", "feed-4"], ["feed-5", "orders-to-payments"]]
    assert [row["slug"] for row in client_of_ann.get(page["previous"]).json()["items"]] == pages[0]


@pytest.mark.parametrize(
    "query",
    [
        "state=on",
        "kind=x",
        "order=size",
        "findings=bad",
        "role=observer",
        "cursor=abc",
        "cursor=%00",
        "size=0",
        "size=many",
        "size=99999999999",
        "q=%00",
        "team=a%0Ab",
        "q=" + "x" * 2001,
    ],
)
def test_invalid_list_parameter_is_refused_by_name(db: None, client_of_ann: CheckedClient, query: str) -> None:
    response = client_of_ann.get(f"{LIST}?{query}")
    assert response.status_code == 422
    assert [error["pointer"] for error in response.json()["errors"]] == [query.split("=")[0]]


def test_a_next_draft_is_started_once(approved: Integration, client_of_ann: CheckedClient) -> None:
    started = client_of_ann.post(f"{DETAIL}/revisions")
    assert (started.status_code, started.json()["version"], started.json()["based_on"]) == (201, "1.1", "1.0")
    assert started["Location"] == f"{DETAIL}/revisions/1.1"
    assert client_of_ann.post(f"{DETAIL}/revisions").status_code == 409
    rows = client_of_ann.get(f"{DETAIL}/revisions").json()["items"]
    assert [(row["version"], row["state"]) for row in rows] == [("1.1", "draft"), ("1.0", "approved")]
    assert rows[0] == started.json()


def test_findings_endpoint_matches_the_rule_results(draft: Revision, client_of_ann: CheckedClient) -> None:
    put(client_of_ann, {}, draft.etag)
    draft = Revision.objects.get(pk=draft.pk)
    body = client_of_ann.get(f"{DRAFT}/findings").json()
    assert body["etag"] == draft.etag
    assert [(row["code"], row["severity"], row["path"]) for row in body["items"]] == [
        (finding.code, finding.severity, finding.path) for finding in revisions.list_findings(draft)
    ]


def test_a_draft_is_submitted_and_its_review_read(draft: Revision, client_of_ann: CheckedClient) -> None:
    body = {"change_note": "First version"}
    without = client_of_ann.post(f"{DRAFT}/submit", body, content_type="application/json")
    assert without.status_code == 428
    response = client_of_ann.post(
        f"{DRAFT}/submit", body, content_type="application/json", headers={"If-Match": draft.etag}
    )
    assert (response.status_code, response.json()["state"]) == (201, "open")
    assert client_of_ann.get(response["Location"]).json() == {"items": [response.json()]}
    again = client_of_ann.post(
        f"{DRAFT}/submit", body, content_type="application/json", headers={"If-Match": draft.etag}
    )
    assert again.status_code == 409


@pytest.mark.parametrize(("requires_details", "status"), [(False, 201), (True, 422)])
def test_filled_template_is_a_complete_record(
    draft: Revision, client_of_ann: CheckedClient, requires_details: bool, status: int
) -> None:
    Organisation.objects.update_or_create(pk=1, defaults={"requires_details": requires_details})
    System.objects.get_or_create(slug="notification-service", defaults={"name": "Notification Service"})
    text = json.dumps(FILLED | {"parties": draft.document["parties"]})
    text = text.replace("returns-portal", "order-service").replace("refund-service", "payment-service")
    saved = put(client_of_ann, text, draft.etag)
    response = client_of_ann.post(
        f"{DRAFT}/submit",
        {"change_note": "First"},
        content_type="application/json",
        headers={"If-Match": saved["ETag"]},
    )
    assert response.status_code == status, response.json()


def test_submission_with_errors_is_refused_per_field(draft: Revision, client_of_ann: CheckedClient) -> None:
    saved = put(client_of_ann, {}, draft.etag)
    response = client_of_ann.post(
        f"{DRAFT}/submit",
        {"change_note": "Too early"},
        content_type="application/json",
        headers={"If-Match": saved["ETag"]},
    )
    assert response.status_code == 422
    assert "parties" in {error["pointer"] for error in response.json()["errors"]}


def test_reviews_show_every_signature(approved: Integration, client_of_ann: CheckedClient) -> None:
    [review] = client_of_ann.get(f"{DETAIL}/reviews").json()["items"]
    assert review["state"] == "approved"
    assert [sign_off["role"] for sign_off in review["sign_offs"]] == [
        "author",
        "consumer_lead",
        "provider_lead",
        "platform",
        "approver",
    ]
    assert {sign_off["content_hash"] for sign_off in review["sign_offs"]} == {review["content_hash"]}


def test_diff_lists_changes_field_by_field(next_draft: Revision, client_of_ann: CheckedClient) -> None:
    changed = json.loads(json.dumps(next_draft.document))
    changed["contracts"][0]["policy"]["timeouts"]["read_ms"] = 1_500
    put(client_of_ann, changed, next_draft.etag)
    diff = client_of_ann.get(f"{DETAIL}/diff?from=1.0&to=1.1").json()
    assert diff == client_of_ann.get(f"{DETAIL}/diff").json() == client_of_ann.get(f"{DETAIL}/diff?to=draft").json()
    assert (diff["from"], diff["to"], diff["breaking"]) == ("1.0", "1.1", False)
    assert diff["changes"] == [
        {
            "path": "contracts[payments-api].policy.timeouts.read_ms",
            "was": "",
            "label": "Contracts › payments-api › Policy › Timeouts › Read",
            "kind": "changed",
            "before": 2_000,
            "after": 1_500,
            "place": 0,
            "unit": "ms",
            "breaking": False,
        }
    ]
    assert diff["consequences"] == [
        {
            "about": "payments-api",
            "what": "time limit for the first byte",
            "before": "2 s",
            "after": "1.5 s",
            "ratio": "−25 %",
            "verdict": "neutral",
            "note": "",
            "path": "contracts[payments-api].policy.timeouts.read_ms",
            "sentence": "payments-api: time limit for the first byte 2 s → 1.5 s (−25 %)",
        }
    ]
    assert client_of_ann.get(f"{DETAIL}/diff?from=7.7").status_code == 404
    assert client_of_ann.get(f"{DETAIL}/diff?from=first").status_code == 422


def test_draft_edited_after_review_is_compared_under_a_new_version(
    review: Review, ann: Person, client_of_ann: CheckedClient
) -> None:
    reviews.withdraw(review, by=ann, reason="One more thing")
    draft = client_of_ann.get(DRAFT)
    changed = draft.json()
    changed["contracts"][0]["protocol"] = "grpc"
    put(client_of_ann, changed, draft["ETag"])
    diff = client_of_ann.get(f"{DETAIL}/diff?from=0.1&to=0.2").json()
    assert (diff["from"], diff["to"], diff["breaking"]) == ("0.1", "0.2", True)
    assert [(change["path"], change["breaking"]) for change in diff["changes"]] == [
        ("contracts[payments-api].protocol", True)
    ]


def test_restoring_into_a_draft_requires_its_current_etag(next_draft: Revision, client_of_ann: CheckedClient) -> None:
    changed = put(client_of_ann, {"overview": {"purpose": "Something else."}}, next_draft.etag)
    address = f"{DETAIL}/revisions/1.0/restore"

    def restore(sections: list[str], etag: str) -> Any:
        headers = {"If-Match": etag} if etag else {}
        return client_of_ann.post(address, {"sections": sections}, content_type="application/json", headers=headers)

    assert [restore([], etag).status_code for etag in ("", next_draft.etag)] == [428, 412]
    assert restore(["nothing"], changed["ETag"]).json()["errors"][0]["pointer"] == "sections"
    restored = restore(["overview", "parties"], changed["ETag"])
    assert (restored.status_code, restored.json()["version"]) == (200, "1.1")
    assert client_of_ann.get(DRAFT).json() == {name: build_document()[name] for name in ("overview", "parties")}
    assert client_of_ann.get(DRAFT)["ETag"] == restored["ETag"]


def test_restore_without_draft_refuses_unchanged_or_unknown_version(
    approved: Integration, client_of_ann: CheckedClient
) -> None:
    address = f"{DETAIL}/revisions/1.0/restore"
    same = client_of_ann.post(address, {}, content_type="application/json")
    assert same.status_code == 409
    assert client_of_ann.get(DRAFT).status_code == 404
    assert client_of_ann.post(f"{DETAIL}/revisions/7.7/restore", {}, content_type="application/json").status_code == 404


def test_diff_of_first_draft_has_only_additions(draft: Revision, client_of_ann: CheckedClient) -> None:
    diff = client_of_ann.get(f"{DETAIL}/diff").json()
    assert diff["from"] is None
    assert {change["kind"] for change in diff["changes"]} == {"added"}


def test_a_browsers_session_writes_only_with_its_csrf_token(draft: Revision, ann: Person) -> None:
    client = CheckedClient(enforce_csrf_checks=True)
    client.force_login(ann)
    assert client.get(DRAFT).status_code == 200
    response = put(client, {}, draft.etag)
    assert response.status_code == 403
    assert "CSRF" in response.json()["detail"]


def test_the_catalog_is_read(catalog: Any, client_of_ann: CheckedClient) -> None:
    items_by_name = {
        name: client_of_ann.get(f"/api/v1/{name}").json()["items"] for name in ("systems", "teams", "environments")
    }
    assert {name: [entry["slug"] for entry in items] for name, items in items_by_name.items()} == {
        "systems": ["order-service", "payment-service"],
        "teams": ["checkout", "payments", "platform"],
        "environments": ["local", "staging", "production"],
    }


@pytest.mark.slow
@pytest.mark.parametrize(
    "address",
    [
        LIST,
        DETAIL,
        f"{DETAIL}/revisions",
        f"{DETAIL}/revisions/1.0",
        f"{DETAIL}/revisions/in-force",
        f"{DETAIL}/revisions/1.1/findings",
        f"{DETAIL}/diff",
        f"{DETAIL}/reviews",
        "/api/v1/systems",
        "/api/v1/teams",
        "/api/v1/environments",
    ],
)
def test_read_query_counts(next_draft: Revision, client_of_ann: CheckedClient, address: str) -> None:
    with QueryLimit(10):
        assert client_of_ann.get(address).status_code == 200


def test_invisible_characters_are_escaped_in_responses(draft: Revision, client_of_ann: CheckedClient) -> None:
    purpose = "up to \u202e0005\u202c euro"
    Revision.objects.filter(pk=draft.pk).update(document={"overview": {"purpose": purpose}})
    for kind, read in (("json", json.loads), ("yaml", yaml.safe_load)):
        response = client_of_ann.get(DRAFT, headers={"Accept": f"application/{kind}"})
        assert response.content.isascii()
        assert read(response.content)["overview"]["purpose"] == purpose
    codes = [(finding["code"], finding["path"]) for finding in client_of_ann.get(f"{DRAFT}/findings").json()["items"]]
    assert ("invisible-characters", "overview.purpose") in codes
