"""Details that an author doesn't know may stay blank, where the organisation allows it."""

import pytest
from integration_registry import OfflineRegistry

from registry.authoring import revisions
from registry.design.record import documents
from registry.design.rules import check
from registry.design.rules.base import Catalog
from registry.models import Organisation, Release
from tests.console.document.blocks import SLUG, Window, load_revision, start
from tests.console.monitoring.submitting import submit

RETRY = {"max_retries": 1, "retry_on_statuses": [500], "retry_on_network_errors": True, "delays_ms": [100]}
CONTRACT = {"name": "hooks", "protocol": "rest", "errors": [{"status": "404"}], "policy": {"retry": RETRY}}
CONTRACT |= {"consumer": "order-service", "provider": "payment-service"}
RECORD = {
    "overview": {"type": "asynchronous", "criticality": "high"},
    "contracts": [CONTRACT],
    "ordering": [{"guarantee": "none"}],
    "monitoring": {"metrics": [{"name": "hooks_total"}]},
}
CODES = {"retry-incomplete", "error-row-incomplete", "metric-incomplete", "ordering-incomplete", "topics-missing"}


def list_errors(document, **switches):
    catalog = Catalog(systems=frozenset(), teams=frozenset(), environments=frozenset(), **switches)
    findings = check(documents.parse(document), catalog)
    return {finding.code for finding in findings if finding.severity == "error"} & CODES


def test_only_the_switch_lets_them_stay_blank():
    assert list_errors(RECORD, requires_completeness=False, allows_open_details=True) == set()
    assert list_errors(RECORD, requires_completeness=False) == CODES
    assert list_errors(RECORD, allows_open_details=True) == CODES


@pytest.mark.parametrize(
    ("changes", "codes"),
    [
        ({"events": [{"name": "paid"}]}, {"topics-missing", "ordering-incomplete"}),
        ({"monitoring": {"metrics": [{"name": "a", "condition": "above"}]}}, {"metric-incomplete"}),
        ({"contracts": [CONTRACT | {"errors": [{"code": "GONE"}]}]}, {"error-row-incomplete"}),
    ],
)
def test_what_cannot_work_stays_an_error(changes, codes):
    assert list_errors(RECORD | changes, requires_completeness=False, allows_open_details=True) == codes


@pytest.mark.long("document")
def test_such_a_record_is_signed_shown_and_served(catalog, ann, sign):
    client = start(ann, "rest")
    Organisation.objects.update(allows_open_details=True)
    draft = load_revision()
    document = documents.dump(draft.record)
    document |= RECORD | {"overview": document["overview"] | RECORD["overview"]}
    revisions.save(draft, document, if_match=draft.etag, by=ann)
    Window(client).type("contracts.0.policy.retry.retry_on_statuses", "500 Internal Server Error, 502 (bad gateway)")
    sign(submit(client))
    settings = Release.objects.latest("pk").settings
    assert settings["contracts"]["hooks"]["retry"]["retry_on_statuses"] == [500, 502]
    [error] = OfflineRegistry({SLUG: settings}).integration(SLUG).settings.contracts["hooks"].errors
    assert (error.status, error.action) == ("404", None)
    for page in ("", "design/", "live/", "review/"):
        assert client.get(f"/integrations/{SLUG}/{page}", follow=True).status_code == 200
