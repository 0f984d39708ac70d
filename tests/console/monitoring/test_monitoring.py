"""Checks, alert rules and current values on an integration's overview."""

from datetime import timedelta

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.models import Integration, Person, TrafficMinute
from registry.monitoring.rendering import RENDERINGS
from tests.console.browsing import sign_in, text
from tests.sample_data import Catalog

pytestmark = pytest.mark.quick

PAGE = reverse("integration", args=["orders-to-payments"], query={"show": "checks"})


@pytest.mark.long("monitoring")
def test_checks_and_files_link_to_the_alerts(approved: Integration, client: Client, mallory: Person) -> None:
    client.force_login(mallory)
    response = client.get(PAGE)
    assert "Unknown" not in text(response)
    alerts_url = reverse("integration-alerts", args=[approved.slug])
    assert f'href="{alerts_url}' in response.content.decode()
    page = client.get(alerts_url).content.decode()
    for rendering in RENDERINGS:
        url = f"/api/v1/integrations/orders-to-payments/monitoring/{rendering.name}"
        assert f'href="{url}"' in page
        assert client.get(url).status_code == 200


def test_rejected_calls_count_as_failed(approved: Integration, catalog: Catalog, ann: Person) -> None:
    for minutes, calls in ((5, 90), (90, 1_000)):
        TrafficMinute.objects.create(
            integration=approved,
            environment=catalog.environments["staging"],
            contract="payments-api",
            minute=timezone.now() - timedelta(minutes=minutes),
            calls=calls,
            failures=15,
            rejected=10,
        )
    part = text(sign_in(ann).get(PAGE))
    assert "Environment Calls in the last hour Of these, failed Staging 100 25 Nothing is measured" in part
    assert "Nothing is measured in Local and Production." in part


def test_the_checks_are_one_click_away(approved: Integration, ann: Person) -> None:
    overview = sign_in(ann).get(reverse("integration", args=[approved.slug])).content.decode()
    assert "show=checks#checks" in overview and 'id="checks"' not in overview
    assert 'id="checks"' in sign_in(ann).get(PAGE).content.decode()


def test_a_design_that_is_not_approved_has_no_alerts(draft: object, client: Client, mallory: Person) -> None:
    client.force_login(mallory)
    page = client.get(PAGE)
    assert page.status_code == 200
    assert reverse("integration-alerts", args=["orders-to-payments"]) not in page.text
