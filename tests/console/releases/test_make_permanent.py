"""An override becomes the design without being typed again."""

import pytest

from registry.models import Release, Review
from registry.releases import overrides
from tests import sample_data
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow


@pytest.fixture
def design_document():
    document = sample_data.build_document()
    [contract] = document["contracts"]
    contract["policy"]["operations"] = [{"operation": "create-payment", "retry": {"max_retries": 1}}]
    document["contracts"].append(contract | {"name": "refunds-api"})
    return document


@pytest.mark.long("releases")
@pytest.mark.parametrize(
    "contracts",
    [
        {"refunds-api": {"timeouts": {"total_ms": 20_000}}},
        {"refunds-api": {"timeouts": {"read_ms": 2_100}}},
        {name: {"retry": {"max_retries": 0}} for name in ("payments-api", "refunds-api")},
        {"payments-api": {"operations": {"create-payment": {"timeouts": {"total_ms": 20_000}}}}},
        {"payments-api": {"timeouts": {"connect_ms": None}, "retry": {"retry_on_statuses": [502, 503]}}},
    ],
)
def test_the_signed_design_serves_what_the_override_did(approved, catalog, ann, oncall, sign, contracts):
    production = catalog.environments["production"]
    override = overrides.begin(approved, production, patch={"contracts": contracts}, reason="Slow", by=oncall)
    releases = Release.objects.filter(environment=production)
    overridden = releases.latest("number").settings["contracts"]
    browser, live_url = sign_in(ann), f"/integrations/{approved.slug}/live/"
    assert "Make permanent" in text(browser.get(live_url))
    url = f"{live_url}change/?environment=production&override={override.pk}"
    page = browser.get(url).context
    form = {
        "etag": approved.in_force.etag,
        "password": "ann",
        "meaning": page["preview"].meaning,
        "forecast": page["forecast"].digest,
        "warnings": "\n".join(warning.key for warning in page["preview"].new_warnings),
    }
    for _, settings, _ in page["groups"]:
        for setting in settings:
            form |= {setting.name: setting.text, f"was:{setting.name}": setting.initial}
    assert browser.post(url, form).status_code == 302
    review = Review.objects.open().get()
    assert review.change_note == "Slow"
    sign(review, *(role for role, count in review.count_missing_signatures().items() if count))
    override.refresh_from_db()
    assert not override.is_running and releases.latest("number").settings["contracts"] == overridden


def test_a_forced_breaker_cannot_become_the_design(approved, ann, oncall):
    live_url = f"/integrations/{approved.slug}/live/"
    sign_in(oncall).post(f"{live_url}open-breaker/", {"reason": "Down"})
    page = text(sign_in(ann).get(live_url))
    assert "Overridden by" in page and "Make permanent" not in page
