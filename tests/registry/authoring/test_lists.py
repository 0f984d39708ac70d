"""Saved views belong to one user, can be shared with all users, and can be the default view of a list."""

import pytest

from registry.authoring import lists
from registry.models import Event, ListPreference, Person, SavedView
from registry.support.errors import Conflict, Invalid, NotAllowed


def save_view(by: Person, name: str = "Mine", *, is_shared: bool = False, query: str = "state=active") -> SavedView:
    return lists.save(page="integrations", name=name, query=query, is_shared=is_shared, by=by)


def test_view_is_private_and_replaced_by_name(ann: Person, cora: Person) -> None:
    save_view(ann)
    again = save_view(ann, query="state=retired")
    assert list(SavedView.objects.open_to(ann, "integrations")) == [again]
    assert again.query == "state=retired"
    assert list(SavedView.objects.open_to(cora, "integrations")) == []
    assert list(SavedView.objects.open_to(ann, "topics")) == []


def test_shared_view_is_visible_to_all_and_audited(ann: Person, cora: Person) -> None:
    shared = save_view(ann, is_shared=True)
    private = save_view(cora, "A view")
    assert list(SavedView.objects.open_to(cora, "integrations")) == [private, shared]
    assert [(event.kind, event.subject) for event in Event.objects.all()] == [
        ("view.saved", "view/integrations/ann/Mine")
    ]


def test_private_view_is_not_audited(ann: Person) -> None:
    private = save_view(ann)
    lists.change(private, name="Other", is_shared=False, by=ann)
    lists.delete(private, by=ann)
    assert not Event.objects.exists()


def test_only_its_owner_changes_or_deletes_a_view(ann: Person, cora: Person) -> None:
    shared = save_view(ann, is_shared=True)
    with pytest.raises(NotAllowed):
        lists.change(shared, name="Hers", is_shared=True, by=cora)
    with pytest.raises(NotAllowed):
        lists.delete(shared, by=cora)
    assert SavedView.objects.get().name == "Mine"


def test_default_ends_when_its_view_is_unshared_or_deleted(ann: Person, cora: Person) -> None:
    shared = save_view(ann, is_shared=True)
    for person in (ann, cora):
        lists.make_default("integrations", shared, by=person)
    lists.change(shared, name="Mine", is_shared=False, by=ann)
    preferred = dict(ListPreference.objects.values_list("person__username", "default_view"))
    assert preferred == {"ann": shared.pk, "cora": None}
    lists.delete(shared, by=ann)
    assert set(ListPreference.objects.values_list("default_view", flat=True)) == {None}


def test_default_must_be_a_visible_view_of_the_same_list(ann: Person, cora: Person) -> None:
    private = save_view(ann)
    with pytest.raises(NotAllowed):
        lists.make_default("integrations", private, by=cora)
    with pytest.raises(NotAllowed):
        lists.make_default("topics", private, by=ann)


def test_columns_are_remembered_for_each_person_and_list(ann: Person, cora: Person) -> None:
    lists.choose_columns("integrations", ["tags", "owner"], by=ann)
    lists.choose_columns("integrations", ["owner"], by=ann)
    assert list(ListPreference.objects.values_list("person__username", "page", "columns")) == [
        ("ann", "integrations", ["owner"])
    ]


@pytest.mark.parametrize("name", ["", " ", "a\nb", "\x00", "x" * 61])
def test_an_odd_name_is_refused(ann: Person, name: str) -> None:
    with pytest.raises(Invalid) as raised:
        save_view(ann, name)
    assert {problem.path for problem in raised.value.problems} == {"name"}


def test_view_names_are_unique_per_person(ann: Person) -> None:
    save_view(ann, "One")
    other = save_view(ann, "Two")
    with pytest.raises(Invalid):
        lists.change(other, name="One", is_shared=False, by=ann)
    assert SavedView.objects.get(pk=other.pk).name == "Two"


def test_unknown_list_and_overlong_query_are_refused(ann: Person) -> None:
    for page, query in (("nothing", ""), ("integrations", "q=" + "x" * 2_000)):
        with pytest.raises(Invalid):
            lists.save(page=page, name="Mine", query=query, by=ann)


def test_number_of_views_is_limited(ann: Person) -> None:
    SavedView.objects.bulk_create(SavedView(owner=ann, page="integrations", name=f"{n}", query="") for n in range(100))
    with pytest.raises(Conflict):
        save_view(ann)
    assert save_view(ann, "7", query="state=active").query == "state=active"
