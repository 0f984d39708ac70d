"""Who hears of a comment or a round, and where their link leads."""

import pytest

from registry.authoring import revisions
from registry.models import Notice, Person
from registry.notifications import mentions
from registry.review import pending, reviews, threads
from tests import sample_data
from tests.console.browsing import markup, sign_in
from tests.console.review.rounds import REVIEW, submit_again

MENTIONS = {
    "@ann, look": {"ann"},
    "Ask @ANN.": {"ann"},
    "(**@Ann Archer**) and _@ann.lee_": {"ann", "ann.lee"},
    "@Ann Lee's idea": {"ann.lee"},
    "@éva  o'neil?": {"eva@example.com"},
    "@eva@example.com": {"eva@example.com"},
    "@anna @ann-marie @ann.other @ ann @": set(),
    "team@ann https://example.com/@ann": set(),
    "`@ann`\n```\n@ann\n```": set(),
}


def test_a_mention_names_exactly_one_person(ann):
    sample_data.create_person("ann.lee", "Ann Lee")
    sample_data.create_person("eva@example.com", "Éva O'Neil")
    assert {comment: {person.username for person in mentions.find_people(comment)} for comment in MENTIONS} == MENTIONS


def test_a_mention_reaches_those_who_can_open_its_link(draft, ann, cora, paul, ivy, zoe, mallory):
    Person.objects.filter(pk__in=(paul.pk, ivy.pk)).update(is_external=True)
    Person.objects.filter(pk=zoe.pk).update(is_active=False)
    thread = threads.open_thread(draft, path="sla", text="@ann @cora @paul @ivy @zoe @mallory", by=cora)
    url = f"/integrations/orders-to-payments/design/#thread-{thread.pk}"
    readers = [person for person in (ann, paul, ivy, zoe, mallory) if sign_in(person).get(url).status_code == 200]
    assert readers == [ann, paul, mallory]
    assert sorted(Notice.objects.values_list("person", "url")) == sorted((person.pk, url) for person in readers)
    assert f'id="thread-{thread.pk}"' in markup(sign_in(mallory).get(url))
    assert "Cora Cole mentioned you" in markup(sign_in(mallory).get("/"))


def test_a_mention_waits_until_it_is_sent_and_leads_to_its_thread(review, cora, mallory):
    pending.add(review.revision, path="sla", text="Why?", by=cora)
    pending.add(review.revision, path="overview", text="@mallory knows.", by=cora)
    assert not mallory.notices.exists()
    pending.send(review.revision, by=cora)
    thread = review.revision.threads.get(path="overview")
    assert mallory.notices.get().url == f"{REVIEW}?version=0.1&round=1&since=0#thread-{thread.pk}"


def test_a_comment_reaches_the_person_who_only_started_the_draft(approved, ann, cora):
    draft = revisions.start_draft(approved, by=ann)
    thread = threads.open_thread(draft, path="sla", text="Why?", by=cora)
    [task] = sign_in(ann).get("/").context["tasks"]
    assert task.url == ann.notices.first().url == f"/integrations/orders-to-payments/design/#thread-{thread.pk}"
    assert f'id="thread-{thread.pk}"' in markup(sign_in(cora).get(task.url))
    threads.reply(thread, text="Because.", by=ann)
    assert sign_in(ann).get("/").context["tasks"] == []


@pytest.mark.long("authoring")
def test_each_link_names_the_round_that_its_recipient_answered(review, sign, ann, cora, paul, ivy, zoe):
    sign(review, "consumer_lead", "provider_lead", "platform")
    reviews.withdraw_signature(review, by=ivy)
    second = submit_again(review, ann, purpose="Pay the drivers.")
    reviews.request_changes(second, by=paul, comment="Say why.")
    third = submit_again(second, ann, project="Payouts")
    for person, since in ((cora, 1), (paul, 2), (ivy, 0), (zoe, 0)):
        [task] = sign_in(person).get("/").context["tasks"]
        assert task.url == person.notices.first().url == f"{REVIEW}?version=0.3&round=3&since={since}"
    sign(third, "consumer_lead")
    assert sign_in(cora).get("/").context["tasks"] == []
