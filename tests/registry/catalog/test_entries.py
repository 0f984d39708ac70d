"""Administrators edit teams, systems and environments, and every change is recorded."""

import pytest

from registry.catalog import entries as catalogs
from registry.design.record import documents
from registry.models import Event, IndexedParty, Integration, Membership, Person, ReleaseCounter, System, Team
from registry.support.errors import Invalid, NotAllowed
from tests import sample_data
from tests.drafts import save_section

pytestmark = pytest.mark.quick


def test_team_is_created_and_updated_by_slug(ada: Person, cora: Person, paul: Person) -> None:
    catalogs.save_team(slug="checkout", name="Checkout", leads=[cora], by=ada)
    catalogs.save_team(slug="checkout", name="Checkout & basket", members=[paul], by=ada)
    assert list(Team.objects.values_list("slug", "name")) == [("checkout", "Checkout & basket")]
    assert sorted(Membership.objects.values_list("person__username", "is_lead")) == [("cora", True), ("paul", False)]
    changed = Event.objects.get(kind="team.changed")
    assert changed.subject == "team/checkout"
    assert changed.details["before"] == {
        "name": "Checkout",
        "is_privacy": False,
        "is_security": False,
        "contact": "",
        "is_platform": False,
        "people": ["cora (lead)"],
    }
    assert changed.details["after"]["people"] == ["cora (lead)", "paul"]


def test_members_stay_if_none_are_given(ada: Person, cora: Person) -> None:
    catalogs.save_team(slug="checkout", name="Checkout", leads=[cora], by=ada)
    catalogs.save_team(slug="checkout", name="Checkout", contact="#checkout", by=ada)
    assert Membership.objects.get().is_lead


def test_new_system_is_linked_to_records_that_name_it(integration: Integration, ann: Person, ada: Person) -> None:
    draft = integration.current
    assert draft is not None
    parties = [{"role": "consumer", "system": "basket"}]
    save_section(draft, "parties", parties, by=ann, if_match=draft.etag)
    system = catalogs.save_system(slug="basket", name="Basket", by=ada)
    assert IndexedParty.objects.get(system_slug="basket").system == system


def test_a_new_environment_counts_its_releases_from_one(ada: Person) -> None:
    environment = catalogs.save_environment(slug="qa", name="QA", position=2, by=ada)
    assert ReleaseCounter.objects.values_list("environment", "number", "epoch").get() == (environment.pk, 0, 1)


def test_only_an_administrator_changes_the_catalog(ann: Person, mallory: Person) -> None:
    mallory.is_superuser = True
    mallory.save()
    for person in (ann, mallory):
        with pytest.raises(NotAllowed):
            catalogs.save_team(slug="x", name="x", by=person)
        with pytest.raises(NotAllowed):
            catalogs.save_environment(slug="x", name="x", by=person)
    catalogs.save_system(slug="x", name="An architect adds", by=ann)
    for person in (ann, mallory):
        with pytest.raises(NotAllowed):
            catalogs.save_system(slug="x", name="and changes nothing", by=person)
    assert System.objects.get().name == "An architect adds"


def test_all_problems_are_reported_together(ada: Person) -> None:
    with pytest.raises(Invalid) as refusal:
        catalogs.save_environment(slug="Not Good", name="", position=-1, purpose="x" * 301, by=ada)
    assert [problem.path for problem in refusal.value.problems] == ["name", "purpose", "slug", "position"]


def test_only_catalog_names_used_by_the_record_are_loaded(catalog: sample_data.Catalog) -> None:
    parties = [{"system": "order-service", "team": "checkout"}, {"system": "order-servcie", "team": "chekout"}, {}]
    names = catalogs.load_catalog(documents.parse({"parties": parties}))
    assert (names.systems, names.teams, names.environments) == (
        frozenset({"order-service"}),
        frozenset({"checkout"}),
        frozenset({"local", "staging", "production"}),
    )


def test_unchanged_save_adds_no_event(ada: Person, cora: Person) -> None:
    for _ in range(2):
        team = catalogs.save_team(slug="checkout", name="Checkout", leads=[cora], by=ada)
        catalogs.save_system(slug="basket", name="Basket", team=team, by=ada)
        catalogs.save_environment(slug="staging", name="Staging", position=2, by=ada)
    kinds = Event.objects.order_by("id").values_list("kind", flat=True)
    assert list(kinds) == ["person.changed", "team.added", "system.added", "environment.added"]
