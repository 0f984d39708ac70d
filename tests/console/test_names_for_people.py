"""No sentence on the main pages has the slug of a system, team or environment without its name."""

import re

import pytest
from bs4 import BeautifulSoup
from django.urls import reverse
from model_bakery import baker

from registry.catalog import entries
from registry.models import Environment, Membership, Notice, System, Team, Webhook
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import store

pytestmark = pytest.mark.long("authoring")
SLUG = re.compile(
    r"(?<![\w./@#-])(?<!\d \()(?<!short name )"
    r"(?:order-service|payment-service|orders-to-payments|checkout|staging)(?![\w/@-]|\.\w)"
)
"""The other slugs of the sample are everyday words. In brackets, a slug may follow its name."""
RECORD = "/integrations/orders-to-payments"
CATALOG_PAGES = ["/", "/integrations/", "/systems/", "/systems/order-service/", "/teams/", "/teams/checkout/"]
DELETION_PAGES = ["/systems/order-service/delete/", "/teams/checkout/delete/", "/environments/staging/delete/"]


@pytest.fixture
def renamed(catalog):
    for model in (System, Team, Environment):
        for number, entry in enumerate(model.objects.all()):
            model.objects.filter(pk=entry.pk).update(name=f"{model.__name__} number {number}")


def list_sentences_with_slugs(person, paths):
    browser = sign_in(person)
    sentences = []
    for path in paths:
        response = browser.get(path, follow=True)
        assert response.status_code == 200, path
        main = BeautifulSoup(response.content, "lxml").main
        assert main
        for source in main.select("code, pre, .mono, script, textarea, datalist"):
            source.decompose()
        sentences += [f"{path}: {words}" for words in main.stripped_strings if SLUG.search(words)]
    return sentences


def test_a_review_names_the_teams_that_have_to_sign(renamed, review, cora):
    assert list_sentences_with_slugs(cora, [f"{RECORD}/review/"]) == []
    Membership.objects.filter(team__slug="checkout").update(is_lead=False)
    assert list_sentences_with_slugs(cora, [f"{RECORD}/review/", "/reviews/", "/"]) == []


def test_pages_and_notices_of_a_live_integration_have_names(renamed, approved, ada):
    """The tab Live is left out, because it lists the values that services get."""
    paths = [f"{RECORD}/{page}" for page in ("?show=overview", "design/", "changes/", "exports/html/")]
    paths += [*CATALOG_PAGES, *DELETION_PAGES, "/landscape/", reverse("audit-log")]
    assert list_sentences_with_slugs(ada, paths) == []
    assert [notice.text for notice in Notice.objects.all() if SLUG.search(f"{notice.title} {notice.text}")] == []


def test_findings_and_their_places_have_names(renamed, draft, ann):
    document = draft.document
    consumer, provider = document["parties"]
    document["parties"] = [consumer | {"team": None}, provider | {"team": "checkout"}]
    document["contracts"][0] |= {"consumer": "payment-service", "provider": "order-service"}
    store(document, ann)
    paths = [f"{RECORD}/design/", f"{RECORD}/submit/"]
    assert all("belongs to Team number" in text(sign_in(ann).get(path)) for path in paths)
    assert list_sentences_with_slugs(ann, paths) == []


def test_the_pages_of_administrators_have_names(renamed, approved, ada):
    baker.make(Webhook, team="checkout", url="https://chat.example/hook")
    System.objects.filter(slug="order-service").update(team=Team.objects.get(slug="payments"))
    paths = [reverse("connections"), reverse("team-differences")]
    assert all(Team.objects.get(slug="checkout").name in text(sign_in(ada).get(path)) for path in paths)
    assert list_sentences_with_slugs(ada, paths) == []


@pytest.mark.parametrize("format_name", ["markdown", "html"])
def test_an_export_has_the_names_of_the_catalog(renamed, approved, ada, format_name):
    exported = sign_in(ada).get(f"{RECORD}/exports/{format_name}/").text
    for model, slug in ((System, "payment-service"), (Team, "checkout"), (Environment, "staging")):
        assert model.objects.get(slug=slug).name in exported


def test_the_audit_log_words_a_choice(catalog, ada):
    entries.save_environment(slug="qa", name="QA", by=ada)
    assert "On approval" in text(sign_in(ada).get(reverse("audit-log")))
