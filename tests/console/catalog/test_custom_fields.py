"""An organisation's own fields, in the editor, the document, lists, sheets, the API and house rules."""

import csv
from functools import partial

import pytest

from registry.authoring import integrations, revisions
from registry.catalog import custom_fields
from registry.design.custom_values import Definition
from registry.design.rules import house
from registry.importers.record_files import read_house_rules
from registry.models import CustomField, System
from tests.console.browsing import edit, form, sign_in, text
from tests.console.document.blocks import DESIGN, PlainForm
from tests.sheets import read_sheet


@pytest.fixture
def budget(catalog, ada):
    return custom_fields.save(slug="budget", name="Yearly budget", subject="integration", kind="number", by=ada)


def type_budget(person, value):
    block = PlainForm(person, "overview.custom_fields")
    control = block.html.select_one(".entry[aria-label$='budget' i]")
    return block.client.post(f"{DESIGN}save/", block.fields | {control["name"]: value})


@pytest.mark.parametrize(
    ("kind", "typed", "stored"),
    [
        ("number", "1.200,50", "1200.5"),
        ("number", "1 200", "1200"),
        ("number", "1,200", None),
        ("date", "31.03.2027", "2027-03-31"),
        ("date", "3/4/2027", None),
        ("choice", " gold", "Gold"),
        ("link", "javascript:alert(1)", None),
    ],
)
def test_a_value_has_one_spelling_and_an_ambiguous_one_is_refused(kind, typed, stored):
    assert Definition("a", "A", kind, ["Gold"]).normalize(typed) == stored


@pytest.mark.long("authoring")
def test_a_typed_value_reaches_the_document_lists_exports_and_the_api(draft, budget, ann):
    integrations.create(name="Payroll", slug="payroll", by=ann)
    type_budget(ann, "1 200")
    browser = sign_in(ann)
    assert "Yearly budget 1200" in text(browser.get("/integrations/orders-to-payments/design/"))
    filtered = text(browser.get("/integrations/?cf_budget=1200.0"))
    assert ("Orders to payments" in filtered, "Payroll" in filtered) == (True, False)
    head, row = browser.get("/lists/integrations/export.csv?cf_budget=1200").getvalue().decode().splitlines()
    assert next(csv.DictReader([head, row]))["cf_budget"] == "1200"
    [summary] = browser.get("/api/v1/integrations?custom_field=budget:1200").json()["items"]
    assert summary["custom_fields"] == {"budget": "1200"}


@pytest.mark.long("authoring")
def test_a_value_of_the_wrong_type_is_saved_and_reported(draft, budget, ann):
    type_budget(ann, "a lot")
    draft.refresh_from_db()
    assert draft.record.overview.custom_values == {"budget": "a lot"}
    assert "Yearly budget is not a valid number." in [finding.message for finding in revisions.list_findings(draft)]


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("maximum", "finding_count"), [(999, 1), (5_000, 0)])
def test_a_house_rule_reads_a_custom_field(draft, budget, ann, maximum, finding_count):
    type_budget(ann, "1200")
    draft.refresh_from_db()
    rules = read_house_rules(f"rules:\n- {{id: ours, require: {{overview.custom_fields.budget: {{max: {maximum}}}}}}}")
    assert len(list(house.check(draft.record, rules))) == finding_count


def test_a_sheet_fills_a_custom_field_by_its_name():
    sheet = b"Consumer;Provider;Yearly budget\nShop;Bank;1.200,50\n"
    fields = {"integration": [Definition("budget", "Yearly budget", "number")]}
    [integration] = read_sheet(sheet, custom_fields=fields).integrations.values()
    assert integration.document["overview"]["custom_fields"] == [{"name": "budget", "value": "1200.5"}]


@pytest.mark.long("authoring")
def test_a_field_of_systems_is_defined_filled_and_deleted_in_the_console(catalog, ada):
    browser, editor = sign_in(ada), "/systems/order-service/edit/"
    definition = {"name": "Tier", "slug": "tier", "subject": "system", "kind": "choice", "choices": "Gold\r\nSilver"}
    assert browser.post("/custom-fields/new/", definition).status_code == 302
    values = form(browser.get(editor))
    assert "not one of the choices" in text(browser.post(editor, values | {"custom_fields.tier": "Tin"}))
    browser.post(editor, values | {"custom_fields.tier": "Gold"})
    assert "Tier Gold" in text(browser.get("/systems/order-service/"))
    assert "Payment Service" not in text(browser.get("/systems/?cf_tier=Gold"))
    browser.post(f"/custom-fields/{CustomField.objects.get().pk}/delete/")
    assert System.objects.get(slug="order-service").custom_fields == {}


@pytest.mark.long("authoring")
@pytest.mark.parametrize("is_required", [False, True])
def test_a_system_keeps_a_choice_that_was_renamed(catalog, ada, is_required):
    browser, editor = sign_in(ada), "/systems/order-service/edit/"
    tier = {"slug": "tier", "name": "Tier", "subject": "system", "kind": "choice", "is_required": is_required}
    field = custom_fields.save(**tier, choices=["gold", "silver"], by=ada)
    browser.post(editor, form(browser.get(editor)) | {"custom_fields.tier": "gold"})
    page = edit(browser, f"/custom-fields/{field.pk}/", tier | {"choices": "premium\nsilver"}, follow=True)
    assert "gold: 1 system" in text(page)
    assert 'href="/systems/?cf_tier=gold"' in page.content.decode()
    systems = text(browser.get("/systems/?cf_tier=gold"))
    assert ("Order Service" in systems, "Payment Service" in systems) == (True, False)
    assert "gold (no longer a choice)" in text(browser.get(editor))
    browser.post(editor, form(browser.get(editor)) | {"description": "Takes orders."})
    system = System.objects.get(slug="order-service")
    assert (system.description, system.custom_fields) == ("Takes orders.", {"tier": "gold"})
    other_editor = "/systems/payment-service/edit/"
    refusal = browser.post(other_editor, form(browser.get(other_editor)) | {"custom_fields.tier": "gold"})
    assert "not one of the choices" in text(refusal)


@pytest.mark.long("authoring")
def test_a_draft_keeps_a_choice_that_was_removed(draft, ada, ann):
    save_budget = partial(
        custom_fields.save, slug="budget", name="Budget", subject="integration", kind="choice", by=ada
    )
    field = save_budget(choices=["small", "large"])
    type_budget(ann, "large")
    save_budget(choices=["small"])
    browser = sign_in(ann)
    PlainForm(ann, "overview.custom_fields").save()
    PlainForm(ann, "overview").save({"overview.purpose": "Pays."})
    draft.refresh_from_db()
    assert (draft.record.overview.purpose, draft.record.overview.custom_values) == ("Pays.", {"budget": "large"})
    assert "large: 1 integration" in text(sign_in(ada).get(f"/custom-fields/{field.pk}/"))
    assert "Orders to payments" in text(browser.get("/integrations/?cf_budget=large"))
