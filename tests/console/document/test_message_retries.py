"""The retries of a topic, from typing them to rolling them back."""

import pytest

from registry.authoring import revisions
from registry.design.diff.consequences import assess
from registry.design.record import DesignRecord
from registry.importers.documents.settings import parse_message_retry
from registry.models import Release, Role
from registry.releases import releases
from registry.review import reviews, submitting
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, PlainForm, Window, load_revision, parse, store
from tests.consumed_topic import RETRY, TOPIC, build_consumer_document
from tests.monitoring.alerting.versions import approve

PAGE = f"/integrations/{SLUG}/"
ORDER = "hold back later messages while it retries one, with delays of up to 100 s in all"


def submit(retry, by):
    store(build_consumer_document(retry), by)
    draft = load_revision()
    reasons = {finding.key: "It is a test." for finding in revisions.list_findings(draft)}
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Next", justifications=reasons)


@pytest.mark.long("document")
def test_only_typed_values_are_stored_and_a_dead_letter_queue_is_offered_none(draft, ann):
    store(build_consumer_document({}), ann)
    window = Window(sign_in(ann))
    offers = parse(window.client.get(DESIGN).content).select("[aria-label^='Add Retries of']")
    assert [offer.text for offer in offers] == [f"Retries of {TOPIC}"]
    PlainForm(ann, f"topics[{TOPIC}].retry").save({"topics.0.retry.max_retries": "2"})
    assert load_revision().document["topics"][0]["retry"] == {"max_retries": 2}
    assert "3 attempts without a delay. Then the message goes to payments.dead." in text(window.client.get(DESIGN))
    window.type("topics.0.retry.base_delay_ms", "1 s")
    window.type("topics.0.retry.delays_ms", "10 s, 5 min")
    assert "3 attempts and 5 min 10 s of delays" in text(window.client.get(DESIGN))
    PlainForm(ann, "topics").save({"topics.0.partitions": "6"})
    topic = load_revision().record.topics[0]
    assert (topic.partitions, topic.retry.waits_ms()) == (6, (10_000, 300_000))


@pytest.mark.long("document")
def test_retries_are_reviewed_served_and_rolled_back(approved, catalog, ann, cora, zoe, sign):
    served = Release.objects.filter(environment=catalog.environments["production"]).in_force()
    before = approve(build_consumer_document({}), ann, sign)
    earlier = served.get()
    assert "retry" not in earlier.settings["topics"][TOPIC]
    revisions.start_draft(approved, by=ann)
    review = submit(RETRY, ann)
    assert [str(effect) for effect in assess(before.record, review.record)] == [
        f"{TOPIC}: attempts before a dead letter not stated → 4",
        f"{TOPIC}: a failing message waits up to not stated → 100 s; for strict order, later messages wait too",
    ]
    page = sign_in(cora).get(f"{PAGE}review/")
    assert ORDER in parse(page.content).select_one(".review-summary").text
    sign(review)
    assert served.get().settings["topics"][TOPIC]["retry"] == RETRY | {"delays_ms": [10_000, 30_000, 60_000]}
    assert "10 s, 30 s and 1 min" in text(sign_in(cora).get(f"{PAGE}live/?environment=production"))
    releases.roll_back(earlier, by=zoe, reason="Too slow")
    assert served.get().settings["topics"] == earlier.settings["topics"]


@pytest.mark.long("document")
@pytest.mark.parametrize(("first", "second"), [({}, RETRY), (RETRY, {"max_retries": 0}), (RETRY, {})])
def test_the_consumers_signature_does_not_cover_other_retries(draft, ann, sign, first, second):
    review = submit(first, ann)
    sign(review, "author", "consumer_lead")
    signature = review.sign_offs.get(role=Role.CONSUMER_LEAD)
    assert signature.meaning.endswith("This includes the topics and ordering.") == bool(first)
    reviews.withdraw(review, by=ann, reason="Other retries")
    assert submit(second, ann).get_hashes_to_sign(Role.CONSUMER_LEAD) != signature.section_hashes


def test_a_hundred_growing_delays_end_at_a_day():
    retry = {"max_retries": 100, "strategy": "exponential", "base_delay_ms": 1, "multiplier": "999999999999"}
    record = DesignRecord.model_validate(build_consumer_document(retry))
    assert record.topics[0].retry.waits_ms() == (1, *[86_400_000] * 99)


@pytest.mark.parametrize("cell", ["3 or so", "Max retries: 3; Max retries: 4", "Max retries: 3; Only at night: yes"])
def test_an_import_takes_no_part_of_unclear_retries(cell):
    assert parse_message_retry(cell) is None
