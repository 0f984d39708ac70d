"""An override stays with the calls that it was made for, whatever their operation is called."""

import json

import pytest

from registry.models import Notice
from registry.releases import overrides, releases
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.registry.releases.live_steps import approve_next

PATHS = {"export": "/exports/{id}", "report": "/reports"}
PATCH = {"contracts": {"payments-api": {"operations": {"export": {"timeouts": {"total_ms": 25_000}}}}}}


def build_contract(paths):
    [contract] = sample_data.build_document()["contracts"]
    for name, path in paths.items():
        contract["operations"].append({"name": name, "method": "GET", "path": path, "responses": [{"status": 204}]})
    contract["policy"]["operations"] = [{"operation": name, "timeouts": {"total_ms": 20_000}} for name in paths]
    return contract


@pytest.fixture
def design_document():
    return sample_data.build_document(contracts=[build_contract(PATHS)])


@pytest.fixture
def override(approved, catalog, oncall):
    return overrides.begin(approved, catalog.environments["production"], patch=PATCH, reason="Slow", by=oncall)


def list_overridden_paths(override):
    release = releases.get_in_force(override.integration, override.environment)
    assert release is not None
    operations = json.loads(bytes(release.body))["contracts"]["payments-api"]["operations"]
    return [operation["path"] for operation in operations if operation["timeouts"]["total_ms"] == 25_000]


@pytest.mark.long("releases")
@pytest.mark.parametrize(
    ("paths", "overridden"),
    [
        ({"download": "/exports/{key}", "report": "/reports"}, "/exports/{key}"),
        ({"report": "/exports/{id}", "export": "/reports"}, "/exports/{id}"),
        ({"export": "/downloads", "report": "/reports"}, "/downloads"),
    ],
)
def test_values_follow_the_route_and_else_the_name(override, approved, ann, zoe, sign, paths, overridden):
    approve_next(approved, ann, sign, None, **build_contract(paths))
    assert list_overridden_paths(override) == [overridden]
    assert not Notice.objects.filter(kind="override.ended").exists()
    browser, live = sign_in(ann), f"/integrations/{approved.slug}/live"
    assert "values have ended" not in text(browser.get(f"{live}/overrides/{override.pk}/"))
    permanent = browser.get(f"{live}/change/?environment=production&override={override.pk}").context["policy_form"]
    assert [paths[name] for name in permanent.preset["contracts"]["payments-api"]["operations"]] == [overridden]
    releases.roll_back(override.releases.earliest("number"), by=zoe, reason="Errors")
    assert list_overridden_paths(override) == [PATHS["export"]]


@pytest.mark.long("releases")
def test_a_removed_operation_is_named_in_plain_words(override, approved, ann, sign):
    approve_next(approved, ann, sign, None, **build_contract({"report": "/reports"}))
    assert list_overridden_paths(override) == []
    notice = Notice.objects.get(kind="override.ended")
    assert notice.text.endswith("payments-api no longer has settings for the operation export.")
