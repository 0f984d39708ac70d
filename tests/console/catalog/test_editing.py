"""Administrators edit systems, teams and environments, and every user can read them."""

import re
from collections.abc import Callable
from html import unescape

import pytest
from django.test import Client
from django.urls import reverse

from registry.accounts import tokens
from registry.authoring import integrations, revisions
from registry.catalog import entries as catalogs
from registry.models import Environment, Integration, Person, Review, System, Team
from registry.releases import releases
from registry.review import submitting
from tests import sample_data
from tests.console import browsing, marks
from tests.console.browsing import text
from tests.drafts import save_section
from tests.queries import QueryLimit


@pytest.fixture
def by_ada(client: Client, ada: Person) -> Client:
    client.force_login(ada)
    return client


def test_an_administrator_adds_a_system(by_ada: Client, catalog: sample_data.Catalog) -> None:
    form_data = {"name": "Ledger", "slug": "ledger", "description": "Books.", "team": "payments"}
    response = by_ada.post(reverse("system-new"), form_data)
    assert response["Location"] == reverse("system", args=["ledger"])
    system = System.objects.get(slug="ledger")
    assert (system.name, system.description, system.team) == ("Ledger", "Books.", catalog.teams["payments"])


def test_team_field_switches_from_menu_to_text_with_many_teams(by_ada: Client, catalog: sample_data.Catalog) -> None:
    edit = reverse("system-edit", args=["order-service"])
    assert '<option value="checkout" selected>' in by_ada.get(edit).content.decode()
    Team.objects.bulk_create(Team(slug=f"team-{number}", name=f"Team {number}") for number in range(200))
    page = by_ada.get(edit).content.decode()
    assert '<option value="checkout"' not in page
    assert re.search(r'<input type="text" name="team" value="checkout"[^>]* id="id_team"', page)
    assert "Enter the short name. It gets the system's rights." in unescape(page)
    assert browsing.edit(by_ada, edit, {"name": "Orders", "team": "team-7"}).status_code == 302
    assert System.objects.get(slug="order-service").team == Team.objects.get(slug="team-7")
    for wrong in ("nothing", "\x00", "team-7 "):
        response = browsing.edit(by_ada, edit, {"name": "Orders", "team": wrong})
        assert response.status_code == (302 if wrong.strip() == "team-7" else 400)


def test_an_administrator_changes_a_team_but_not_its_short_name(
    by_ada: Client, catalog: sample_data.Catalog, cora: Person, paul: Person
) -> None:
    form_data = {"name": "Checkout and basket", "slug": "other", "leads": [str(paul.pk)], "members": [str(cora.pk)]}
    response = browsing.edit(by_ada, reverse("team-edit", args=["checkout"]), form_data)
    assert response["Location"] == reverse("team", args=["checkout"])
    team = Team.objects.get(slug="checkout")
    assert team.name == "Checkout and basket"
    assert {membership.person: membership.is_lead for membership in team.memberships.all()} == {paul: True, cora: False}


def test_an_administrator_adds_an_environment(by_ada: Client) -> None:
    response = by_ada.post(reverse("environment-new"), {"name": "Test", "slug": "test", "position": "3"})
    assert response.status_code == 302
    assert Environment.objects.get(slug="test").position == 3


@pytest.mark.parametrize("model", [System, Team, Environment])
def test_a_new_entry_gets_a_short_name_and_never_replaces_another(by_ada, model):
    address = reverse(f"{model.__name__.lower()}-new")
    assert by_ada.post(address, {"name": "Gift Cards", "position": "3"}).status_code == 302
    for name, slug, refusal in (
        ("gift cards", "", "has this name."),
        ("Gift Cards", "cards", "has this name."),
        ("Vouchers", "gift-cards", "Gift Cards has this slug."),
    ):
        response = by_ada.post(address, {"name": name, "slug": slug, "position": "4"})
        assert response.status_code == 400 and refusal in response.text
    assert model.objects.get(slug="gift-cards").name == "Gift Cards"


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("model", "used"), [(System, "order-service"), (Team, "checkout"), (Environment, "staging")])
def test_only_an_unused_entry_can_be_deleted(approved, by_ada, model, used):
    noun = model.__name__.lower()
    by_ada.post(reverse(f"{noun}-new"), {"name": "Tpyo", "position": "3"})
    address = reverse(f"{noun}-delete", args=["tpyo"])
    assert f'href="{address}"' in by_ada.get(reverse(f"{noun}-edit", args=["tpyo"])).text
    with QueryLimit(35):
        by_ada.get(address)
    assert "Tpyo is deleted." in by_ada.post(address, follow=True).text
    assert by_ada.post(reverse(f"{noun}-delete", args=[used])).status_code == 400
    assert list(model.objects.filter(slug__in=("tpyo", used)).values_list("slug", flat=True)) == [used]


