"""Pages name the instances that don't call the signed URL, or that won't follow a new one."""

import json
from datetime import timedelta

import httpx
import pytest
from django.utils import timezone
from integration_registry import OfflineRegistry

from registry.accounts import tokens
from registry.authoring import revisions
from registry.models import InstanceReport, Release
from registry.monitoring.gates import release_checks
from registry.monitoring.promises import storing
from registry.review import submitting
from tests.api.conftest import make_token_client
from tests.api.releases.promises import find_promise
from tests.console.browsing import sign_in, text
from tests.sample_data import build_document

SLUG, CONTRACT = "orders-to-payments", "payments-api"
SIGNED_URL = "https://payments.example.com/v1"
LIVE = f"/integrations/{SLUG}/live/?environment=production"


@pytest.fixture
def release(approved):
    return Release.objects.get(environment__slug="production")


@pytest.fixture
def send(release, catalog, ada):
    place = {"system": catalog.systems["order-service"], "environment": release.environment}
    client = make_token_client(tokens.issue_service(name="orders", **place, by=ada)[1])
    started_at = timezone.now().isoformat()

    def send_report(instance, report):
        report |= {"release": release.number, "content_hash": release.content_hash}
        body = {"instance": instance, "sdk": "python", "started_at": started_at, "integrations": {SLUG: report}}
        assert client.post("/api/v1/instances", body, content_type="application/json").status_code == 200

    return send_report


@pytest.fixture
def run_instance(release, send):
    """`run_instance(name, base_url)` makes a call through the real SDK, and sends its report."""

    def run(name, base_url):
        integration = OfflineRegistry({SLUG: {"contracts": release.settings["contracts"]}}).integration(SLUG)
        transport = httpx.MockTransport(lambda _: httpx.Response(200))
        with integration.http(CONTRACT, base_url=base_url, transport=transport) as client:
            client.get("payments", params={"key": "secret"})
        send(name, integration.report())

    return run


def submit(integration, document, by):
    draft = revisions.start_draft(integration, by=by)
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    reasons = {finding.key: "As agreed." for finding in revisions.list_findings(draft)}
    submitting.submit(draft, by=by, if_match=draft.etag, change_note="Moved", justifications=reasons)
    return text(sign_in(by).get(f"/integrations/{SLUG}/review/"))


def list_check_states(release):
    checks = release_checks.check_release(release.integration, release.revision, release.environment)
    return {check.name: check.state for check in checks}


@pytest.mark.long("releases")
def test_a_signed_url_that_an_instance_does_not_call_is_not_met(release, run_instance, ann):
    run_instance("follows", None)
    run_instance("equal", SIGNED_URL)
    assert find_promise(release, "settings")[0] == "holds"
    assert "own URL" not in text(sign_in(ann).get(LIVE))
    check_states = list_check_states(release)

    run_instance("stray", "https://ann:secret@old.example.com/secret")
    storing.refresh()
    page = text(sign_in(ann).get(LIVE))
    assert "3 of 3 instances use 1.0, but not every call goes to the signed URL" in page
    assert f"stray calls {CONTRACT} at its own URL on https://old.example.com" in page
    assert (page.count("Up to date"), page.count("Other URL")) == (2, 1)
    assert find_promise(release, "settings") == ("fails", "stray doesn't call the signed URL")
    assert "stray doesn't call the signed URL" in text(sign_in(ann).get("/problems/"))
    assert "secret" not in str(list(InstanceReport.objects.values()))
    assert list_check_states(release) == check_states


@pytest.mark.parametrize("ending", ["corrected", "silent"])
def test_an_instance_is_only_named_while_it_calls_another_url(release, run_instance, ann, ending):
    run_instance("follows", None)
    run_instance("stray", "https://old.example.com")
    if ending == "corrected":
        run_instance("stray", None)
    else:
        InstanceReport.objects.filter(instance__name="stray").update(reported_at=timezone.now() - timedelta(minutes=5))
    assert find_promise(release, "settings")[0] == "holds"
    assert "own URL" not in text(sign_in(ann).get(LIVE))


@pytest.mark.long("releases")
def test_the_review_of_a_new_url_names_those_that_call_the_signed_one_by_themselves(approved, run_instance, ann):
    run_instance("follows", None)
    for number in range(5):
        run_instance(f"equal-{number}", SIGNED_URL)
    page = submit(
        approved, json.loads(json.dumps(build_document()).replace(SIGNED_URL, "https://new.example.com")), ann
    )
    assert "Not compared" in page
    assert f"In Production, equal-0, equal-1, equal-2 and 2 more call {CONTRACT} at their own URL" in page


def test_the_review_of_another_change_names_nobody(approved, run_instance, ann):
    run_instance("equal", SIGNED_URL)
    document = build_document()
    document["contracts"][0]["policy"]["timeouts"]["connect_ms"] = 400
    assert "own URL" not in submit(approved, document, ann)


@pytest.mark.parametrize(
    "origin", ["https://ann:secret@a.test", "https://a.test/secret", "https://a.test?secret", "https://" + "a" * 300]
)
def test_no_more_than_an_origin_is_stored(send, origin):
    send("own-client", {"own_urls": {CONTRACT: {"origin": origin, "differs": True}}})
    assert InstanceReport.objects.get().own_urls == {CONTRACT: {"origin": None, "differs": True}}
