"""A review has one list of changes: each with its own verdict and effect, the worst first."""

import copy
import random
from typing import Any

import pytest
from django.template.loader import render_to_string

from console.review.opening import list_connections
from registry.authoring import revisions
from registry.design.diff import assess, judge_records
from registry.design.record import documents
from registry.document.comparing.change_list import list_changes
from registry.document.document_view import DocumentView
from registry.review import reviews, submitting
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import load_revision, parse, read_text
from tests.record_fields import list_cases

pytestmark = [pytest.mark.django_db, pytest.mark.quick]

REVIEW = "/integrations/orders-to-payments/review/"
RATINGS = ["breaking", "not_compared", "worse", ""]
CALLS: dict[str, Any] = {
    "contracts": [
        {
            "name": "pay",
            "protocol": "rest",
            "operations": [{"name": name, "method": "GET", "path": f"/{name}"} for name in ("charge", "refund")],
            "policy": {
                "timeouts": {"read_ms": 1000},
                "retry": {"max_retries": 2, "strategy": "fixed", "base_delay_ms": 100, "retry_on_statuses": [503]},
            },
        }
    ],
    "topics": [{"name": "kitchen"}],
    "ordering": [{"topic": "kitchen", "guarantee": "strict"}],
    "consistency": {"max_lag_seconds": 5},
    "monitoring": {"metrics": [{"name": name, "condition": "above", "threshold": "1"} for name in ("lag", "age")]},
}


def compare(before, after):
    old, new = documents.parse(before), documents.parse(after)
    return list_changes(DocumentView(new, old, judge_records(old, new)))


def read_rows(page):
    return [read_text(row) for row in page.select(".listed-change")]


def draw_rows(before, after):
    html = render_to_string("console/document/change_list.html", {"listed_changes": compare(before, after)})
    return read_rows(parse(html))


def test_each_change_is_said_once_with_its_verdict_and_effect():
    after = copy.deepcopy(CALLS)
    after["overview"] = {"purpose": "Feed people."}
    after["consistency"]["max_lag_seconds"] = 600
    after["ordering"][0]["guarantee"] = "none"
    assert draw_rows(CALLS, after) == [
        "Guarantee of ordering kitchen Strict None Consumers can miss or misread messages and files.",
        "Consistency model, Max lag 5 s 10 min × 120",
        "Overview, Purpose empty Feed people.",
    ]
    page = parse(render_to_string("console/document/change_list.html", {"listed_changes": compare(CALLS, after)}))
    assert [read_text(row.th) for row in page.select(".change-kind")] == ["Breaking", "Worse", "Texts"]
    assert [read_text(cell) for cell in page.select(".change-side")] == [
        "Strict",
        "None",
        "5 s",
        "10 min",
        "empty",
        "Feed people.",
    ]


def test_a_computed_effect_stands_with_its_cause_and_not_with_its_neighbor():
    before, after = copy.deepcopy(CALLS), copy.deepcopy(CALLS)
    before["contracts"][0]["policy"]["timeouts"]["total_ms"] = 2000
    after["contracts"][0]["policy"]["timeouts"]["total_ms"] = 3000
    after["contracts"][0]["policy"]["retry"]["retry_on_network_errors"] = True
    cause, neighbor = compare(before, after)
    assert (cause.rating, neighbor.rating) == ("worse", "")
    assert "timeout" in cause.place.lower()
    assert cause.losses == ("worst-case time per call 2 s → 3 s (+50 %)",)


def test_an_effect_without_a_single_cause_gets_a_row_of_its_own():
    after = {**copy.deepcopy(CALLS), "monitoring": {}}
    assert draw_rows(CALLS, after)[0] == "Alerts No longer raised on lag, age"


def test_new_settings_of_an_environment_name_their_values():
    after = copy.deepcopy(CALLS)
    after["contracts"][0]["policy"]["environments"] = [{"environment": "staging", "timeouts": {"read_ms": 8000}}]
    assert "added (Read timeout 8 s)" in draw_rows(CALLS, after)[0]


