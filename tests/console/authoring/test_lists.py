"""Lists: filters, order, columns and views are part of the URL. Also tests bulk labels and exports."""

import csv
import io
import json
import re
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from console.lists.listings import LISTINGS, Listing
from registry.authoring import integrations, labels, lifecycle, lists
from registry.models import Event, Integration, ListPreference, Person, SavedView
from tests.console.browsing import edit, form, markup, text
from tests.console.catalog.sample_records import build_event, build_record, build_topic
from tests.queries import QueryLimit

LIST = "/integrations/"
VIEWS = "/lists/integrations/views/"
LABELS = "/lists/integrations/labels/"
ODD = ["\x00", "a" * 5_000, "'\"--%_\\", "<script>alert(1)</script>", "ﷺ" * 200, "-1", "%ff", "a&b=c;d"]


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.fixture
def feeds(ann: Person, integration: Integration) -> list[Integration]:
    """Three integrations in addition to "Orders to payments". The last one is retired."""
    created = [integrations.create(name=f"Feed {n}", slug=f"feed-{n}", by=ann) for n in range(3)]
    lifecycle.retire(created[2], by=ann, reason="Replaced")
    return created


def list_names(response: Any) -> list[str]:
    return [row.name for row in response.context["page"].rows]


# --- filters and order -------------------------------------------------------------------------------------------


@pytest.mark.long("authoring")
def test_list_is_filtered_by_tag_and_owner(by_ann: Client, feeds: list[Integration], cora: Person) -> None:
    by = Person.objects.get(username="ann")
    labels.tag([feeds[0].pk], ["pci"], by=by)
    labels.set_owner([feeds[0].pk], cora, by=by)
    labels.set_owner([feeds[1].pk], by, by=by)
    names_by_query = {
        "tag=pci": ["Feed 0"],
        "tag=none": [],
        "owner=cora": ["Feed 0"],
        "owner=~me": ["Feed 1"],
        "owner=~nobody": ["Feed 2", "Orders to payments"],
        "findings=error": ["Feed 0", "Feed 1", "Feed 2"],
        "findings=warning": [],
        "findings=none": ["Orders to payments"],
        "finding=overview-missing-type&state=retired": [],
        "system=order-service&role=consumer": ["Orders to payments"],
        "system=order-service&role=provider": [],
        "team=payments&role=provider": ["Orders to payments"],
        "order=-criticality&findings=none": ["Orders to payments"],
        "order=-findings&state=proposed": ["Feed 1", "Feed 0", "Orders to payments"],
        "order=nothing": ["Feed 0", "Feed 1", "Feed 2", "Orders to payments"],
    }
    assert {query: list_names(by_ann.get(f"{LIST}?{query}")) for query in names_by_query} == names_by_query


@pytest.mark.long("authoring")
def test_every_sort_order_pages_forward_and_back(by_ann: Client, ann: Person) -> None:
    for number in range(53):
        integrations.create(name=f"Feed {number:02}", slug=f"feed-{number}", by=ann)
    orders = ("criticality", "findings", "created", "updated", "name")
    for way in (sign + order for order in orders for sign in ("", "-")):
        first = by_ann.get(LIST, {"order": way})
        second = by_ann.get(LIST, {"order": way, "cursor": first.context["page"].next})
        back = by_ann.get(LIST, {"order": way, "cursor": second.context["page"].previous})
        assert len({*list_names(first), *list_names(second)}) == 53, way
        assert list_names(back) == list_names(first), way


def test_columns_parameter_selects_the_columns(by_ann: Client, feeds: list[Integration]) -> None:
    page = text(by_ann.get(f"{LIST}?columns=owner,type,nothing"))
    assert "Integration Type Owner" in page
    assert "Integration Systems Status Criticality Changed" in text(by_ann.get(f"{LIST}?columns=nothing"))


# --- views -------------------------------------------------------------------------------------------------------


def test_saved_view_is_linked_from_the_list(by_ann: Client, feeds: list[Integration], cora: Person) -> None:
    form_data = {
        "name": "Errors first",
        "query": "order=-findings&state=proposed&junk=1&columns=type",
        "is_shared": "on",
    }
    response = by_ann.post(VIEWS, form_data)
    assert response["Location"] == f"{LIST}?state=proposed&order=-findings&columns=type"
    page = markup(by_ann.get(response["Location"]))
    assert 'order=-findings&amp;columns=type" aria-current="true">Errors first</a>' in page
    assert "shared with everyone" in page
    by_ann.force_login(cora)
    assert 'title="Shared by Ann Archer">Errors first</a>' in markup(by_ann.get(LIST))


