"""What the overviews say while alpha changes its provider from beta to gamma."""

from functools import partial

import pytest
from django.utils import timezone

from registry.models import paginate
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.overviews import judge
from tests.overviews.company import Company, Design, build_document

pytestmark = pytest.mark.long("monitoring")
OLD = Design("alpha", "beta", "personal")
NEW = Design("alpha", "gamma", "internal")


@pytest.fixture
def company(ada, ann, zoe):
    company = Company(ada, ann, zoe)
    company.approve("first", OLD)
    company.promote("first")
    return company


def test_the_filters_of_a_day_apply_to_each_version(company, ann):
    company.approve("first", NEW)
    company.promote("first")
    browser, today = sign_in(ann), timezone.now().date()
    for filters, providers in (
        ("system=gamma", ["gamma"]),
        ("team=beta-team", ["beta"]),
        ("system=alpha", ["beta", "gamma"]),
        ("system=gamma&team=beta-team", []),
    ):
        query = f"?live_on={today}&{filters}"
        versions = browser.get(f"/integrations/{query}").context["versions"]
        assert [version.list_systems("provider")[0] for version in versions] == providers
        rows = judge.read_csv(browser, f"/lists/integrations/export.csv{query}")
        assert [row["providers"] for row in rows] == providers
        assert bool(browser.get(f"/api/v1/integrations{query}").json()["items"]) == bool(providers)
    flows = judge.read_csv(browser, f"/data-flows/export.csv?on={today}")
    assert [flow["to"] for flow in flows] == ["beta"]


@pytest.mark.long("monitoring")
def test_planned_users_are_listed_apart_from_live_ones(company, ann):
    browser = sign_in(ann)
    assert "it can be switched off" in text(browser.get("/systems/gamma/"))
    company.draft("first", OLD)
    assert browser.get("/systems/beta/down/").context["planned"] == []
    company.draft("first", NEW)
    company.submit("second", NEW)
    assert "Dependencies The integrations that name it" in text(browser.get("/systems/gamma/"))
    assert "Running integrations depend on it" in text(browser.get("/systems/beta/"))
    assert "still takes part" in text(browser.get("/systems/alpha/"))
    company.approve("third", NEW)
    parties = [{"role": "consumer", "system": "delta"}, {"role": "provider", "system": "gamma"}]
    company.draft("early", document={"parties": parties})
    page = browser.get("/systems/gamma/down/").text
    assert judge.read_links(page, "planned") == {"first", "second", "third", "early"}
    assert judge.read_links(page, "direct") == set()


def test_a_draft_replaces_no_live_type_or_criticality_in_the_list(company, ann, monkeypatch):
    for slug, criticality in (("first", "critical"), ("second", "medium")):
        document = build_document(NEW)
        document["overview"].update(type="synchronous", criticality=criticality)
        company.draft(slug, NEW, document)
    browser = sign_in(ann)
    page = text(browser.get("/integrations/?criticality=low&type=bidirectional&columns=type,criticality")).lower()
    assert "low planned: critical" in page and "planned: synchronous" in page
    monkeypatch.setattr("console.authoring.integrations.paginate", partial(paginate, size=1))
    first_page = browser.get("/integrations/?order=-criticality").context["page"]
    last_page = browser.get(f"/integrations/?order=-criticality&cursor={first_page.next}").context["page"]
    assert [row.slug for row in (*first_page.rows, *last_page.rows)] == ["second", "first"]


def test_retiring_names_the_live_parties(company, ann):
    company.approve("first", NEW)
    page = text(sign_in(ann).get("/integrations/first/retire/"))
    assert "in Production: alpha calls beta" in page and "in Staging: alpha calls gamma" in page


@pytest.mark.long("monitoring")
def test_a_replaced_system_is_needed_while_its_url_is_served(company, ann, monkeypatch):
    browser, url = sign_in(ann), "https://payments.example.com/v1"

    def read_pages():
        return [text(browser.get(path)) for path in ("/systems/beta/", "/systems/beta/down/")]

    company.approve("first", NEW)
    assert "URL is still live in" not in " ".join(read_pages())
    assert "URL is still live in Staging" in text(browser.get("/systems/beta/down/?environment=staging"))
    company.promote("first")
    system, downtime = read_pages()
    assert "Dependencies It was replaced" in system and "Nothing that runs" not in downtime
    assert f"this system's URL is still live in Production: {url}" in downtime
    assert "URL is still live in" in text(browser.get("/landscape/?system=beta"))
    company.draft("second", Design("beta", "delta", "internal"))
    assert "its URL is still live" in text(browser.get("/landscape/?system=beta"))
    document = sample_data.build_document()
    document["contracts"][0]["base_urls"][-1]["url"] = "https://gamma.example.com"
    monkeypatch.setattr(sample_data, "build_document", lambda: document)
    company.approve("first", NEW)
    company.promote("first")
    system, downtime = read_pages()
    assert "its URL" not in system and "Nothing that runs" in downtime
