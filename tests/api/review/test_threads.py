"""Review comments through the API."""

import pytest

from registry.models import Notice
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

BASE = "/api/v1/integrations/orders-to-payments"
THREADS = f"{BASE}/revisions/draft/threads"
RETRIES = "contracts[payments-api].policy.retry.max_retries"
JSON = "application/json"


@pytest.mark.slow
def test_a_thread_is_opened_answered_and_resolved(review, paul, ann, client_for):
    reviewer, author = client_for(paul), client_for(ann)
    thread = reviewer.post(THREADS, {"path": RETRIES, "text": "One is enough.", "proposal": 1}, JSON).json()
    assert Notice.objects.filter(person=ann, kind="thread.moved").exists()
    url = f"{BASE}/threads/{thread['id']}"
    comments = author.post(f"{url}/comments", {"text": "Why?"}, JSON).json()["comments"]
    assert [(comment["by"], comment["proposes"], comment["proposal"]) for comment in comments] == [
        (paul.name, True, 1),
        (ann.name, False, None),
    ]
    assert author.post(f"{url}/resolve").status_code == 403
    assert reviewer.post(f"{url}/resolve").json()["resolved_by"] == paul.name
    assert author.get(f"{THREADS}?state=open").json()["items"] == []
    with QueryLimit(10):
        assert [listed["path"] for listed in author.get(THREADS).json()["items"]] == [RETRIES]


def test_an_unknown_path_and_an_invalid_proposal_are_refused(review, paul, client_for):
    client = client_for(paul)
    for body, pointer in (({"path": "nothing", "text": "x"}, "path"), ({"path": RETRIES, "proposal": "x"}, "proposal")):
        assert client.post(THREADS, body, JSON).json()["errors"][0]["pointer"] == pointer


def test_a_thread_is_only_found_under_its_integration(review, paul, client_for):
    client = client_for(paul)
    key = client.post(THREADS, {"text": "Fine."}, JSON).json()["id"]
    assert client.post(f"/api/v1/integrations/other/threads/{key}/resolve").status_code == 404
