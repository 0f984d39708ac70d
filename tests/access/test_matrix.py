"""Every route, for every kind of user, with an own and a foreign integration.

`matrix.txt` has the status of GET, as own/foreign where the route names something. A new route needs a row there.
"""

from pathlib import Path

import pytest
from django.test import Client
from django.urls import resolve

from registry.accounts import tokens
from registry.models import Event, Person
from server.access import PERSONAL_ROUTES
from tests import sample_data
from tests.access import company
from tests.console.browsing import list_buttons, sign_in

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
HEAD, *ROWS = (line.split() for line in Path(__file__).with_name("matrix.txt").read_text().splitlines())
MATRIX = {row[-1]: dict(zip(HEAD[:-1], row[:-1], strict=True)) for row in ROWS}
QUERIES = (
    *(
        f"/search/?q={word}"
        for word in ("orders", "ledger", "suplier", "pa", "greta", "finance", "service", "orders 1.0")
    ),
    "/api/v1/search?q=payments",
    "/integrations/?q=orders",
    "/integrations/?team=payments",
    "/integrations/?live_on=2999-01-01",
    "/lists/integrations/export.csv?live_on=2999-01-01",
    "/integrations/new/?copy=orders-to-stock",
    "/landscape/?system=order-service",
    "/landscape/?criticality=critical",
    "/lists/integrations/export.json",
    "/lists/integrations/labels/?act=owner&all=1",
    "/systems/order-service/",
    "/teams/checkout/",
    "/integrations/orders-to-loyalty/design/names/?kind=systems",
    "/integrations/orders-to-loyalty/design/names/?kind=teams",
    "/integrations/orders-to-loyalty/design/people/?q=p",
    "/integrations/orders-to-loyalty/design/?edit=topics",
)


def read_text(response):
    return response.getvalue().decode(errors="replace").replace("<mark>", "").replace("</mark>", "")


def find_foreign_names(url, text):
    """Return the foreign names in a response, apart from those that it repeats from the request."""
    return {name for name in company.FOREIGN.findall(text) if name not in url}


def test_every_route_has_a_row():
    assert sorted(MATRIX) == sorted(set(company.iter_routes()))


def test_the_matrix_never_gives_external_users_anything_foreign():
    foreign = {row["external"].partition("/")[2] for row in MATRIX.values()}
    assert foreign <= {"", "401", "403", "404", "405"}
    assert {row["external"] for row in MATRIX.values() if row["external"].startswith("200/")} == {"200/404"}


@pytest.mark.parametrize("kind", ["anonymous", *company.KINDS])
def test_get_statuses_match_the_matrix_for_each_user_kind(kind):
    person, own_side, foreign = company.set_up(kind)
    client = Client() if kind == "anonymous" else sign_in(person)
    statuses, texts = {}, dict[str, str]()
    for route in company.iter_routes():
        responses = {url: client.get(url) for url in dict.fromkeys((own_side.url(route), foreign.url(route)))}
        statuses[route] = "/".join(str(response.status_code) for response in responses.values())
        texts |= {url: read_text(response) for url, response in responses.items()}

    with_body = [url for url, text in texts.items() if company.FOREIGN_BODY in text]
    assert bool(with_body) == (kind in ("operator", "auditor")), with_body
    if kind == "external":
        public = {own_side.url(route) for route, row in MATRIX.items() if row["anonymous"] == "200"}
        names_by_url = {url: find_foreign_names(url, text) for url, text in texts.items() if url not in public}
        assert {url: names for url, names in names_by_url.items() if names} == {}
    assert statuses == {route: row[kind] for route, row in MATRIX.items()}


def test_searches_and_menus_leak_no_foreign_names_from_the_cache():
    person, _, _ = company.set_up("external")
    employee, external = sign_in(Person.objects.get(username="ann")), sign_in(person)
    assert [url for url in QUERIES if not find_foreign_names(url, read_text(employee.get(url)))] == []
    assert {url: names for url in QUERIES if (names := find_foreign_names(url, read_text(external.get(url))))} == {}


def test_search_links_an_external_user_to_no_audit_log():
    person, _, _ = company.set_up("external")
    page = read_text(sign_in(person).get("/search/?q=kerr"))
    assert "/integrations/?owner=kim" in page and "?actor=" not in page


def test_a_token_has_the_limits_of_its_user():
    person, _, foreign = company.set_up("external")
    client = Client(
        headers={"Authorization": f"Bearer {tokens.issue_personal(name='ci', person=person, by=person)[1]}"}
    )
    for route, row in MATRIX.items():
        if route.startswith("/api/v1/") and row["external"].startswith("200"):
            response = client.get(url := foreign.url(route))
            assert str(response.status_code) == row["external"][-3:], url
            assert find_foreign_names(url, read_text(response)) == set(), url


def collect_write_statuses(client, url):
    """Return the statuses of all methods that write."""
    if url.startswith("/api/"):
        return {
            client.generic(method, url, "{}", "application/json").status_code for method in ("POST", "PUT", "DELETE")
        }
    forms = list_buttons(resolve(url.partition("?")[0]).func)
    without_button = {client.post(url).status_code}
    if not forms:
        return without_button
    return {client.post(url, form).status_code for form in forms} | (without_button - {400})


def test_an_external_user_with_every_role_writes_nothing_foreign():
    person, own_side, foreign = company.set_up("external")
    client, before = sign_in(person), Event.objects.count()
    urls = [foreign.url(route) for route in MATRIX if foreign.url(route) != own_side.url(route)]
    assert {url: other for url in urls if (other := collect_write_statuses(client, url) - {403, 404, 405})} == {}
    assert Event.objects.count() == before


def test_an_auditor_changes_nothing_even_with_other_roles():
    person, own_side, _ = company.set_up("operator")
    person.groups.add(*map(sample_data.get_group, ("auditors", "lead-architects")))
    client = sign_in(person)
    urls = [own_side.url(route) for route in MATRIX if not route[1:].startswith(PERSONAL_ROUTES)]
    assert [url for url in urls if client.post(url).status_code != 403] == []
