"""Findings across integrations in the API: for one version, and for all integrations."""

from typing import Any

import pytest

from registry.authoring import integrations, surveys
from registry.models import Integration, Person
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory

ALL = "/api/v1/findings"


@pytest.fixture
def client_of_ann(client_for: ClientFactory, ann: Person) -> CheckedClient:
    return client_for(ann)


@pytest.fixture
def feeds(catalog: Any, ann: Person) -> list[Integration]:
    """Two integrations that describe the same topic differently."""
    return [
        integrations.create(
            name=f"Feed {partitions}",
            slug=f"feed-{partitions}",
            document={"topics": [{"name": "orders.events", "partitions": partitions, "kind": "topic"}]},
            by=ann,
        )
        for partitions in (12, 6)
    ]


def test_landscape_findings_name_both_integrations(feeds: list[Integration], client_of_ann: CheckedClient) -> None:
    assert client_of_ann.get(ALL).json() == {"taken_at": None, "items": [], "next": None, "previous": None}
    surveys.run()
    body = client_of_ann.get(ALL).json()
    assert body["taken_at"]
    assert body["items"] == [
        {
            "integration": "feed-12",
            "version": "0.1",
            "state": "draft",
            "path": "topics[orders.events].partitions",
            "code": "topic-differs",
            "severity": "warning",
            "message": "orders.events has 12 partitions here, 6 in feed-6.",
            "fix": "Check the topic on the broker and correct the wrong record.",
            "others": [{"integration": "feed-6", "version": "0.1", "state": "draft", "path": "topics[orders.events]"}],
        }
    ]
    assert client_of_ann.get(f"{ALL}?rule=chain-retries").json()["items"] == []
    assert client_of_ann.get(f"{ALL}?rule=retry-many").status_code == 422
    assert client_of_ann.get(f"{ALL}?severity=warning&size=1").json()["items"] == body["items"]


def test_revision_findings_name_the_compared_integrations(
    feeds: list[Integration], client_of_ann: CheckedClient
) -> None:
    items = client_of_ann.get("/api/v1/integrations/feed-6/revisions/draft/findings").json()["items"]
    [topic_finding] = [finding for finding in items if finding["code"] == "topic-differs"]
    assert topic_finding["others"] == [
        {"integration": "feed-12", "version": "0.1", "state": "draft", "path": "topics[orders.events]"}
    ]
    assert {len(finding["others"]) for finding in items if finding is not topic_finding} == {0}
