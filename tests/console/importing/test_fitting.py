"""An import fits the catalog and the draft, and says where the record and the API description disagree."""

import copy
from typing import Any

import pytest
from django.test import Client

from registry.authoring import revisions
from registry.models import Integration, Person, Revision, Team
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import text
from tests.console.document.blocks import parse
from tests.console.importing.previews import IMPORT_INTO_DRAFT, choose_environment, resubmit, upload_file

ADDRESS = "http://127.0.0.1:8511"
STOCK = """
openapi: 3.0.3
info: {title: Stock API, version: "1"}
servers: [{url: "http://127.0.0.1:8511"}]
paths:
  /stock:
    get:
      operationId: getStock
      responses:
        "200":
          description: ok
          content:
            application/json:
              schema: {type: object, required: [count], properties: {count: {type: integer}}}
"""
SHIPPING = f"# Shipping\n\nGET {ADDRESS}/parcels\n"


@pytest.fixture
def browser(client: Client, ann: Person, catalog: sample_data.Catalog) -> Client:
    client.force_login(ann)
    return client


def tick_all(browser: Client, page: Any) -> Any:
    keys = [suggestion.key for suggestion in page.context["preview"].parsed.suggestions]
    return resubmit(browser, page, accept=keys)


def list_addresses(page: Any) -> list[tuple[str | None, str]]:
    return [(row.environment, row.url) for row in page.context["preview"].record.contracts[0].base_urls]


@pytest.mark.slow
@pytest.mark.parametrize(("content", "name"), [(STOCK, "stock.yaml"), (SHIPPING, "shipping.md")])
@pytest.mark.parametrize("address", [ADDRESS, "https://stock-sit.example.com", "https://prod.example.com"])
def test_an_environment_that_the_file_does_not_state_is_asked(
    browser: Client, content: str, name: str, address: str
) -> None:
    page = tick_all(browser, upload_file(browser, content.replace(ADDRESS, address), name))
    assert list_addresses(page) == [(None, address)]
    assert "The environment is not named." in text(page)
    for answer, expected in (("staging", [("staging", address)]), ("-", []), ("moon", [(None, address)])):
        assert list_addresses(resubmit(browser, page, **choose_environment(page, answer))) == expected


@pytest.mark.parametrize(
    ("description", "environments"),
    [("Production", ["production"]), ("Mock server", []), ("Sandbox", [None]), ("Production-like staging", [None])],
)
def test_an_environment_that_the_file_states_is_preselected(
    browser: Client, description: str, environments: list[str]
) -> None:
    page = upload_file(browser, STOCK.replace(f'"{ADDRESS}"', f'"https://a.example", description: {description}'))
    for preview in (page, resubmit(browser, page)):
        assert [environment for environment, _ in list_addresses(preview)] == environments


def test_an_address_of_the_draft_is_not_added_again(browser: Client, draft: Revision, ann: Person) -> None:
    document = sample_data.build_document()
    document["contracts"][0]["base_urls"] = [{"environment": "production", "url": ADDRESS}]
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    page = upload_file(browser, STOCK, url=IMPORT_INTO_DRAFT)
    assert list_addresses(page) == [("production", ADDRESS)]
    assert f"{ADDRESS} is already in the draft, for production." in text(page)


@pytest.mark.long("importing")
@pytest.mark.parametrize("description", ["Production", "Sandbox"])
def test_a_url_that_was_left_out_stays_out_of_a_second_import(
    browser: Client, draft: Revision, ann: Person, description: str
) -> None:
    document = sample_data.build_document()
    del document["contracts"][0]["base_urls"]
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    content = STOCK.replace(f'"{ADDRESS}"', f'"https://a.example", description: {description}')
    page = upload_file(browser, content, url=IMPORT_INTO_DRAFT)
    assert resubmit(browser, page, create="1", **choose_environment(page, "-")).status_code == 302

    page = upload_file(browser, content.replace("count", "quantity"), url=IMPORT_INTO_DRAFT)

    assert list_addresses(page) == list_addresses(resubmit(browser, page)) == []
    wanted = resubmit(browser, page, **choose_environment(page, "staging"))
    assert list_addresses(wanted) == [("staging", "https://a.example")]
    other_server = upload_file(browser, content.replace("a.example", "b.example"), url=IMPORT_INTO_DRAFT)
    assert [url for _, url in list_addresses(other_server)] == ["https://b.example"]