def test_list_redirects_to_the_users_default_view(by_ann: Client, feeds: list[Integration], ann: Person) -> None:
    view = lists.save(page="integrations", name="Retired", query="state=retired", by=ann)
    by_ann.post("/lists/integrations/default/", {"view": str(view.pk)})
    assert by_ann.get(LIST)["Location"] == f"{LIST}?state=retired"
    assert by_ann.get(f"{LIST}?order=name").status_code == 200
    assert "Your default" in text(by_ann.get(VIEWS))
    by_ann.post("/lists/integrations/default/")
    assert by_ann.get(LIST).status_code == 200


def test_chosen_columns_are_remembered_and_put_into_the_address(by_ann: Client, feeds: list[Integration]) -> None:
    response = by_ann.post("/lists/integrations/columns/", {"query": "state=retired", "column": ["owner", "tags", "x"]})
    assert response["Location"] == f"{LIST}?state=retired&columns=tags%2Cowner"
    assert by_ann.get(f"{LIST}?state=active")["Location"] == f"{LIST}?state=active&columns=tags%2Cowner"
    assert by_ann.get(f"{LIST}?state=active&columns=type").status_code == 200
    by_ann.post("/lists/integrations/columns/reset/", {"query": ""})
    assert by_ann.get(f"{LIST}?state=active").status_code == 200


def test_a_default_view_brings_the_readers_columns(by_ann: Client, ann: Person) -> None:
    view = lists.save(page="integrations", name="Retired", query="state=retired", by=ann)
    lists.make_default("integrations", view, by=ann)
    lists.choose_columns("integrations", ["owner"], by=ann)
    assert by_ann.get(LIST)["Location"] == f"{LIST}?state=retired&columns=owner"


def test_owner_renames_shares_and_deletes_a_view(by_ann: Client, ann: Person) -> None:
    view = lists.save(page="integrations", name="One", query="", by=ann)
    lists.save(page="integrations", name="Two", query="", by=ann)
    address = f"{VIEWS}{view.pk}/"
    response = edit(by_ann, address, {"name": "Two"}, page=VIEWS)
    assert response.status_code == 400
    assert "Is the name of another view of yours" in text(response)
    edit(by_ann, address, {"name": "Three", "is_shared": "on"}, page=VIEWS)
    view.refresh_from_db()
    assert (view.name, view.is_shared) == ("Three", True)
    by_ann.post(f"{address}delete/")
    assert list(SavedView.objects.values_list("name", flat=True)) == ["Two"]


def test_others_cannot_see_private_views_or_change_shared_views(by_ann: Client, cora: Person) -> None:
    private = lists.save(page="integrations", name="Own", query="", by=cora)
    shared = lists.save(page="integrations", name="Shared", query="", is_shared=True, by=cora)
    assert "Own" not in text(by_ann.get(VIEWS))
    assert "Shared by Cora Cole" in text(by_ann.get(VIEWS))
    assert by_ann.post(f"{VIEWS}{private.pk}/", {"name": "x"}).status_code == 404
    assert by_ann.post(f"{VIEWS}{shared.pk}/", {"name": "x"}).status_code == 403
    assert by_ann.post(f"{VIEWS}{shared.pk}/delete/").status_code == 403
    assert by_ann.post("/lists/integrations/default/", {"view": str(private.pk)}).status_code == 404
    assert by_ann.get("/lists/nothing/views/").status_code == 404


def test_invalid_view_form_is_redisplayed(by_ann: Client) -> None:
    response = by_ann.post(VIEWS, {"name": "x" * 61, "query": "state=active", "is_shared": "on"})
    assert response.status_code == 400
    again = form(response)
    assert (again["query"], again["name"]) == ("state=active", "x" * 61)


# --- labels ------------------------------------------------------------------------------------------------------


def test_bulk_label_preview_shows_the_affected_count(by_ann: Client, feeds: list[Integration]) -> None:
    page = by_ann.get(LABELS, {"act": "tag", "chosen": ["feed-0", "feed-2", "nothing"]})
    page_text = text(page)
    assert "Tag 1 integration" in page_text
    assert "1 is retired and stays as it is: Feed 2" in page_text
    assert "Tag 3 integrations" in text(by_ann.get(LABELS, {"act": "tag", "all": "on", "query": ""}))
    assert "Tag 2 integrations" in text(by_ann.get(LABELS, {"act": "tag", "all": "on", "query": "q=feed"}))
    assert "Nothing selected" in text(by_ann.get(LABELS, {"act": "tag"}))
    assert "Nothing to change" in text(by_ann.get(LABELS, {"act": "tag", "chosen": "feed-2"}))


