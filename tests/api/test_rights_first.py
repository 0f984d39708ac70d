"""Permissions are checked before the body is read."""

import pytest

from registry.models import Integration, Person, Revision
from tests.api.conftest import Speak

ONE = "/api/v1/integrations/orders-to-payments"
BROKEN = "{" * 1_000


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("post", "/api/v1/integrations"),
        ("post", "/api/v1/apply"),
        ("post", f"{ONE}/sources"),
        ("put", f"{ONE}/revisions/draft"),
        ("post", f"{ONE}/revisions/draft/submit"),
        ("post", f"{ONE}/revisions/0.1/restore"),
        ("post", f"{ONE}/releases/roll-back"),
        ("post", f"{ONE}/releases/promote"),
        ("post", f"{ONE}/overrides"),
        ("post", f"{ONE}/rollouts"),
        ("post", f"{ONE}/scenario-results"),
    ],
)
def test_a_body_of_somebody_without_rights_is_not_read(
    draft: Revision, speak: Speak, mallory: Person, method: str, path: str
) -> None:
    client = speak(mallory)
    headers = {"If-Match": draft.etag}
    answer = getattr(client, method)(path, BROKEN, content_type="application/json", headers=headers)
    assert answer.status_code == 403


def test_an_architect_hears_what_is_wrong_with_the_body(draft: Revision, speak: Speak, ann: Person) -> None:
    answer = speak(ann).post("/api/v1/integrations", BROKEN, content_type="application/json")
    assert answer.status_code == 400
    assert Integration.objects.count() == 1
