"""The set-up list in the inbox of administrators."""

from dataclasses import dataclass

from django.conf import settings
from django.urls import reverse

from registry.models import Broker, Organisation, Person, ReviewMode, RuleReading, TelemetryServer, Token


@dataclass(frozen=True, slots=True)
class Step:
    title: str
    text: str
    url: str
    is_done: bool


def list_steps(*, has_integrations: bool) -> list[Step]:
    """Return the steps, or none if all are done."""
    has_colleagues = Person.objects.filter(is_active=True, is_machine=False)[1:2].exists()
    steps = [
        Step(
            "Make your first settings live",
            "Write a design record, have it approved, and connect a service.",
            reverse("integrations" if has_integrations else "integration-new"),
            Token.objects.filter(kind=Token.Kind.SERVICE).exists(),
        ),
        Step(
            "Invite people",
            "Give them roles, and name a lead for each team.",
            reverse("person-invite"),
            has_colleagues,
        ),
        Step(
            "Turn on single sign-on",
            "People sign in with your identity provider.",
            reverse("people") + "#single-sign-on",
            bool(settings.OIDC_ISSUER),
        ),
        Step(
            "Connect telemetry",
            "Compare real traffic with your designs.",
            reverse("connections") + "#telemetry",
            TelemetryServer.objects.exists(),
        ),
        Step(
            "Load alert rules",
            "Load the alerts of your designs into Prometheus.",
            reverse("alerts-set-up"),
            RuleReading.objects.filter(has_rules=True).exists(),
        ),
        Step("Add a broker", "See and redrive its dead letters.", reverse("broker-new"), Broker.objects.exists()),
    ]
    is_alone = Organisation.load_review_mode() == ReviewMode.ALONE
    if has_colleagues:
        explanation = "Otherwise, authors approve their own designs."
        steps.insert(2, Step("Require a second signature", explanation, reverse("approval-rules"), not is_alone))
    return [] if all(step.is_done for step in steps) else steps
