"""Environments and facts for change sets."""

import pytest

from registry.models import Environment, Review
from tests.change_sets import steps
from tests.change_sets.sample_changes import shorten_total
from tests.registry.change_sets.actions import API, SLUG, submit
from tests.states import shared_fixture


@shared_fixture
def staged(approved, catalog, ann, sign):
    """A set that was approved as 1.2. Staging has had each version, and Production still serves 1.0."""
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    sign(steps.submit_alone(steps.edit(SLUG, shorten_total, ann), ann))
    change_set = steps.start(ann)
    submit(change_set, ann)
    sign(Review.objects.open().get())
    return change_set


@pytest.fixture
def production(staged):
    return Environment.objects.get(slug="production")


FACT = {"api": API, "route": "", "path": "base_urls[production].url", "variant": "", "text": steps.NEW_URL}
