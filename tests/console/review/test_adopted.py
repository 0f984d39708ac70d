"""Adopted designs have headroom and an alert, and many are signed in one sitting."""

import pytest

from registry.models import Integration, Observation, Review, SignOff, Team
from registry.services.authoring import revisions
from registry.services.observations import adopting
from registry.services.review import reviews
from tests.console.browsing import browse, text
from tests.telemetry import Calls, observe

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("catalog")]
PAGE = "/observations/sign/"


def adopt(by, *providers, **typed):
    observe(*(Calls(server=provider) for provider in providers))
    answers = adopting.Answers(is_external=True, criticality="low", purpose="Pay.", provider_team="Payments", **typed)
    entries = Observation.objects.filter(state="undesigned").order_by("provider")
    return [adopting.start_design(entry, answers, by=by)[0] for entry in entries]


def list_choices(person):
    return [row.choice for row in browse(person).get(PAGE).context["rows"]]


def post(person, choices, password=""):
    return browse(person).post(PAGE, {"chosen": choices, "password": password or person.username}, follow=True)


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


def test_each_person_signs_all_with_one_password(ann, cora, paul, ivy, zoe, mallory):
    for integration in adopt(ann, "bank", "post", "tax"):
        adopting.submit(integration, by=ann)
    assert "Sign adopted designs" in text(browse(ann).get("/"))
    choices = list_choices(ann)
    refused = post(ann, choices[:1], "wrong")
    assert refused.status_code == 403 and refused.context["chosen"] == choices[:1]
    assert text(post(mallory, choices)).count("Not signed.") == 3 and not SignOff.objects.exists()
    for person in (ann, cora, paul, ivy, zoe):
        if choices := list_choices(person):
            assert "3 of 3 signed." in text(post(person, choices))
    assert not Integration.objects.filter(in_force=None).exists()
    assert SignOff.objects.filter(person=ann).values("signature", "review").distinct().count() == 3


def test_only_what_the_page_showed_is_signed(ann):
    bank, *others = adopt(ann, "bank", "post", "tax")
    draft = bank.revisions.get()
    revisions.save(draft, draft.document | {"sla": {"availability_percent": "99"}}, by=ann, if_match=draft.etag)
    for integration in (bank, *others):
        adopting.submit(integration, by=ann)
    choices = list_choices(ann)
    assert list(map(bool, choices)) == [False, True, True]
    reviews.withdraw(Review.objects.get(integration=others[0]), by=ann, reason="Later")
    assert "No longer in review: 1. 1 of 2 signed." in text(post(ann, [*choices, "nonsense"]))
    assert post(ann, []).status_code == 409
