"""What would stop a person on call is shown: a source that isn't read, and one without a destination."""

from datetime import timedelta

import pytest
from django.urls import reverse

from registry.dead_letters import destinations
from registry.dead_letters.collection import collecting, first_look
from registry.models import DeadLetterSource, Membership
from tests import background
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.team_source import DEAD, TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import valkey as valkey

pytestmark = pytest.mark.slow


@pytest.fixture
def source(broker, cora):
    return first_look.add_source(Membership.objects.get(person=cora, is_lead=True).team, broker, place=DEAD, by=cora)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("order", [1, -1], ids=["collecting", "counting"])
def test_an_error_stays_until_the_same_work_succeeds(source, oncall, order):
    work, other_work = (background.collect_all, background.count_depths)[::order]
    urls = [reverse(name, args=[source.pk]) for name in ("source", "redrive-new")]
    urls += [reverse("dead-letters"), reverse("problems")]
    DeadLetterSource.objects.update(place="missing")
    work()
    error = DeadLetterSource.objects.get().trouble
    assert "missing" in error
    DeadLetterSource.objects.update(place=DEAD)
    other_work()
    assert [url for url in urls if error not in text(sign_in(oncall).get(url))] == []
    work()
    assert [url for url in urls if error in text(sign_in(oncall).get(url))] == []


def test_a_source_that_is_no_longer_read_loses_that_error(source):
    DeadLetterSource.objects.update(mode="counts", trouble="Refused.", collection_trouble="Refused.")
    background.count_depths()
    assert DeadLetterSource.objects.values_list("trouble", "collection_trouble").get() == ("", "")


@pytest.mark.parametrize(("mode", "is_shown"), [("consume", True), ("cursor", False)])
def test_dialog_counts_what_still_waits_in_a_queue(source, oncall, mode, is_shown):
    DeadLetterSource.objects.update(mode=mode, depth=18_450)
    dialog = text(sign_in(oncall).get(reverse("redrive-new", args=[source.pk])))
    assert ("18,450 messages not yet collected" in dialog) == is_shown


@pytest.mark.long("dead_letters")
def test_a_slow_source_ends_its_turn_without_a_pause(source, valkey, monkeypatch):
    monkeypatch.setattr(collecting, "BATCH", 2)
    monkeypatch.setattr(collecting, "MAX_TURN", timedelta())
    for number in range(5):
        valkey.xadd(DEAD, {"body": number})
    assert [collecting.collect(source.pk) for _ in range(4)] == [2, 2, 1, 0]


@pytest.mark.long("dead_letters")
def test_the_lead_has_a_task_until_there_is_a_destination(source, cora, paul):
    task = f"Set a destination for {DEAD}"
    assert task in text(sign_in(cora).get("/"))
    assert task not in text(sign_in(paul).get("/"))
    destinations.add(source, topic=TOPIC, by=cora)
    assert task not in text(sign_in(cora).get("/"))


def test_nobody_is_sent_back_to_the_person_who_asked(source, cora, paul, oncall):
    url = reverse("redrive-new", args=[source.pk])
    assert f"Leads who can do that: {cora.name}" in text(sign_in(oncall).get(url))
    assert sign_in(cora).get(url)["Location"] == reverse("source-destinations", args=[source.pk])
    assert sign_in(cora).post(url, {"act": "send"}).status_code == 403
    assert sign_in(paul).get(url).status_code == 403
    destinations.add(source, topic=TOPIC, by=cora)
    assert sign_in(cora).get(url).status_code == 302
    destinations.add(source, topic="refunds", by=cora)
    refusal = sign_in(cora).get(url)
    assert refusal.status_code == 403 and "If one of them asked you for help" in text(refusal)