def test_bulk_label_applies_only_to_previewed_integrations(
    by_ann: Client, feeds: list[Integration], ann: Person
) -> None:
    form_data = form(by_ann.get(LABELS, {"act": "tag", "all": "on", "query": "q=feed"}))
    integrations.create(name="Feed 9", slug="feed-9", by=ann)
    response = by_ann.post(LABELS, form_data | {"tags": "PCI, peak-season"}, follow=True)
    assert response.redirect_chain[0][0] == f"{LIST}?q=feed"
    page_text = text(response)
    assert "2 integrations tagged." in page_text
    assert "1 not changed: Feed 2 is retired and can't be changed." in page_text
    tagged = Integration.objects.listing(tag="peak-season").order_by("slug")
    assert [feed.slug for feed in tagged] == ["feed-0", "feed-1"]
    assert Event.objects.filter(kind="integration.tagged").count() == 2


def test_selected_tags_are_removed(by_ann: Client, feeds: list[Integration], ann: Person) -> None:
    labels.tag([feeds[0].pk, feeds[1].pk], ["pci", "peak"], by=ann)
    page = by_ann.get(LABELS, {"act": "untag", "chosen": ["feed-0", "feed-1"]})
    assert "pci on 2" in text(page)
    page_text = text(by_ann.post(LABELS, {**form(page), "tags": ["pci"]}, follow=True))
    assert "2 integrations untagged." in page_text
    assert not Integration.objects.listing(tag="pci").exists()
    assert Integration.objects.listing(tag="peak").count() == 2


def test_tags_in_use_are_counted(by_ann: Client, feeds: list[Integration], ann: Person) -> None:
    labels.tag([feeds[0].pk, feeds[1].pk], ["pci"], by=ann)
    labels.tag([feeds[0].pk], ["gone"], by=ann)
    labels.untag([feeds[0].pk], ["gone"], by=ann)
    assert [(tag.slug, tag.count) for tag in by_ann.get("/organisation/").context["page"].rows] == [("pci", 2)]


def test_owner_is_assigned_and_removed(by_ann: Client, feeds: list[Integration], cora: Person) -> None:
    form_data = form(by_ann.get(LABELS, {"act": "owner", "chosen": "feed-0"}))
    response = by_ann.post(LABELS, form_data | {"owner": "nobody-like-that"})
    assert response.status_code == 400
    assert "Is not a known username." in text(response)
    assert form(response) == form_data | {"owner": "nobody-like-that"}
    by_ann.post(LABELS, form_data | {"owner": "cora"})
    assert Integration.objects.get(slug="feed-0").owner == cora
    page_text = text(by_ann.post(LABELS, form_data | {"owner": "cora"}, follow=True))
    assert "0 integrations assigned to that owner. 1 already had it." in page_text
    by_ann.post(LABELS, form_data | {"owner": ""})
    assert Integration.objects.get(slug="feed-0").owner is None


def test_invalid_tag_shows_a_field_error_and_keeps_input(by_ann: Client, feeds: list[Integration]) -> None:
    form_data = form(by_ann.get(LABELS, {"act": "tag", "chosen": "feed-0"}))
    response = by_ann.post(LABELS, form_data | {"tags": "good no_good"})
    assert response.status_code == 400
    assert "Is not a valid name." in text(response)
    assert form(response) == form_data | {"tags": "good no_good"}


def test_only_architects_label(client: Client, feeds: list[Integration], cora: Person) -> None:
    client.force_login(cora)
    assert "Untag" not in text(client.get(LIST))
    assert client.get(LABELS, {"act": "tag", "chosen": "feed-0"}).status_code == 403
    assert client.post(LABELS, {"act": "tag", "keys": str(feeds[0].pk), "tags": "x"}).status_code == 403


@pytest.mark.long("authoring")
def test_label_preview_query_count_is_constant(by_ann: Client, ann: Person) -> None:
    for number in range(40):
        integrations.create(name=f"Feed {number}", slug=f"feed-{number}", by=ann)
    limit = QueryLimit(15)
    for slugs in (["feed-1"], [f"feed-{number}" for number in range(40)]):
        with limit:
            by_ann.get(LABELS, {"act": "tag", "chosen": slugs})


@pytest.mark.long("authoring")
@pytest.mark.parametrize("odd", ODD, ids=range(len(ODD)))
def test_unusual_input_causes_no_server_error(by_ann: Client, feeds: list[Integration], odd: str) -> None:
    for name in ("act", "chosen", "query", "keys", "all"):
        assert by_ann.get(LABELS, {"act": "tag", name: odd}).status_code in (200, 404), name
        assert by_ann.post(LABELS, {"act": "tag", "tags": "x", name: odd}).status_code in (302, 400, 404), name
    for name in ("tags", "owner"):
        form_data = {"act": "owner" if name == "owner" else "tag", "keys": str(feeds[0].pk), name: odd}
        assert by_ann.post(LABELS, form_data).status_code in (302, 400), name
    for name in ("name", "query"):
        assert by_ann.post(VIEWS, {"name": "x", name: odd}).status_code in (302, 400), name
    assert by_ann.post("/lists/integrations/default/", {"view": odd}).status_code == 404
    for name in ("query", "column"):
        assert by_ann.post("/lists/integrations/columns/", {name: odd}).status_code == 302, name
    for name in ("query", "chosen", "q", "order"):
        assert by_ann.get("/lists/integrations/export.csv", {name: odd}).status_code == 200, name
    assert by_ann.get(f"/lists/integrations/export.{'x' * 300}").status_code == 404


