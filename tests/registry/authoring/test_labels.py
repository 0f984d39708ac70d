"""Tags and owners of many integrations at once: changes, refusals and events."""

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext

from registry.audit import integrity
from registry.authoring import integrations, labels, lifecycle
from registry.models import Event, Integration, Person, Tag
from registry.support.errors import Invalid, NotAllowed


@pytest.fixture
def three(ann: Person) -> list[Integration]:
    """Three integrations with empty documents. The last one is retired."""
    created = [integrations.create(name=f"Feed {n}", slug=f"feed-{n}", by=ann) for n in range(3)]
    lifecycle.retire(created[2], by=ann, reason="Replaced")
    return created


def list_ids(rows: list[Integration]) -> list[int]:
    return [row.pk for row in rows]


def list_tags(integration: Integration) -> list[str]:
    return list(integration.tags.values_list("slug", flat=True))


def test_tagging_creates_tags_and_skips_retired_integrations(three: list[Integration], ann: Person) -> None:
    outcome = labels.tag(list_ids(three), ["PCI", "peak-season "], by=ann)
    assert (outcome.changed, outcome.unchanged) == (2, 0)
    assert [(row.slug, reason) for row, reason in outcome.refused] == [("feed-2", "is retired and can't be changed")]
    assert [list_tags(row) for row in three] == [["pci", "peak-season"], ["pci", "peak-season"], []]


def test_each_integration_gets_one_event_in_its_own_chain(three: list[Integration], ann: Person) -> None:
    labels.tag(list_ids(three[:1]), ["pci"], by=ann)
    labels.tag(list_ids(three), ["pci", "peak"], by=ann)
    labels.untag(list_ids(three), ["peak"], by=ann)
    chain = Event.objects.filter(chain="feed-0").order_by("sequence")
    assert [(event.kind, event.details["after"]) for event in chain[1:]] == [
        ("integration.tagged", {"tags": ["pci"]}),
        ("integration.tagged", {"tags": ["pci", "peak"]}),
        ("integration.untagged", {"tags": ["pci"]}),
    ]
    assert chain[3].details["before"] == {"tags": ["pci", "peak"]}
    assert not Event.objects.filter(chain="feed-2", kind__startswith="integration.tag").exists()
    assert integrity.verify().is_intact


def test_unchanged_tags_are_counted_without_an_event(three: list[Integration], ann: Person) -> None:
    labels.tag(list_ids(three[:1]), ["pci"], by=ann)
    before = Event.objects.count()
    again = labels.tag(list_ids(three[:1]), ["pci"], by=ann)
    removed = labels.untag(list_ids(three[1:2]), ["pci"], by=ann)
    assert (again.changed, again.unchanged, removed.changed, removed.unchanged) == (0, 1, 0, 1)
    assert Event.objects.count() == before


def test_number_of_tags_is_limited(three: list[Integration], ann: Person) -> None:
    labels.tag(list_ids(three[:1]), [f"t{n}" for n in range(20)], by=ann)
    outcome = labels.tag(list_ids(three[:2]), ["one-more"], by=ann)
    assert outcome.changed == 1
    assert [reason for _, reason in outcome.refused] == ["would have 21 tags; 20 is the maximum"]
    assert "one-more" not in list_tags(three[0])


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", [[], [" "], ["no spaces"], ["a\x00"], ["ä"], ["x" * 51], [f"t{n}" for n in range(21)]]
)
def test_invalid_tag_is_refused(three: list[Integration], ann: Person, words: list[str]) -> None:
    with pytest.raises(Invalid) as refusal:
        labels.tag(list_ids(three), words, by=ann)
    assert {problem.path for problem in refusal.value.problems} == {"tags"}
    assert not Tag.objects.exists()


def test_an_owner_is_set_and_taken_away(three: list[Integration], ann: Person, cora: Person) -> None:
    assert labels.set_owner(list_ids(three), cora, by=ann).changed == 2
    assert labels.set_owner(list_ids(three[:1]), cora, by=ann).unchanged == 1
    assert labels.set_owner(list_ids(three[:1]), None, by=ann).changed == 1
    owners = Integration.objects.order_by("slug").values_list("owner__username", flat=True)
    assert list(owners) == [None, "cora", None]
    owner_events = Event.objects.filter(kind="integration.owner_set", chain="feed-0").order_by("sequence")
    assert [event.details for event in owner_events] == [
        {"before": {"owner": None}, "after": {"owner": "cora"}},
        {"before": {"owner": "cora"}, "after": {"owner": None}},
    ]


def test_deactivated_person_cannot_become_an_owner(three: list[Integration], ann: Person, cora: Person) -> None:
    cora.is_active = False
    cora.save()
    with pytest.raises(Invalid):
        labels.set_owner(list_ids(three), cora, by=ann)


def test_labels_do_not_change_updated_at(three: list[Integration], ann: Person) -> None:
    before = Integration.objects.get(slug="feed-0").updated_at
    labels.tag(list_ids(three), ["pci"], by=ann)
    labels.set_owner(list_ids(three), ann, by=ann)
    assert Integration.objects.get(slug="feed-0").updated_at == before


def test_only_an_architect_labels(three: list[Integration], cora: Person) -> None:
    for action in (labels.tag, labels.untag):
        with pytest.raises(NotAllowed):
            action(list_ids(three), ["pci"], by=cora)
    with pytest.raises(NotAllowed):
        labels.set_owner(list_ids(three), cora, by=cora)
    assert not Tag.objects.exists()


def test_too_many_at_once_are_refused(ann: Person) -> None:
    with pytest.raises(Invalid) as refusal:
        labels.tag(range(5_001), ["pci"], by=ann)
    assert refusal.value.problems[0].path == "chosen"


def test_query_count_is_independent_of_the_number_of_integrations(ann: Person) -> None:
    created = [integrations.create(name=f"Feed {n}", slug=f"feed-{n}", by=ann) for n in range(12)]
    counts: dict[int, int] = {}
    for size in (2, 12):
        with CaptureQueriesContext(connection) as queries:
            labels.tag(list_ids(created[:size]), [f"tag-{size}"], by=ann)
        counts[size] = len(queries)
    assert counts[2] == counts[12], counts


def test_unknown_integration_is_skipped(three: list[Integration], ann: Person) -> None:
    assert labels.tag([*list_ids(three[:1]), 2**40], ["pci"], by=ann).changed == 1
