"""A second press of an import's button leads to what the first one made."""

import pytest

from registry.models import Integration
from tests.console.browsing import sign_in, text
from tests.registry.importers.corpus import read_sample

from .imported import get_current_draft
from .previews import IMPORT_INTO_DRAFT, NEW, resubmit, upload_file

pytestmark = pytest.mark.quick
ORDERS = read_sample("orders.openapi.yaml")


@pytest.mark.long("importing")
@pytest.mark.parametrize(("url", "slug"), [(NEW, "judged"), (IMPORT_INTO_DRAFT, "orders-to-payments")])
def test_a_second_press_leads_to_the_draft_and_changes_nothing(integration, ann, url, slug):
    browser = sign_in(ann)
    page = upload_file(browser, ORDERS, url=url)
    assert resubmit(browser, page, name="Judged", create="1").status_code == 302
    etag, count = get_current_draft(slug).etag, Integration.objects.count()

    second = resubmit(browser, page, name="Judged", create="1")

    assert second["Location"] == f"/integrations/{slug}/design/"
    assert "file.yaml is already imported." in text(browser.get(second["Location"]))
    assert (get_current_draft(slug).etag, Integration.objects.count()) == (etag, count)


@pytest.mark.long("importing")
def test_a_new_upload_of_the_same_file_is_no_second_press(catalog, ann):
    browser = sign_in(ann)
    resubmit(browser, upload_file(browser, ORDERS), name="Judged", create="1")

    refusal = resubmit(browser, upload_file(browser, ORDERS), name="Judged", create="1")

    assert refusal.status_code == 400 and "is taken" in text(refusal)
