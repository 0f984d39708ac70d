"""Withheld text that comes back: typed into the catalog, stored there earlier, or printed from a number."""

import pytest
from django.utils import timezone

from registry.access import withholding
from registry.authoring import attachments, integrations
from registry.catalog import entries
from registry.models import Person, SignOff, System, Withholding
from registry.review import reviews
from registry.support.errors import Conflict, Invalid
from tests.access import company
from tests.change_sets import steps
from tests.console.browsing import edit, sign_in, text
from tests.console.document.blocks import SLUG, load_revision


@pytest.fixture
def withhold(ada):
    return lambda words: Withholding.objects.create(text=words, reason="A customer", by=ada, at=timezone.now())


@pytest.mark.parametrize(
    "typed", [{"slug": "northwind-edi"}, {"description": "For NORTHWIND."}, {"name": "(withheld-text-1 by Ada)"}]
)
def test_the_catalog_refuses_the_text_and_markers(catalog, ada, withhold, typed):
    withhold("Northwind")
    with pytest.raises(Invalid) as refusal:
        entries.save_system(**{"slug": "edi", "name": "EDI"} | typed, by=ada)
    assert [problem.path for problem in refusal.value.problems] == list(typed)


def test_a_new_username_refuses_it_beside_its_field(ada, withhold):
    Person.objects.filter(pk=ada.pk).update(is_staff=True, is_superuser=True)
    withhold("Northwind")
    page = edit(sign_in(ada), f"/people/{ada.pk}/correct/", {"username": "northwind"})
    assert "text that was withheld" in page.context["form"].errors["username"][0]


@pytest.fixture
def stored_earlier(approved, catalog, ada, ann, withhold):
    integrations.create(name="Invoices", slug="northwind-invoices", by=ann)
    team = entries.save_team(slug="northwind", name="Partners", members=[ada], by=ada)
    entries.save_system(slug="northwind-edi", name="EDI", description="Invoices Northwind.", team=team, by=ada)
    entries.save_system(slug="old", name="Old", description="Invoices (withheld-text-9 by Ada).", by=ada)
    withhold("Northwind")


def test_a_row_that_has_it_is_listed_and_saved_unchanged(stored_earlier, ada):
    client, url = sign_in(ada), "/systems/northwind-edi/edit/"
    assert "Teams (1): Partners Systems (2): EDI and Old" in text(client.get("/withheld/"))
    assert "Invoices Northwind." in client.get(url).text
    edit(client, url, {"slug": "northwind-edi", "name": "EDI", "vendor": "Acme", "description": "Invoices Northwind."})
    assert System.objects.get(vendor="Acme").description == "Invoices Northwind."
    assert "northwind" not in client.get("/trail/").text.lower()


@pytest.mark.long("document")
def test_no_page_breaks_on_a_slug_that_has_it(stored_earlier, ada):
    client = sign_in(ada)
    urls = [route for route in company.iter_routes() if "<" not in route and not route.startswith("/api/schema")]
    urls += ["/systems/northwind-edi/", "/teams/northwind/", "/search/?q=edi", "/search/?q=partners"]
    assert [url for url in urls if client.get(url).status_code == 500] == []


def raise_quota(document):
    document["contracts"][0]["policy"]["rate_limit"]["daily_quota"] = 750_000


@pytest.mark.parametrize("words", ["750,000", "Northwind"])
def test_a_masked_change_cannot_be_signed(approved, ann, withhold, words):
    attachments.attach(steps.edit(SLUG, raise_quota, ann), {"customers.txt": b"Northwind"}, by=ann)
    review = steps.submit_alone(load_revision(), ann)
    withhold(words)
    with pytest.raises(Conflict, match="nobody can sign it"):
        reviews.sign(review, role="author", by=ann, password="ann", seen_hash=review.content_hash)
    assert not SignOff.objects.filter(review=review).exists()


def test_what_is_computed_from_masked_rows_has_its_own_cache_key(ada, withhold):
    withhold("Northwind")
    with withholding.Reading(masks_rows=True).activate():
        withholding.admit(ada)
        masked_key = withholding.build_cache_key("comparison")
    assert masked_key != withholding.build_cache_key("comparison")