def test_a_removed_operation_is_one_row():
    after = copy.deepcopy(CALLS)
    del after["contracts"][0]["operations"][0]
    after["overview"] = {"project": "Tills"}
    removal, project = compare(CALLS, after)
    assert (removal.rating, removal.difference, removal.losses, project.rating) == ("breaking", "removed", (), "")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_nothing_of_the_verdict_is_lost_or_given_to_another_change(seed):
    """The judges are the API's verdict and effects, and each field's rating when it changes alone."""
    cases = [case for case in list_cases() if not case.address.startswith(("answers", "notes"))]
    chosen = random.Random(seed).sample(cases, 12)
    before: dict[str, Any] = {}
    after: dict[str, Any] = {}
    for case in chosen:
        case.build_document(case.old, before)
        case.build_document(case.new, after)
    old, new = documents.parse(before), documents.parse(after)
    changes = compare(before, after)
    listed = [(effect.subject, effect.what, effect.verdict) for change in changes for effect in change.effects]
    judged = [effect for effect in judge_records(old, new).effects if effect.verdict != "harmless"]
    assert set(listed) == {(effect.subject, effect.what, effect.verdict) for effect in judged}
    assert any(change.is_worse for change in changes) == any(loss.verdict == "worse" for loss in assess(old, new))
    ratings = [change.rating for change in changes if change.group != "Where calls go"]
    assert ratings == sorted(ratings, key=RATINGS.index)
    by_text = {(change.anchor, change.difference): change for change in changes}
    for case in chosen:
        for alone in compare(case.build_document(case.old, copy.deepcopy(after)), after):
            together = by_text.get((alone.anchor, alone.difference), alone)
            assert together.reasons == alone.reasons, case


def submit(document, by):
    draft = load_revision()
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Why not.", justification="As agreed.")


@pytest.mark.long("review")
def test_the_changes_since_a_round_keep_what_breaks_since_the_approved_version(approved, ann, cora):
    document = documents.dump(revisions.start_draft(approved, by=ann).record)
    document["contracts"][0]["operations"][0]["path"] = "/elsewhere"
    reviews.request_changes(submit(document, ann), by=cora, comment="Say why.")
    document["overview"]["project"] = "Moving house"
    submit(document, ann)
    page = parse(sign_in(cora).get(REVIEW, {"since": "1"}).content)
    newer, older = read_rows(page)
    assert "Moving house" in newer
    assert read_text(page.select(".change-kind")[1]) == "Breaking since 1.0"
    assert "/elsewhere" in older
    assert read_text(page.find(id="changes")).startswith("1 change since you returned it")


@pytest.mark.slow
def test_a_first_version_begins_with_who_why_and_the_worst_case(draft, ann, cora):
    document = sample_data.build_document()
    policy = document["contracts"][0]["policy"]
    policy["timeouts"] = {"read_ms": 1000, "total_ms": 9000}
    policy["environments"] = [{"environment": "staging", "retry": {"max_retries": 0}}]
    policy["retry"] = CALLS["contracts"][0]["policy"]["retry"]
    submit(document, ann)
    opening = read_text(parse(sign_in(cora).get(REVIEW).content).select_one(".review-summary"))
    assert opening.startswith(
        "First version Order Service calls Payment Service (REST). "
        "Worst case: 3 attempts, and 9 s in all. In Staging: 1 attempt, and 9 s in all."
    )
    assert document["overview"]["purpose"] in opening


@pytest.mark.slow
def test_without_stated_retries_no_worst_case_is_claimed(draft, ann, cora):
    document = sample_data.build_document()
    del document["contracts"][0]["policy"]
    submit(document, ann)
    page = parse(sign_in(cora).get(REVIEW).content)
    assert read_text(page.select_one(".connections")).endswith("No retries are stated.")
    assert not page.select("[data-hints]")
    [line] = parse(sign_in(ann).get(REVIEW).content).select("[data-hints]")
    assert "Overview: Impact if down · " in read_text(line)
    assert read_text(line.summary).startswith("What the author could still add") and "Could add" not in read_text(page)


def test_the_opening_ignores_the_name_of_a_protocol_that_was_chosen_before():
    contract = {"consumer": "till", "provider": "bank", "protocol": "rest", "protocol_name": "HL7"}
    [connection] = list_connections(DocumentView(documents.parse({"contracts": [contract]})))
    assert connection.sentence == "till calls bank (REST)."


@pytest.mark.slow
def test_the_heading_does_not_repeat_the_verdict_of_the_first_row(approved, ann, cora):
    document = documents.dump(revisions.start_draft(approved, by=ann).record)
    document["contracts"][0]["operations"][0]["path"] = "/elsewhere"
    submit(document, ann)
    summary = parse(sign_in(cora).get(REVIEW).content).select_one(".review-summary")
    assert read_text(summary).count("Breaking") == 1