# --- files -------------------------------------------------------------------------------------------------------


def read_csv(response: Any) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(response.getvalue().decode(), newline=""), strict=True))


@pytest.mark.long("authoring")
def test_csv_export_includes_all_pages(by_ann: Client, ann: Person) -> None:
    for number in range(60):
        integrations.create(name=f"=cmd|'/C calc'!A{number}", slug=f"feed-{number}", by=ann)
    response = by_ann.get("/lists/integrations/export.csv", {"state": "proposed", "order": "-created"})
    assert response["Content-Type"].startswith("text/csv")
    assert response["Content-Disposition"].startswith('attachment; filename="integrations-2')
    rows = read_csv(response)
    assert len(rows) == 60
    assert {row["name"][:2] for row in rows} == {"'="}
    assert rows[0]["slug"] == "feed-59"


def test_csv_and_json_export_rows_have_all_fields(
    by_ann: Client, approved: Integration, cora: Person, ann: Person
) -> None:
    labels.tag([approved.pk], ["pci", "peak"], by=ann)
    labels.set_owner([approved.pk], cora, by=ann)
    [as_csv] = read_csv(by_ann.get("/lists/integrations/export.csv"))
    [as_json] = json.loads(by_ann.get("/lists/integrations/export.json").getvalue())
    assert as_csv == {name: str(value) for name, value in as_json.items()}
    del as_json["created_at"], as_json["updated_at"]
    assert as_json == {
        "slug": "orders-to-payments",
        "name": "Orders to payments",
        "project": "Checkout renewal",
        "state": "active",
        "type": "synchronous",
        "criticality": "low",
        "version": "1.0",
        "revision_state": "approved",
        "in_force": "1.0",
        "live": "1.0 in production, 1.0 in local, 1.0 in staging",
        "live_consumers": "order-service",
        "live_providers": "payment-service",
        "consumers": "order-service",
        "providers": "payment-service",
        "teams": "checkout, payments",
        "owner": "cora",
        "tags": "pci, peak",
        "errors": 0,
        "warnings": 0,
        "purpose": "Take the customer's money once when an order is placed.",
    }


def test_export_includes_only_selected_rows(by_ann: Client, feeds: list[Integration]) -> None:
    response = by_ann.get("/lists/integrations/export.json", {"query": "q=feed", "chosen": ["feed-1", "feed-0"]})
    assert [row["slug"] for row in json.loads(response.getvalue())] == ["feed-0", "feed-1"]
    assert json.loads(by_ann.get("/lists/integrations/export.json", {"q": "nowhere"}).getvalue()) == []
    assert by_ann.get("/lists/integrations/export.csv", {"q": "nowhere"}).getvalue() == b""


def test_list_preferences_are_per_user(by_ann: Client, cora: Person) -> None:
    by_ann.post("/lists/integrations/columns/", {"column": "owner"})
    by_ann.force_login(cora)
    assert by_ann.get(LIST).status_code == 200
    assert ListPreference.objects.get().person.username == "ann"


@pytest.mark.parametrize("listing", LISTINGS.values(), ids=LISTINGS)
def test_each_column_of_a_list_has_its_cell(
    by_ann: Client, approved: Integration, ann: Person, listing: Listing
) -> None:
    document = build_record("loyalty", build_topic(), events=[build_event()])
    integrations.create(name="Points", slug="points", document=document, by=ann)
    names = ",".join(column.name for column in listing.columns)
    html = by_ann.get(f"{reverse(listing.page)}?columns={names}", follow=True).content.decode()
    head, first_row = re.findall(r"(?s)<tr>(.*?)</tr>", html)[:2]
    assert len(re.findall(r"<t[dh]\b", first_row)) == len(re.findall(r"<t[dh]\b", head)) > len(listing.columns)


def test_the_cells_of_the_list_escape_their_text(client: Client, integration: Integration, ann: Person) -> None:
    Person.objects.filter(pk=ann.pk).update(first_name="<u>")
    Integration.objects.update(project="<u>", owner=ann)
    client.force_login(ann)
    rows = client.get("/integrations/?columns=project,owner", follow=True).content.decode().partition("<tbody")[2]
    assert (rows.count("&lt;u&gt;"), rows.count("<u>")) == (2, 0)
