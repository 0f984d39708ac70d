"""Versions of one record with different alerts, and the steps that change which of them is served."""

from dataclasses import dataclass

from registry.authoring import revisions
from registry.models import Environment, Integration, Release
from registry.releases import releases
from registry.review import submitting
from tests import sample_data

SLUG = "orders-to-payments"
BREAKER, ERRORS = "integration_circuit_open", "integration_error_rate"


@dataclass(frozen=True)
class Design:
    """Each alert goes to the webhook of its team. An empty team leaves that alert out of the record."""

    breaker_team: str = "checkout"
    error_team: str = "payments"
    error_percent: int = 5
    contract: str = "payments-api"

    def build_document(self):
        metrics, routes = [], []
        for team, words, metric in (
            (self.breaker_team, "Breaker", {"name": BREAKER, "condition": "equals", "threshold": "1"}),
            (self.error_team, "Errors", {"name": ERRORS, "condition": "above", "threshold": str(self.error_percent)}),
        ):
            if team:
                metrics.append(metric | {"type": "gauge", "severity": "critical", "lasting": "PT0S"})
                routes.append({"condition": words, "channel": "webhook", "target": f"https://example.com/{team}"})
        document = sample_data.build_document(monitoring={"metrics": metrics, "alert_routes": routes})
        document["contracts"][0]["name"] = self.contract
        document["contracts"][0]["policy"]["circuit_breaker"]["alert_after_seconds"] = 1
        return document | {"sla": {"latency_p99_ms": 800}}


def name_receiver(team):
    return f"webhook: https://example.com/{team}"


def require_promotion():
    staging = Environment.objects.get(slug="staging")
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)


def approve(document, ann, sign):
    draft = revisions.start_draft(Integration.objects.get(slug=SLUG), by=ann)
    document["overview"]["project"] = f"Step {draft.number}"
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    findings = revisions.list_findings(draft)
    assert [finding.message for finding in findings if finding.severity == "error"] == []
    reasons = {finding.key: "It is a test." for finding in findings}
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Next", justifications=reasons)
    sign(review)
    return Integration.objects.get(slug=SLUG).in_force


def promote(by):
    releases.promote(Integration.objects.get(slug=SLUG), Environment.objects.get(slug="production"), by=by)


def roll_back_to_first(by):
    releases.roll_back(Release.objects.filter(environment__slug="production").earliest("number"), by=by, reason="Bad")