@pytest.mark.parametrize("slug", ["No Spaces", "a\x00", "-", "a" * 101])
def test_an_odd_short_name_is_refused_beside_the_field(by_ada: Client, slug: str) -> None:
    response = by_ada.post(reverse("system-new"), {"name": "Ledger", "slug": slug})
    assert response.status_code == 400
    assert "errorlist" in response.content.decode()
    assert not System.objects.filter(name="Ledger").exists()


def test_architect_can_add_but_not_edit_systems(
    client: Client, ann: Person, mallory: Person, catalog: sample_data.Catalog
) -> None:
    client.force_login(ann)
    assert client.post(reverse("system-new"), {"name": "Ledger", "slug": "ledger"}).status_code == 302
    response = client.post(reverse("system-new"), {"name": "Mine", "slug": "order-service"})
    assert response.status_code == 400
    assert (
        "The catalog has order-service already, and only an administrator can change it." in response.content.decode()
    )
    assert client.get(reverse("system-edit", args=["ledger"])).status_code == 403
    assert System.objects.filter(name="Mine").count() == 0
    client.force_login(mallory)
    assert client.post(reverse("system-new"), {"name": "Till", "slug": "till"}).status_code == 403


@pytest.mark.parametrize("name", ["team-new", "environment-new"])
def test_non_administrators_cannot_add_teams_or_environments(client: Client, ann: Person, name: str) -> None:
    client.force_login(ann)
    assert client.get(reverse(name)).status_code == 403
    assert client.post(reverse(name), {"name": "Ledger", "slug": "ledger"}).status_code == 403


def test_system_page_lists_its_integrations(client: Client, ann: Person, approved: Integration) -> None:
    client.force_login(ann)
    page = text(client.get(reverse("system", args=["payment-service"])))
    assert "Orders to payments" in page
    assert "payments-api" in page
    assert "Order Service calls Payment Service REST" in page


def test_uncataloged_system_page_shows_a_notice(client: Client, ann: Person, approved: Integration) -> None:
    System.objects.filter(slug="order-service").delete()
    client.force_login(ann)
    response = client.get(reverse("system", args=["order-service"]))
    assert response.status_code == 200
    assert "it is not in the catalog" in response.content.decode()


# --- who uses what -----------------------------------------------------------------------------------------------


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.long("authoring")
def test_system_page_shows_both_roles_topics_events_and_tokens(
    by_ann: Client, approved: Integration, ann: Person, ada: Person, catalog: sample_data.Catalog
) -> None:
    topic = {"name": "orders.events", "producer": "payment-service", "consumer_groups": ["order-service.x"]}
    event = {"name": "a.B", "type": "com.a.b", "published_by": "payment-service", "consumed_by": ["order-service"]}
    parties = [{"role": "consumer", "system": "order-service"}, {"role": "provider", "system": "payment-service"}]
    document = {"parties": parties, "topics": [topic], "events": [event]}
    integrations.create(name="Payments to orders", slug="back", document=document, by=ann)
    token, _ = tokens.issue_service(
        name="ci", system=catalog.systems["order-service"], environment=catalog.environments["staging"], by=ada
    )
    page_text = text(by_ann.get(reverse("system", args=["order-service"])))
    assert "Valid service tokens 1" in page_text
    assert "Used by No other system" in page_text
    assert "Depends on Payment Service Payments" in page_text
    assert "REST 120 a minute expected" in page_text
    assert "Topics and events orders.events a.B" in page_text
    planned_row = "Payments to orders Payment Service sends to Order Service Events Not running"
    assert planned_row in page_text
    assert "checkout@example.com" in page_text
    other = text(by_ann.get(reverse("system", args=["payment-service"])))
    assert "Used by Order Service Checkout" in other
    assert planned_row in other
    tokens.revoke(token, by=ada)
    assert "Valid service tokens 0" in text(by_ann.get(reverse("system", args=["order-service"])))


