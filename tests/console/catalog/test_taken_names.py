"""No route gives two entries of the catalog one name. The judge is a count of the names in the database."""

from collections import Counter
from typing import Any

import pytest
from django.urls import reverse
from model_bakery import baker

from registry.accounts import tokens
from registry.configuration import plans
from registry.models import CustomField, Environment, Role, System, Team
from registry.review import invitations
from registry.support.errors import Invalid
from tests.api.conftest import make_token_client
from tests.console.browsing import edit, sign_in, text
from tests.sheets import plan_sheet, save_sheet

pytestmark = pytest.mark.quick

FIELD = {"subject": "system", "kind": "text"}
KINDS: dict[str, tuple[Any, dict[str, Any]]] = {
    "system": (System, {}),
    "team": (Team, {}),
    "environment": (Environment, {"position": 5}),
    "custom-field": (CustomField, FIELD),
}


def list_duplicates(model):
    counts = Counter(" ".join(name.lower().split()) for name in model.objects.values_list("name", flat=True))
    return [name for name, count in counts.items() if count > 1]


def save_in_console(kind, slug, name, person):
    model, fields = KINDS[kind]
    fields = fields | {"slug": slug, "name": name}
    row = model.objects.filter(slug=slug).first()
    if row is None:
        return text(sign_in(person).post(reverse(f"{kind}-new"), fields))
    url = reverse(kind, args=[row.pk]) if model is CustomField else reverse(f"{kind}-edit", args=[slug])
    return text(edit(sign_in(person), url, fields))


def save_by_api(kind, slug, name, person):
    client = make_token_client(tokens.issue_personal(name="laptop", person=person, by=person)[1])
    model, fields = KINDS[kind]
    if model.objects.filter(slug=slug).exists():
        return client.patch(f"/api/v1/{kind}s/{slug}", {"name": name}, "application/json").text
    return client.post(f"/api/v1/{kind}s", fields | {"slug": slug, "name": name}, "application/json").text


def save_by_file(kind, slug, name, person):
    entry = KINDS[kind][1] | {"slug": slug, "name": name}
    content = f"{kind}s: [{entry}]"
    return str(plans.carry_out({"catalog.yaml": content}, prune=False, find_draft=lambda _: None, by=person).problems)


def write_backstage(kind, titles):
    entity = "Component" if kind == "system" else "Group"
    return "\n---\n".join(
        f"apiVersion: backstage.io/v1alpha1\nkind: {entity}\nmetadata: {{name: {slug}, title: {title}}}\nspec: {{}}"
        for slug, title in titles.items()
    )


def add_entries(kind, **names):
    model, fields = KINDS[kind]
    for slug, name in names.items():
        baker.make(model, slug=slug, name=name, **fields)
    return model


ROUTES = [save_in_console, save_by_api, save_by_file]


@pytest.mark.parametrize("slug", ["second", "third"], ids=["renamed", "added"])
@pytest.mark.parametrize("save", ROUTES)
@pytest.mark.parametrize("kind", KINDS)
def test_a_taken_name_is_refused(catalog, ada, kind, save, slug):
    model = add_entries(kind, first="Gift cards", second="Vouchers")
    answer = save(kind, slug, "gift  CARDS", ada)
    assert list_duplicates(model) == []
    assert "has this name" in answer


@pytest.mark.parametrize("save", ROUTES)
def test_an_architect_cannot_take_the_name_of_a_system(catalog, ann, save):
    answer = save("system", "orders", "Order service", ann)
    assert list_duplicates(System) == []
    assert "has this name" in answer


@pytest.mark.parametrize("save", ROUTES)
@pytest.mark.parametrize("kind", KINDS)
def test_an_existing_duplicate_still_saves(catalog, ada, kind, save):
    model = add_entries(kind, first="Gift cards", second="Gift cards")
    save(kind, "second", "Gift Cards", ada)
    assert model.objects.get(slug="second").name == "Gift Cards"


@pytest.mark.slow
def test_an_existing_duplicate_can_move_to_another_team(catalog, ada):
    add_entries("system", first="Gift cards", second="Gift cards")
    edit(sign_in(ada), reverse("system-edit", args=["second"]), {"name": "Gift cards", "team": "payments"})
    assert System.objects.get(slug="second").team == catalog.teams["payments"]


def test_fields_of_systems_and_of_integrations_may_share_a_name(catalog, ada):
    baker.make(CustomField, slug="centre", name="Cost centre", subject="integration", kind="text")
    sign_in(ada).post(reverse("custom-field-new"), FIELD | {"name": "Cost centre"})
    assert CustomField.objects.get(subject="system").slug == "cost-centre"


@pytest.mark.parametrize("titles", [{"second": "gift CARDS"}, {"second": "Vouchers", "third": "Vouchers"}])
@pytest.mark.parametrize("kind", ["system", "team"])
def test_an_import_cannot_take_a_name(catalog, ada, kind, titles):
    model = add_entries(kind, first="Gift cards")
    content, last = write_backstage(kind, titles), list(titles)[-1]
    [note] = plan_sheet(content, ada, name="catalog-info.yaml").notes
    save_sheet(content, ada)
    assert list_duplicates(model) == []
    assert model.objects.get(slug=last).name == f"{titles[last]} ({last})"
    assert f"gets the name “{titles[last]} ({last})”" in note


@pytest.mark.parametrize("kind", ["system", "team"])
def test_an_import_cannot_take_the_address_of_the_form(catalog, ada, kind):
    with pytest.raises(Invalid, match="address of the form"):
        plan_sheet(write_backstage(kind, {"new": "New"}), ada, name="catalog-info.yaml")


def test_a_sheet_finds_renamed_entries_by_their_names(catalog, ada):
    add_entries("system", first="Gift cards")
    add_entries("team", first="Wallet")
    save_sheet("System,Team\nGift cards,Wallet\nVouchers,Wallet\n", ada)
    assert System.objects.get(slug="vouchers").team == Team.objects.get(slug="first")
    assert list_duplicates(System) + list_duplicates(Team) == []


def test_a_team_for_an_invited_signer_gets_a_free_name(catalog, ada):
    add_entries("team", first="Privacy")
    assert invitations._create_team(Role.PRIVACY, ada).name == "Privacy 2"


@pytest.mark.parametrize("save", ROUTES)
def test_no_system_gets_the_address_of_the_form(catalog, ann, save):
    assert "address of the form" in save("system", "new", "New", ann)
    assert not System.objects.filter(slug="new").exists()