def test_a_ticked_operation_decides_an_open_type(browser: Client) -> None:
    page = tick_all(browser, upload_file(browser, SHIPPING, "shipping.md"))
    assert page.context["preview"].record.overview.type == "synchronous"
    assert resubmit(browser, page, type="bidirectional").context["preview"].record.overview.type == "bidirectional"


@pytest.mark.long("importing")
def test_a_single_change_is_in_the_singular(browser: Client, draft: Revision) -> None:
    page = upload_file(browser, "sla: {rto: PT4H}\nschema_version: 1\n", url=IMPORT_INTO_DRAFT)
    assert "1 change from file.yaml is in the draft." in text(browser.get(resubmit(browser, page, create="1").url))


@pytest.mark.long("importing")
def test_keeping_the_drafts_schema_is_said_to_disagree_with_the_description(
    browser: Client, draft: Revision, ann: Person, cora: Person, sign: sample_data.Signs
) -> None:
    content = STOCK.replace("{type: object,", f"{{description: {'long ' * 150}, type: object,")
    changed = content.replace("count", "quantity")
    page = upload_file(browser, content, url=IMPORT_INTO_DRAFT)
    resubmit(browser, page, create="1", **choose_environment(page, "local"))
    draft = Revision.objects.get(pk=draft.pk)
    edited = copy.deepcopy(draft.document)
    [response] = edited["contracts"][0]["operations"][-1]["responses"]
    response["body_schema"] = response["body_schema"].replace("count", "amount")
    draft = revisions.save(draft, edited, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First"))
    draft = revisions.start_draft(Integration.objects.get(), by=ann)
    page = upload_file(browser, changed, url=IMPORT_INTO_DRAFT)
    assert '"quantity"' in text(page).partition("Conflicts between")[2].partition("Changes to the draft")[0]
    assert "If you keep a value of the draft, the design record will differ from the file." in text(page)
    saved = resubmit(browser, page, all="mine", create="1", **choose_environment(page, "-"))
    assert "now disagree" in text(browser.get(saved.url))
    draft = Revision.objects.get(pk=draft.pk)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Renamed")
    browser.force_login(cora)
    assert "Only the API description changed, breaking." in text(browser.get("/"))
    review_page = text(browser.get("/integrations/orders-to-payments/review/"))
    assert "Design still shows the operations and schemas of 1.0." in review_page


@pytest.mark.long("importing")
def test_a_second_import_only_asks_where_both_have_changed(browser: Client, draft: Revision, ann: Person) -> None:
    content = STOCK.replace("operationId:", "summary: Read the count\n      operationId:")
    resubmit(browser, upload_file(browser, content, url=IMPORT_INTO_DRAFT), all="theirs", create="1")
    draft = Revision.objects.get(pk=draft.pk)
    document = copy.deepcopy(draft.document)
    document["contracts"][0]["operations"][-1]["summary"] = "Our words"
    document["contracts"][0]["base_urls"] = [{"environment": "staging", "url": ADDRESS}]
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    Team.objects.update(contact="catalog@example.com")
    content = content.replace("count", "quantity").replace(ADDRESS, f"{ADDRESS}/v2")
    page = upload_file(browser, content, url=IMPORT_INTO_DRAFT)
    choices = {conflict.path.rpartition(".")[2]: is_taken for conflict, is_taken in page.context["conflicts"]}
    assert choices == {"summary": False}
    assert list_addresses(page) == [("staging", f"{ADDRESS}/v2")]
    operation = page.context["preview"].record.contracts[0].operations[-1]
    assert operation.summary == "Our words" and '"quantity"' in operation.responses[0].body_schema


def test_starting_a_draft_for_an_import_leads_on_to_the_import(browser: Client, approved: Integration) -> None:
    [start] = parse(browser.get(IMPORT_INTO_DRAFT).content).select("main form")
    assert browser.post(str(start["action"]))["Location"] == IMPORT_INTO_DRAFT
