"""Promoting an older version is a rollback."""

import pytest

from registry.catalog import entries as catalogs
from registry.models import Event, Release
from registry.releases import releases
from tests.console.browsing import form, sign_in, text
from tests.registry.releases.live_steps import approve_next

pytestmark = pytest.mark.long("releases")
INTEGRATION = "/integrations/orders-to-payments/"
RELEASE_URL = f"{INTEGRATION}live/release/?environment=later"


@pytest.fixture
def later(approved, catalog, ada):
    source = catalog.environments["staging"]
    return catalogs.save_environment(slug="later", name="Later", position=9, promoted_from=source, by=ada)


@pytest.fixture
def get_ahead(approved, later, ann, zoe, sign):
    def promote_and_roll_source_back():
        approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
        releases.promote(approved, later, by=zoe)
        releases.roll_back(Release.objects.get(environment__slug="staging", number=1), by=zoe, reason="Too fast")

    return promote_and_roll_source_back


def test_it_is_called_and_recorded_as_a_rollback(later, get_ahead, zoe):
    get_ahead()
    browser = sign_in(zoe)
    assert "Roll back to 1.0…" in text(browser.get(f"{INTEGRATION}live/?environment=later"))
    page = browser.get(RELEASE_URL)
    assert "Roll back to 1.0 in Later" in text(page)
    assert "Checks" in text(page)
    assert "Promote" not in text(page)
    browser.post(RELEASE_URL, form(page))
    kinds = Release.objects.filter(environment=later).order_by("number").values_list("kind", flat=True)
    assert list(kinds) == ["promoted", "rolled_back"]
    assert Event.objects.get(subject="integration/orders-to-payments/later/2").kind == "release.rolled_back"
    assert "Rolled back to 1.0 in Later" in text(browser.get(f"{INTEGRATION}changes/"))


def test_one_button_is_enough_if_the_version_was_live_before(approved, later, get_ahead, zoe):
    releases.promote(approved, later, by=zoe)
    get_ahead()
    page = text(sign_in(zoe).get(f"{INTEGRATION}live/?environment=later"))
    assert "Roll back…" in page
    assert "1.0…" not in page
