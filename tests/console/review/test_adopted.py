"""Adopted designs have headroom and an alert, and many are signed in one sitting."""

import pytest

from registry.authoring import revisions
from registry.models import Integration, Observation, SignOff, Team
from registry.monitoring.observations import adopting
from tests.change_sets import steps
from tests.console.browsing import sign_in, text
from tests.telemetry import Calls, observe

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("catalog")]


def adopt(by, *providers, **typed):
    observe(*(Calls(server=provider) for provider in providers))
    answers = adopting.Answers(is_external=True, criticality="low", purpose="Pay.", provider_team="Payments", **typed)
    entries = Observation.objects.filter(state="undesigned").order_by("provider")
    return [adopting.start_design(entry, answers, by=by)[0] for entry in entries]


@pytest.mark.parametrize(
    ("contact", "typed", "route"),
    [
        ("Checkout <shop@example.com>", "other", ("email", "shop@example.com")),
        ("Slack: #checkout", "", ("slack", "#checkout")),
        ("Room 12", "checkout-on-call", ("pagerduty", "checkout-on-call")),
        ("", "", ("email", "cora@example.com")),
    ],
)
def test_an_adopted_design_has_headroom_and_alerts_its_team(ann, cora, contact, typed, route):
    Team.objects.update(contact=contact)
    [integration] = adopt(ann, "bank", alert_target=typed)
    draft = integration.revisions.get()
    monitoring = draft.record.monitoring
    assert (draft.record.sla.latency_p99_ms, monitoring.metrics[0].threshold) == (500, "10")
    assert [(own.channel, own.target) for own in monitoring.alert_routes] == [route]
    findings = revisions.list_findings(draft)
    assert [finding.code for finding in findings if finding.severity != "hint" and "monitoring" in finding.path] == []


@pytest.mark.long("review")
def test_each_person_signs_all_with_one_password(ann, cora, paul, ivy, zoe):
    bank, *others = adopt(ann, "bank", "post", "tax")
    draft = bank.revisions.get()
    revisions.save(draft, draft.document | {"sla": {"availability_percent": "98.76"}}, by=ann, if_match=draft.etag)
    adopting.submit([bank, *others], by=ann)
    assert "Adopted designs" in text(sign_in(ann).get("/change-sets/"))
    documents = [text(steps.open_page(ann, f"?read={integration.slug}")) for integration in (bank, *others)]
    assert ["98.76" in document for document in documents] == [True, False, False]
    steps.sign_all(ann, cora, paul, ivy, zoe)
    assert not Integration.objects.filter(in_force=None).exists()
    assert SignOff.objects.filter(person=ann).values("signature", "review").distinct().count() == 3
