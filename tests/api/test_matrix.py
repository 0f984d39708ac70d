"""Permissions: every URL of the API with every kind of caller. The URLs come from the URLconf."""

from collections.abc import Iterator
from typing import Any

import pytest
from django.urls import URLPattern

from api.urls import urlpatterns
from registry.accounts import tokens
from registry.configuration.resources import RESOURCES
from registry.models import Person, Revision
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory, TokenFactory, make_token_client

pytestmark = pytest.mark.slow

CALLERS = ("none", "revoked", "foreign service", "own service", "mallory", "ann")
EXPECTED = {
    #                                            none revoked foreign own mallory ann
    ("api-settings-all", "GET"):                (401, 401, 200, 200, 403, 403),
    ("api-settings", "GET"):                    (401, 401, 404, 200, 403, 403),
    ("api-instances", "POST"):                  (401, 401, 422, 200, 403, 403),
    ("api-settings-stream", "GET"):             (401, 401, 503, 503, 403, 403),  # only the front streams
    ("api-settings-as", "GET"):                 (401, 401, 404, 200, 403, 403),
    ("api-settings-losses", "GET"):             (401, 401, 404, 200, 403, 403),
    ("spring", "GET"):                          (401, 401, 404, 200, 403, 403),
    ("spring-of-label", "GET"):                 (401, 401, 404, 200, 403, 403),
    ("spring-file", "GET"):                     (401, 401, 404, 200, 403, 403),
    ("spring-file-of-label", "GET"):            (401, 401, 404, 200, 403, 403),
    ("spring-nothing", "GET"):                  (404, 404, 404, 404, 404, 404),
    ("ofrep-flags", "POST"):                    (401, 401, 200, 200, 403, 403),
    ("ofrep-flag", "POST"):                     (401, 401, 404, 200, 403, 403),
    ("xds-clusters", "POST"):                   (401, 401, 200, 200, 403, 403),
    ("xds-routes", "POST"):                     (401, 401, 200, 200, 403, 403),
    ("api-integrations", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-integrations", "POST"):               (401, 401, 403, 403, 403, 201),
    ("api-integration", "GET"):                 (401, 401, 403, 403, 200, 200),
    ("api-integration", "PATCH"):               (401, 401, 403, 403, 403, 200),
    ("api-integration", "DELETE"):              (401, 401, 403, 403, 403, 409),
    ("api-revision", "DELETE"):                 (401, 401, 403, 403, 403, 204),
    ("api-revisions", "GET"):                   (401, 401, 403, 403, 200, 200),
    ("api-revisions", "POST"):                  (401, 401, 403, 403, 403, 409),
    ("api-revision", "GET"):                    (401, 401, 403, 403, 200, 200),
    ("api-revision", "PUT"):                    (401, 401, 403, 403, 403, 200),
    ("api-revision", "PATCH"):                  (401, 401, 403, 403, 403, 200),
    ("api-findings", "GET"):                    (401, 401, 403, 403, 200, 200),
    ("api-submit", "POST"):                     (401, 401, 403, 403, 403, 201),
    ("api-restore", "POST"):                    (401, 401, 403, 403, 403, 200),
    ("api-diff", "GET"):                        (401, 401, 403, 403, 200, 200),
    ("api-reviews", "GET"):                     (401, 401, 403, 403, 200, 200),
    ("api-signature-withdraw", "POST"):         (401, 401, 403, 403, 404, 404),  # the draft has no review
    ("api-releases", "GET"):                    (401, 401, 403, 403, 200, 200),
    ("api-roll-back", "POST"):                  (401, 401, 403, 403, 403, 403),  # approvers only; see test_releases
    ("api-promote", "POST"):                    (401, 401, 403, 403, 403, 403),
    ("api-publish", "POST"):                    (401, 401, 403, 403, 403, 403),
    ("api-schedules", "POST"):                  (401, 401, 403, 403, 403, 403),
    ("api-schedule", "GET"):                    (401, 401, 403, 403, 404, 404),
    ("api-schedule-cancel", "POST"):            (401, 401, 403, 403, 404, 404),
    ("api-overrides", "GET"):                   (401, 401, 403, 403, 200, 200),
    ("api-overrides", "POST"):                  (401, 401, 403, 403, 403, 403),  # on-call only; see test_releases
    ("api-override-end", "POST"):               (401, 401, 403, 403, 404, 404),
    ("api-override-extend", "POST"):            (401, 401, 403, 403, 404, 404),
    ("api-rollouts", "GET"):                    (401, 401, 403, 403, 200, 200),
    ("api-rollouts", "POST"):                   (401, 401, 403, 403, 403, 403),
    ("api-rollout", "GET"):                     (401, 401, 403, 403, 404, 404),
    ("api-rollout-complete", "POST"):           (401, 401, 403, 403, 404, 404),
    ("api-rollout-roll-back", "POST"):          (401, 401, 403, 403, 404, 404),
    ("api-board", "GET"):                       (401, 401, 403, 403, 200, 200),
    ("api-release-plan", "GET"):                (401, 401, 403, 403, 422, 422),  # names no environment
    ("api-can-release", "GET"):                 (401, 401, 403, 403, 422, 422),  # names no environment
    ("api-attachments", "POST"):                (401, 401, 403, 403, 403, 422),
    ("api-attachment", "GET"):                  (401, 401, 403, 403, 404, 404),
    ("api-can-retire", "GET"):                  (401, 401, 403, 403, 200, 200),
    ("api-scenario-results", "GET"):            (401, 401, 403, 403, 200, 200),
    ("api-scenario-results", "POST"):           (401, 401, 404, 422, 403, 422),  # names no scenario
    ("api-junit-results", "POST"):              (401, 401, 404, 422, 403, 422),  # has no file
    ("api-failed-tests", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-failed-tests-dismiss", "POST"):       (401, 401, 403, 403, 403, 403),  # only for its teams
    ("api-file-deliveries", "POST"):            (401, 401, 404, 409, 403, 403),  # has no contract for files
    ("api-monitoring", "GET"):                  (401, 401, 403, 403, 200, 200),
    ("api-monitoring-all", "GET"):              (401, 401, 403, 403, 200, 200),
    ("api-dead-letters", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-dead-letters-resolved", "POST"):      (401, 401, 404, 200, 403, 403),
    ("api-letter-search", "POST"):              (401, 401, 403, 403, 404, 404),
    ("api-letters", "GET"):                     (401, 401, 403, 403, 404, 404),  # no such source; see test_letters
    ("api-redrives", "GET"):                    (401, 401, 403, 403, 404, 404),
    ("api-redrives", "POST"):                   (401, 401, 403, 403, 404, 404),
    ("api-letter", "GET"):                      (401, 401, 403, 403, 404, 404),
    ("api-redrive", "GET"):                     (401, 401, 403, 403, 404, 404),
    ("api-redrive", "POST"):                    (401, 401, 403, 403, 404, 404),
    ("api-badge", "GET"):                       (404, 404, 404, 404, 404, 404),  # needs the key in its URL
    ("api-export", "GET"):                      (401, 401, 403, 403, 200, 200),
    ("api-pacts", "GET"):                       (401, 401, 403, 403, 200, 200),
    ("api-pact", "GET"):                        (401, 401, 403, 403, 200, 200),
    ("api-synthetic-checks", "GET"):            (401, 401, 403, 403, 200, 200),
    ("api-synthetic-check", "PUT"):             (401, 401, 403, 403, 403, 403),  # administrators and leads only
    ("api-synthetic-check", "DELETE"):          (401, 401, 403, 403, 403, 403),
    ("api-alerts", "POST"):                     (401, 401, 403, 403, 403, 403),  # on-call and administrators only
    ("api-observations", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-promises", "GET"):                    (401, 401, 403, 403, 200, 200),
    ("api-integration-alerts", "GET"):          (401, 401, 403, 403, 200, 200),
    ("api-landscape-findings", "GET"):          (401, 401, 403, 403, 200, 200),
    ("api-search", "GET"):                      (401, 401, 403, 403, 200, 200),
    ("api-import", "POST"):                     (401, 401, 403, 403, 200, 200),
    ("api-descriptions", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-descriptions", "POST"):               (401, 401, 403, 403, 403, 422),
    ("api-description", "GET"):                 (401, 401, 403, 403, 404, 404),
    ("api-followed-sources", "GET"):            (401, 401, 403, 403, 200, 200),
    ("api-followed-sources", "POST"):           (401, 401, 403, 403, 403, 422),
    ("api-followed-source", "DELETE"):          (401, 401, 403, 403, 404, 404),
    ("api-read-source", "POST"):                (401, 401, 403, 403, 404, 404),
    ("api-landscape-import", "POST"):           (401, 401, 403, 403, 403, 422),
    ("api-change-sets", "GET"):                 (401, 401, 403, 403, 200, 200),
    ("api-change-sets", "POST"):                (401, 401, 403, 403, 403, 201),
    ("api-change-set", "GET"):                  (401, 401, 403, 403, 404, 404),
    ("api-change-set", "DELETE"):               (401, 401, 403, 403, 404, 404),
    ("api-change-set-values", "POST"):          (401, 401, 403, 403, 404, 404),
    ("api-change-set-submit", "POST"):          (401, 401, 403, 403, 404, 404),
    ("api-change-set-withdraw", "POST"):        (401, 401, 403, 403, 404, 404),
    ("api-change-set-promote", "POST"):         (401, 401, 403, 403, 404, 404),
    ("api-change-set-roll-back", "POST"):       (401, 401, 403, 403, 404, 404),
    ("api-plan", "POST"):                       (401, 401, 403, 403, 200, 200),
    ("api-apply", "POST"):                      (401, 401, 403, 403, 403, 200),
    ("api-configuration", "GET"):               (401, 401, 403, 403, 200, 200),
    ("api-due-date", "POST"):                   (401, 401, 403, 403, 409, 409),  # the draft has no review
    ("api-readers", "GET"):                     (401, 401, 403, 403, 200, 200),
    ("api-readers", "POST"):                    (401, 401, 403, 403, 403, 200),
    ("api-reader", "DELETE"):                   (401, 401, 403, 403, 403, 409),
    ("api-looks-good", "POST"):                 (401, 401, 403, 403, 403, 403),
    ("api-threads", "GET"):                     (401, 401, 403, 403, 200, 200),
    ("api-threads", "POST"):                    (401, 401, 403, 403, 403, 201),
    ("api-thread-comments", "POST"):            (401, 401, 403, 403, 404, 404),
    ("api-comment", "PATCH"):                   (401, 401, 403, 403, 404, 404),
    ("api-comment", "DELETE"):                  (401, 401, 403, 403, 404, 404),
    ("api-thread-resolve", "POST"):             (401, 401, 403, 403, 404, 404),
    ("api-live-versions", "GET"):               (401, 401, 403, 403, 200, 200),
    ("api-topics", "GET"):                      (401, 401, 403, 403, 200, 200),
    ("api-topic", "GET"):                       (401, 401, 403, 403, 404, 404),
    ("api-events", "GET"):                      (401, 401, 403, 403, 200, 200),
    ("api-event", "GET"):                       (401, 401, 403, 403, 404, 404),
    ("api-verify", "GET"):                      (401, 401, 403, 403, 404, 404),
    ("api-me", "GET"):                          (401, 401, 403, 403, 200, 200),
    ("api-served-settings", "GET"):             (401, 401, 403, 403, 200, 200),
    ("api-audit-events", "GET"):                (401, 401, 403, 403, 200, 200),
    ("api-index", "GET"):                       (200, 200, 200, 200, 200, 200),
    ("api-v1-index", "GET"):                    (200, 200, 200, 200, 200, 200),
    ("api-about", "GET"):                       (401, 401, 200, 200, 200, 200),
    ("api-keys", "GET"):                        (200, 200, 200, 200, 200, 200),
    ("api-design-record-schema", "GET"):        (200, 200, 200, 200, 200, 200),
    ("api-schema", "GET"):                      (200, 200, 200, 200, 200, 200),
    ("api-docs", "GET"):                        (200, 200, 200, 200, 200, 200),
    ("api-swagger", "GET"):                     (200, 200, 200, 200, 200, 200),
    ("api-grouped-schema", "GET"):              (200, 200, 200, 200, 200, 200),
    ("api-problem", "GET"):                     (200, 200, 200, 200, 200, 200),
    ("api-nothing", "GET"):                     (404, 404, 404, 404, 404, 404),
    ("metrics", "GET"):                         (200, 200, 200, 200, 200, 200),  # from this machine; see test_metrics
    ("health-live", "GET"):                     (200, 200, 200, 200, 200, 200),
    ("health-ready", "GET"):                    (200, 200, 200, 200, 200, 200),
}  # fmt: skip
FOR_ADMINISTRATORS = (401, 401, 403, 403, 403, 403)
PUBLIC_LISTS = (
    "environments",
    "teams",
    "systems",
    "approval-rules",
    "house-rules",
    "custom-fields",
    "dead-letter-sources",
)
for kind in RESOURCES:
    EXPECTED |= {
        (f"api-{kind}", "GET"): (401, 401, 403, 403, 200, 200) if kind in PUBLIC_LISTS else FOR_ADMINISTRATORS,
        (f"api-{kind}", "POST"): FOR_ADMINISTRATORS,
        (f"api-{kind}-entry", "GET"): (401, 401, 403, 403, 404, 404) if kind in PUBLIC_LISTS else FOR_ADMINISTRATORS,
        (f"api-{kind}-entry", "PATCH"): FOR_ADMINISTRATORS,
        (f"api-{kind}-entry", "DELETE"): FOR_ADMINISTRATORS,
    }
EXPECTED |= {
    ("api-systems", "POST"): (401, 401, 403, 403, 403, 201),  # architects add systems
    ("api-systems-entry", "PATCH"): (401, 401, 403, 403, 403, 404),
    ("api-systems-entry", "DELETE"): (401, 401, 403, 403, 403, 404),
    ("api-personal-tokens", "GET"): FOR_ADMINISTRATORS,
    ("api-service-tokens-rotate", "POST"): FOR_ADMINISTRATORS,
    ("api-machine-tokens-rotate", "POST"): FOR_ADMINISTRATORS,
}
PLACES = {
    "<text:username>": "ann",
    "<name:slug>": "orders-to-payments",
    "<version:version>": "draft",
    "<slug:name>": "stale",
    "<digest:digest>": "0" * 64,
    "<text:topic>": "orders.events",
    "<text:event>": "com.example.placed",
    "<rest:rest>": "v2",
    "<int:key>": "9",
    "<name:dialect>": "resilience4j",
    "<name:name>": "markdown",
    "<name:environment>": "production",
    "<name:contract>": "payments-api",
    "<name:consumer>": "order-service",
    "<name:provider>": "payment-service",
    "<name:rendering>": "prometheus-rules",
    "<str:name>": "orders-to-payments",
    "<str:profiles>": "production",
    "<path:label>": "main",
    "<str:label>": "main",
    "<str:joined>": "orders-to-payments-production",
    "<form:form>": "yml",
    "<path:key>": "orders-to-payments",
}
BODIES: dict[tuple[str, str], dict[str, Any]] = {
    ("api-instances", "POST"): {
        "instance": "a",
        "sdk": "python 0.1",
        "started_at": "2026-11-24T10:00:00Z",
        "integrations": {"orders-to-payments": {"release": 1}},
    },
    ("ofrep-flags", "POST"): {},
    ("xds-clusters", "POST"): {},
    ("xds-routes", "POST"): {},
    ("ofrep-flag", "POST"): {"context": {"targetingKey": "orders-1"}},
    ("api-integrations", "POST"): {"name": "Another", "slug": "another"},
    ("api-revision", "PUT"): {},
    ("api-revision", "PATCH"): {"values": {}},
    ("api-integration", "PATCH"): {"name": "Another name"},
    ("api-submit", "POST"): {"change_note": "Again"},
    ("api-restore", "POST"): {},
    ("api-signature-withdraw", "POST"): {},
    ("api-roll-back", "POST"): {"environment": "production", "to": 1, "reason": "x"},
    ("api-promote", "POST"): {"environment": "production"},
    ("api-overrides", "POST"): {"environment": "production", "patch": {}, "reason": "x"},
    ("api-override-end", "POST"): {},
    ("api-dead-letters-resolved", "POST"): {"integration": "orders-to-payments", "attempts": [1]},
    ("api-scenario-results", "POST"): {"results": []},
    ("api-junit-results", "POST"): {"files": {}},
    ("api-failed-tests-dismiss", "POST"): {"tests": []},
    ("api-file-deliveries", "POST"): {"file_name": "a.csv"},
    ("api-synthetic-check", "PUT"): {},
    ("api-redrives", "POST"): {"group": 1, "reason": "x", "idempotency_key": "1"},
    ("api-redrive", "POST"): {"act": "start"},
    ("api-import", "POST"): {"overview": {"purpose": "Sell"}},
    ("api-attachments", "POST"): {},
    ("api-descriptions", "POST"): {"files": {}},
    ("api-followed-sources", "POST"): {"files": {}},
    ("api-landscape-import", "POST"): {"files": {}},
    ("api-systems", "POST"): {"slug": "crm", "name": "CRM"},
    ("api-systems-entry", "PATCH"): {},
    ("api-due-date", "POST"): {"due_on": "2030-03-15"},
    ("api-readers", "POST"): {"readers": ["cora"]},
    ("api-looks-good", "POST"): {"text_hash": "0"},
    ("api-threads", "POST"): {"text": "Why?"},
    ("api-change-sets", "POST"): {"values": {"overview.project": "Other"}},
    ("api-plan", "POST"): {"files": {}},
    ("api-apply", "POST"): {"files": {}},
}


def iter_endpoints() -> Iterator[tuple[str, str]]:
    """Yield each URL name with each of its methods, except HEAD, which is GET without a body."""
    for pattern in urlpatterns:
        assert isinstance(pattern, URLPattern)
        assert pattern.name
        view = getattr(pattern.callback, "view_class", None)
        methods = [name.upper() for name in ("get", "post", "put", "patch", "delete") if hasattr(view, name)]
        # A function doesn't declare its methods. It needs at least one row.
        listed_methods = [method for name, method in EXPECTED if name == pattern.name]
        for method in methods or listed_methods or ["GET"]:
            yield pattern.name, method


def test_every_endpoint_has_its_row() -> None:
    assert set(iter_endpoints()) == set(EXPECTED)


@pytest.fixture
def callers(
    next_draft: Revision,
    ann: Person,
    mallory: Person,
    ada: Person,
    client_for: ClientFactory,
    issue_service_token: TokenFactory,
    foreign: str,
) -> dict[str, CheckedClient]:
    token, revoked = issue_service_token("order-service", "production")
    tokens.revoke(token, by=ada)
    return {
        "none": CheckedClient(),
        "revoked": make_token_client(revoked),
        "foreign service": make_token_client(foreign),
        "own service": make_token_client(issue_service_token("order-service", "production")[1]),
        "mallory": client_for(mallory),
        "ann": client_for(ann),
    }


@pytest.mark.parametrize("endpoint", EXPECTED, ids=" ".join)
def test_statuses_match_the_matrix_for_each_caller(
    callers: dict[str, CheckedClient], next_draft: Revision, endpoint: tuple[str, str]
) -> None:
    name, method = endpoint
    statuses = {caller: send_request(callers[caller], name, method, next_draft.etag).status_code for caller in CALLERS}
    assert statuses == dict(zip(CALLERS, EXPECTED[endpoint], strict=True))


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("name", sorted({name for name, _ in EXPECTED} - {"api-nothing"}))
def test_unsupported_methods_return_405(callers: dict[str, CheckedClient], name: str) -> None:
    offered = {method for url_name, method in EXPECTED if url_name == name}
    for method in {"POST", "PUT", "PATCH", "DELETE", "OPTIONS"} - offered:
        response = send_request(callers["ann"], name, method, "")
        assert response.status_code == 405, method
        assert set(response["Allow"].replace(" ", "").split(",")) - {"HEAD", "OPTIONS"} == offered


def send_request(client: CheckedClient, name: str, method: str, etag: str) -> Any:
    body = BODIES.get((name, method))
    options = {} if body is None else {"data": body, "content_type": "application/json"}
    return getattr(client, method.lower())(build_url(name), **options, headers={"If-Match": etag} if etag else {})


def build_url(name: str) -> str:
    [route] = [str(url_pattern.pattern) for url_pattern in urlpatterns if url_pattern.name == name]
    for place, value in PLACES.items():
        route = route.replace(place, value)
    assert "<" not in route, f"give {route} an example in PLACES"
    return f"/{route}"
