"""A misleading route can't be submitted. One that is already signed stays, and shows in Problems."""

from unittest import mock

import pytest
from django.urls import reverse

from registry.authoring import revisions
from registry.design.alerts.routes import plan_alerts
from registry.models import StoredCondition
from registry.monitoring.promises import storing
from registry.review import submitting
from registry.support.errors import DomainError
from tests.console.browsing import sign_in, text
from tests.console.marks import select
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import BREAKER, ERRORS, SLUG, Design

pytestmark = pytest.mark.long("monitoring")

WORDS = "Anything except errors"


def build_document(**changes):
    document = Design().build_document()
    document["monitoring"]["alert_routes"][1] |= {"condition": WORDS} | changes
    return document


def sign_without_rule(document, ann, sign):
    with mock.patch("registry.design.rules.operating.alert_routes.find_mismatch", return_value=None):
        return versions.approve(document, ann, sign)


def list_severities(revision, document):
    findings = revisions.check_record(revision, revisions.parse(document))
    return [finding.severity for finding in findings if finding.code == "alert-route-misleading"]


def list_problems():
    storing.refresh()
    return set(StoredCondition.objects.filter(title__endswith="wrong alerts").values_list("title", flat=True))


def test_a_new_route_is_refused_and_its_ticks_are_proposed(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    draft = revisions.save(draft, build_document(), by=ann, if_match=draft.etag)
    reasons = {finding.key: "It is a test." for finding in revisions.list_findings(draft)}
    with pytest.raises(DomainError, match="error"):
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Next", justifications=reasons)

    browser = sign_in(ann)
    assert "doesn't understand all these words" in browser.get(reverse("api-findings", args=[SLUG, "draft"])).text
    page = browser.get(f"/integrations/{SLUG}/design/")
    assert "doesn't understand all these words" in text(page)
    ticked = [box["value"] for box in select(page, ".alert-ticks details[open] [checked]")]
    assert ticked == [BREAKER, "synthetic_check"]


@pytest.mark.long("monitoring")
def test_a_signed_route_stays_until_it_changes(approved, ann, sign):
    signed = sign_without_rule(build_document(), ann, sign)
    assert [alert.key for alert in plan_alerts(signed.record, SLUG).routes[1].alerts] == [ERRORS]
    assert list_problems() == {f"The route “{WORDS}” may get the wrong alerts"}
    assert WORDS in text(sign_in(ann).get("/problems/"))

    later = versions.approve(build_document(escalation="Call the lead"), ann, sign)
    assert list_severities(later, build_document(target="https://example.com/other")) == ["error"]
    assert list_severities(later, build_document(condition="All except errors")) == ["error"]

    versions.approve(build_document(alerts=[ERRORS]), ann, sign)
    assert list_problems() == set()
    draft = revisions.start_draft(approved, by=ann)
    assert (list_severities(signed, build_document()), list_severities(draft, build_document())) == (
        ["hint"],
        ["error"],
    )


def test_the_route_of_the_template_is_no_problem(approved, ann, sign):
    document = build_document(condition="Error rate > 5%")
    document["sla"]["availability_percent"] = "99.9"
    assert list_severities(sign_without_rule(document, ann, sign), document) == ["hint"]
    assert list_problems() == set()
