"""Rules, warnings, tasks and mails go by what is served."""

import random
from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone

from console.monitoring.problems import coverage
from registry.authoring import house_rules, rechecks, revisions, surveys
from registry.catalog import entries
from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.design.rules import house
from registry.models import Integration, Notice, SurveyFinding
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.marks import read_rows
from tests.overviews.company import Company, Design, build_document

FEW_RETRIES = {"each": "contracts", "require": {"policy.retry.max_retries": {"max": 3}}}
OLD, NEW = Design("alpha", "beta", "personal"), Design("alpha", "gamma", "internal")


@pytest.fixture
def company(ada, ann, zoe):
    """Production still serves the old provider."""
    company = Company(ada, ann, zoe)
    company.approve("first", OLD)
    company.promote("first")
    company.approve("first", NEW)
    return company


def test_a_house_rule_fires_exactly_if_a_served_policy_breaks_it():
    rule = house.parse_rule(FEW_RETRIES | {"id": "few", "when": {"policy.timeouts.total_ms": {"min": 20_000}}})
    choose = random.Random(1).choice

    def choose_values():
        return {
            "retry": choose([{}, {"max_retries": 1}, {"max_retries": 6}]),
            "timeouts": choose([{}, {"total_ms": 5_000}, {"total_ms": 60_000}]),
        }

    for _ in range(60):
        document = sample_data.build_document()
        document["contracts"][0]["policy"] |= {
            "environments": [{"environment": "production", **choose_values()}],
            "operations": [{"operation": "create-payment", **choose_values()}],
        }
        record = documents.parse(document)
        served = []
        for environment in ("staging", "production"):
            contract = compile_settings(record, environment)["contracts"]["payments-api"]
            served += [contract, *contract["operations"]]
        is_broken = any(own["retry"]["max_retries"] > 3 and own["timeouts"]["total_ms"] >= 20_000 for own in served)
        assert bool(house.check(record, [rule])) == is_broken


def test_a_house_rule_binds_the_policy_of_an_environment(draft, ada):
    house_rules.save("few", FEW_RETRIES, by=ada)
    document = sample_data.build_document()
    document["contracts"][0]["policy"]["environments"] = [{"environment": "production", "retry": {"max_retries": 6}}]

    findings = revisions.check_record(draft, documents.parse(document))

    path = "contracts[payments-api].policy.environments[production].retry.max_retries"
    assert [(finding.severity, finding.path) for finding in findings if finding.code == "house/few"] == [
        ("error", path)
    ]


@pytest.mark.long("monitoring")
def test_rules_see_an_older_version_while_it_is_live(monkeypatch, company, ada):
    house_rules.save("no-beta", {"each": "contracts", "require": {"provider": {"none_of": ["beta"]}}}, by=ada)
    document = build_document(Design("delta", "beta", "internal"))
    document["contracts"][0]["policy"]["rate_limit"] |= {
        "provider_requests_per_minute": 700,
        "provider_limit_is_shared": True,
    }
    draft = company.draft("second", OLD, document)

    def check():
        rechecks.request(Integration.objects.values_list("pk", flat=True))
        rechecks.recheck()
        surveys.run()
        severities = {finding.severity for finding in revisions.check_record(draft, draft.record) if finding.others}
        assert set(SurveyFinding.objects.values_list("severity", flat=True)) == severities
        return severities, Integration.objects.with_finding("house/no-beta").count()

    assert check() == ({"warning"}, 2)
    company.promote("first")
    assert not read_rows(sign_in(ada).get("/problems/?source=tidy"), "unknown")
    monkeypatch.setattr(coverage, "SURVEY_TAKES", timedelta())
    assert read_rows(sign_in(ada).get("/problems/?source=tidy"), "unknown")
    assert check() == (set(), 1)
    assert not read_rows(sign_in(ada).get("/problems/?source=tidy"), "unknown")


@pytest.mark.long("monitoring")
def test_an_approval_that_is_not_live_is_a_task(company, ann, zoe):
    notice = Notice.objects.filter(kind="revision.approved").latest("pk")
    assert notice.text.endswith("It is live in Staging. An approver has to promote it to Production.")
    assert ["Not live in Production yet" in text(sign_in(person).get("/")) for person in (zoe, ann)] == [True, False]
    assert "1.0 is live for alpha in Production." in sign_in(zoe).get("/api/v1/integrations/first/can-retire").text
    company.promote("first")
    assert "Not live in Production yet" not in text(sign_in(zoe).get("/"))


@pytest.mark.long("monitoring")
def test_a_retirement_reaches_the_live_teams_and_shows_who_still_calls(company, ann):
    company.roll_out("first")
    company.approve("first", NEW)
    company.retire("first")
    assert Notice.objects.filter(kind="integration.retired", person__username="beta-lead").exists()
    for url in ("/systems/beta/", "/systems/beta/down/"):
        assert "is retired, but alpha still used it" in text(sign_in(ann).get(url))


@pytest.mark.long("monitoring")
def test_a_new_environment_comes_last_and_warns_without_a_url(approved, ada, zoe):
    assert sign_in(ada).get("/environments/new/").context["form"]["position"].value() == 3
    entries.save_environment(slug="belgium", name="Belgium", by=ada)
    answer = sign_in(zoe).get(f"/api/v1/integrations/{approved.slug}/can-release?environment=belgium").json()
    assert answer["can_release"]
    assert "no URL for Belgium" in answer["warnings"][0]
    assert "no URL for Belgium" in text(
        sign_in(zoe).get(reverse("release", args=[approved.slug]), {"environment": "belgium"})
    )


@pytest.mark.long("monitoring")
def test_the_list_filters_by_the_last_change_or_confirmation(approved, ann):
    now = timezone.now()
    day = (now - timedelta(days=10)).date().isoformat()

    def count():
        return [
            Integration.objects.listing(checked_before=day).count(),
            Integration.objects.listing(checked_since=day).count(),
        ]

    Integration.objects.update(updated_at=now - timedelta(days=20))
    assert count() == [1, 0]
    Integration.objects.update(confirmed_at=now, confirmed_by=ann)
    assert count() == [0, 1]
    for url in (
        "/integrations/?live_on=",
        "/data-flows/?on=",
        "/api/v1/live-versions?on=",
        "/api/v1/integrations?live_on=",
    ):
        assert sign_in(ann).get(f"{url}soon").status_code in (400, 422)
        future = sign_in(ann).get(f"{url}9999-12-31")
        assert "is in the future" in future.text
        assert (future.status_code == 200) != url.startswith("/api/")


def test_a_draft_hides_no_live_criticality_and_an_event_names_its_own_topic(approved, ann):
    document = build_document(OLD)
    document["overview"]["criticality"] = "high"
    document["topics"].append({"name": "other.topic"})
    draft = revisions.start_draft(approved, by=ann)
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    browser = sign_in(ann)
    for criticality, count in (("low", 1), ("high", 1), ("medium", 0)):
        assert len(browser.get(f"/api/v1/integrations?criticality={criticality}").json()["items"]) == count
    page = text(browser.get("/events/com.example.beta/"))
    assert ("beta.events" in page, "other.topic" in page) == (True, False)
