"""The monitoring page of an integration."""

from datetime import timedelta

from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.formats.monitoring import RENDERINGS
from registry.models import Integration, Person, TrafficMinute
from registry.services.monitoring import current
from tests.landscape import Catalog

PAGE = reverse("monitoring", kwargs={"slug": "orders-to-payments"})


def test_unknown_values_are_shown_as_unknown(approved: Integration, client: Client, mallory: Person) -> None:
    client.force_login(mallory)
    page = client.get(PAGE).content.decode()
    now = page[page.index('id="now"') : page.index('id="checks"')]
    assert now.count("Unknown") == 8 * len(current.load_by_environment(approved))
    for rendering in RENDERINGS:
        url = f"/api/v1/integrations/orders-to-payments/monitoring/{rendering.name}"
        assert f'href="{url}"' in page
        assert client.get(url).status_code == 200


def test_errors_are_a_share_of_all_calls(approved: Integration, catalog: Catalog) -> None:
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
    rows_by_environment = {row.environment.slug: row for row in current.load_by_environment(approved)}
    assert (rows_by_environment["staging"].calls, rows_by_environment["staging"].error_percent) == (90, 25)
    assert isinstance(rows_by_environment["staging"].calls, int), "whole numbers are shown with separators"
    assert (rows_by_environment["production"].calls, rows_by_environment["production"].error_percent) == (None, None)


def test_a_design_that_is_not_approved_has_no_alerts(draft: object, client: Client, mallory: Person) -> None:
    client.force_login(mallory)
    assert 'class="empty' in client.get(PAGE).content.decode()