def test_the_list_of_systems_counts_both_sides_and_names_the_unknown(
    by_ann: Client, approved: Integration, ann: Person
) -> None:
    integrations.create(name="New", slug="new-one", document={"parties": [{"system": "newsletter"}]}, by=ann)
    page_text = text(by_ann.get(reverse("systems")))
    assert "Order Service Checkout 0 1" in page_text
    assert "Payment Service Payments 1 0" in page_text
    assert "Named in records, but not in this catalog newsletter" in page_text
    assert "Payment Service" not in text(by_ann.get(reverse("systems"), {"team": "checkout"}))


def test_team_page_shows_integrations_and_waiting_reviews(
    by_ann: Client, review: Review, sign: Callable[..., None]
) -> None:
    page_text = text(by_ann.get(reverse("team", args=["checkout"])))
    assert "Reviews waiting for its leads 1 Orders to payments 0.1 Ann Archer · due in 7 days" in page_text
    assert "Depends on Payment Service Payments Not running" in page_text
    assert "Cora Cole Lead" in page_text
    assert "Order Service" in page_text
    sign(review, "author", "consumer_lead")
    assert "Reviews waiting" not in text(by_ann.get(reverse("team", args=["checkout"])))
    assert "Reviews waiting" in text(by_ann.get(reverse("team", args=["payments"])))
    assert "Reviews waiting" not in text(by_ann.get(reverse("team", args=["platform"])))


@pytest.mark.long("authoring")
def test_environment_page_shows_current_releases(
    by_ann: Client, approved: Integration, ann: Person, sign: Callable[..., None], zoe: Person, ada: Person
) -> None:
    first = approved.in_force
    assert first is not None
    draft = revisions.start_draft(approved, by=ann)
    draft = save_section(draft, "sla", {"rto": "PT4H"}, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Sooner"))
    served = text(by_ann.get(reverse("environment", args=["production"])))
    assert "Orders to payments Live 1.1 2" in served
    history = text(by_ann.get(reverse("environment", args=["production"]), {"show": "releases"}))
    assert "2 Orders to payments 1.1" in history
    assert "1 Orders to payments 1.0" in history
    releases.publish(first, Environment.objects.get(slug="production"), by=zoe)
    served = text(by_ann.get(reverse("environment", args=["production"])))
    assert "Orders to payments Live 1.0 1.1 is approved 3" in served
    everywhere = text(by_ann.get(reverse("environments")))
    assert "Orders to payments 1.1 1.1 1.1 1.0, not 1.1" in everywhere
    catalogs.save_environment(slug="qa", name="QA", position=9, by=ada)
    assert "Orders to payments 1.1 1.1 1.1 1.0, not 1.1 Nothing" in text(by_ann.get(reverse("environments")))


@pytest.mark.long("authoring")
def test_catalog_page_query_counts_are_constant(by_ann: Client, approved: Integration, ann: Person) -> None:
    for number in range(30):
        document = sample_data.build_document() | {"topics": [{"name": f"t{number}", "producer": "order-service"}]}
        integrations.create(name=f"Number {number}", slug=f"n-{number}", document=document, by=ann)
    for name, slug, max_queries in (("system", "order-service", 21), ("team", "checkout", 15)):
        with QueryLimit(max_queries):
            by_ann.get(reverse(name, args=[slug]))


def test_a_teams_form_lists_its_own_people_first(by_ada, catalog, paul):
    page = by_ada.get(reverse("team-edit", args=[paul.memberships.get().team.slug]))
    first_lead, *other_names = marks.read(page, "label:has([name=leads])")
    first_member, *member_names = marks.read(page, "label:has([name=members])")
    assert first_lead == first_member and first_lead.endswith("(paul)")
    assert other_names == sorted(other_names) and member_names == sorted(member_names)


def test_an_entry_that_cannot_be_deleted_lists_no_losses(by_ada, catalog, paul):
    page = by_ada.get(reverse("team-delete", args=[paul.memberships.get().team.slug]))
    assert marks.read_rows(page, "attention") and not marks.select(page, "#losses")
