"""The overview links to the dashboard of the version that it shows."""

import pytest

from registry.models import Person
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.monitoring.alerting import versions
from tests.reporting import SLUG

PAGE = f"/integrations/{SLUG}/"
LINK = 'href="https://grafana.example.com/d/{}?from=1&amp;to=2" rel="noreferrer">Dashboard</a>'


def build_document(name):
    tracing = {"tool": "Grafana", "dashboard_url": f"https://grafana.example.com/d/{name}?from=1&to=2"}
    return sample_data.build_document(monitoring={"tracing": tracing})


@pytest.fixture
def design_document():
    return build_document("first")


@pytest.mark.long("monitoring")
def test_each_environment_has_the_dashboard_of_its_version(approved, ann, sign):
    versions.require_promotion()
    versions.approve(build_document("second"), ann, sign)
    browser = sign_in(ann)
    production_page = browser.get(PAGE)
    assert LINK.format("first") in production_page.text and "Grafana" in text(production_page)
    assert LINK.format("second") in browser.get(f"{PAGE}?environment=staging").text


@pytest.mark.long("monitoring")
def test_a_version_without_a_dashboard_has_no_link(approved, ann, sign):
    versions.approve(sample_data.build_document(monitoring={"tracing": {"tool": "Grafana"}}), ann, sign)
    assert "Dashboard" not in text(sign_in(ann).get(PAGE))


def test_external_people_only_get_the_link_of_their_own_integrations(approved, cora):
    stranger = sample_data.create_person("sam", "Sam Stone")
    Person.objects.filter(pk__in=(cora.pk, stranger.pk)).update(is_external=True)
    assert LINK.format("first") in sign_in(cora).get(PAGE).text
    assert sign_in(stranger).get(PAGE).status_code == 404
