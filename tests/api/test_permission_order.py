"""Permissions are checked before the body is read."""

import pytest

from registry.models import Integration, Person, Revision
from tests.api.conftest import ClientFactory

pytestmark = pytest.mark.quick

DETAIL = "/api/v1/integrations/orders-to-payments"
BROKEN = "{" * 1_000


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("post", "/api/v1/integrations"),
        ("post", "/api/v1/apply"),
        ("post", f"{DETAIL}/sources"),
        ("put", f"{DETAIL}/revisions/draft"),
        ("post", f"{DETAIL}/revisions/draft/submit"),
        ("post", f"{DETAIL}/revisions/0.1/restore"),
        ("post", f"{DETAIL}/releases/roll-back"),
        ("post", f"{DETAIL}/releases/publish"),
        ("post", f"{DETAIL}/schedules"),
        ("post", f"{DETAIL}/releases/promote"),
        ("post", f"{DETAIL}/overrides"),
        ("post", f"{DETAIL}/rollouts"),
        ("post", f"{DETAIL}/scenario-results"),
        ("post", f"{DETAIL}/scenario-results/junit"),
        ("post", f"{DETAIL}/failed-tests/dismiss"),
    ],
)
def test_permission_is_checked_before_parsing_the_body(
    draft: Revision, client_for: ClientFactory, mallory: Person, method: str, path: str
) -> None:
    client = client_for(mallory)
    headers = {"If-Match": draft.etag}
    response = getattr(client, method)(path, BROKEN, content_type="application/json", headers=headers)
    assert response.status_code == 403


def test_architect_gets_400_for_a_broken_body(draft: Revision, client_for: ClientFactory, ann: Person) -> None:
    response = client_for(ann).post("/api/v1/integrations", BROKEN, content_type="application/json")
    assert response.status_code == 400
    assert Integration.objects.count() == 1
