"""The author chooses until when a review runs, in the console and through the API alike."""

from datetime import timedelta

import pytest
import yaml
from django.utils import timezone

from registry.models import Event, Notice, Review
from registry.review import due_dates, reminders, reviews
from registry.support.errors import Conflict
from tests import sample_data
from tests.change_sets import steps
from tests.console.browsing import edit, form, sign_in, text

API = "/api/v1/integrations/orders-to-payments/revisions/draft"
PAGE = "/integrations/orders-to-payments"
JSON = "application/json"


def in_days(count):
    return str(timezone.now().date() + timedelta(days=count))


def get_due_time():
    return f"{Review.objects.open().get().due_at:%Y-%m-%d %H:%M}"


def submit_by_api(client, draft, **fields):
    body = {"change_note": "First", "justification": "Known", **fields}
    return client.post(f"{API}/submit", body, JSON, headers={"If-Match": draft.etag})


def submit_in_console(person, **fields):
    client = sign_in(person)
    shown = form(client.get(f"{PAGE}/submit/"), "submit")
    return client.post(f"{PAGE}/submit/", shown | {"later": "1", "justification": "Known", **fields})


def test_the_dialog_suggests_seven_days(draft, ann):
    submit_in_console(ann)
    assert get_due_time() == f"{in_days(7)} 23:59"


def test_a_program_that_names_no_day_gets_seven(draft, ann, client_for):
    submit_by_api(client_for(ann), draft)
    review = Review.objects.get()
    assert review.due_at - review.submitted_at == timedelta(days=7)


def test_a_program_chooses_the_day_and_names_readers(draft, ann, mia, client_for):
    response = submit_by_api(client_for(ann), draft, due_on=in_days(0), readers=["mia"])
    assert response.json()["due_at"] == f"{in_days(0)}T23:59:59Z"
    assert draft.readers.get().person == mia


def test_a_wrong_reader_submits_nothing(draft, ann, client_for):
    assert submit_by_api(client_for(ann), draft, readers=["nobody"]).status_code == 422
    assert not Review.objects.exists()


def test_applied_files_get_the_day_and_the_readers(catalog, ann, zoe, client_for):
    files = {"orders-to-payments.yaml": yaml.safe_dump(sample_data.build_document())}
    body = {"files": files, "submit": True, "change_note": "First", "due_on": in_days(2), "readers": ["zoe"]}

    response = client_for(ann).post("/api/v1/apply", body, JSON)

    assert response.status_code == 200, response.json()
    assert get_due_time() == f"{in_days(2)} 23:59"
    assert Review.objects.get().revision.readers.get().person == zoe


@pytest.mark.parametrize(
    ("days", "refusal"), [(-1, "is in the past"), (366, "is more than a year away"), (None, "is not a date")]
)
def test_people_and_programs_get_the_same_refusal(draft, ann, client_for, days, refusal):
    due_on = "Friday" if days is None else in_days(days)
    assert f"The due date {refusal}." in text(submit_in_console(ann, due_on=due_on))
    assert refusal in submit_by_api(client_for(ann), draft, due_on=due_on).text
    assert not Review.objects.exists()


def test_a_new_date_keeps_the_round_and_tells_those_who_have_not_signed(review, sign, ann, client_for):
    sign(review, "consumer_lead")

    answers = [client_for(ann).post(f"{API}/due-date", {"due_on": in_days(20)}, JSON).json() for _ in range(2)]

    assert (answers[0]["round"], answers[0]["sign_offs"][0]["voided_at"]) == (1, None)
    assert get_due_time() == f"{in_days(20)} 23:59"
    assert Event.objects.get(kind="review.due_date_changed").details["after"] == {"due_on": in_days(20)}
    told = Notice.objects.filter(kind="review.due_date_changed").values_list("person__username", flat=True)
    assert sorted(told) == ["ivy", "paul", "zoe"]


def test_only_authors_change_the_date_of_an_open_review(review, ann, cora):
    url = f"{PAGE}/review/due-date/"
    assert [url in sign_in(person).get(f"{PAGE}/review/").text for person in (ann, cora)] == [True, False]
    assert sign_in(cora).post(url, {"due_on": in_days(3)}).status_code == 403
    assert "Is in the past" in text(edit(sign_in(ann), url, {"due_on": in_days(-1)}))
    assert edit(sign_in(ann), url, {"due_on": in_days(3)}).status_code == 302
    assert get_due_time() == f"{in_days(3)} 23:59"
    reviews.withdraw(review, by=ann, reason="Not ready")
    with pytest.raises(Conflict, match="has ended"):
        due_dates.change(review, due_on=in_days(4), by=ann)
    assert "No review is open" in text(sign_in(ann).get(url, follow=True))


def test_a_review_is_escalated_again_after_its_new_date(review, ann):
    escalations = Event.objects.filter(kind="review.escalated")
    reminders.remind(now=review.due_at + timedelta(hours=1))
    reminders.remind_now(review, by=ann)
    review.nudges.update(at=timezone.now() - timedelta(days=2))
    review = due_dates.change(review, due_on=in_days(20), by=ann)

    reminders.remind_now(review, by=ann)
    reminders.remind(now=review.due_at - timedelta(hours=1))
    assert escalations.count() == 1
    reminders.remind(now=review.due_at + timedelta(hours=1))
    assert escalations.count() == 2


@pytest.mark.long("review")
def test_a_change_set_gives_its_reviews_the_day(approved, ann):
    steps.start(ann)
    assert "in the past" in text(steps.send_preview(ann, due_on=in_days(-1)))
    steps.send_preview(ann, due_on=in_days(3))
    steps.work()
    assert get_due_time() == f"{in_days(3)} 23:59"


def test_a_restarted_review_keeps_the_chosen_day(review, ann, ada):
    due_dates.change(review, due_on=in_days(2), by=ann)
    reviews.restart(review, by=ada, reason="New rules")
    assert get_due_time() == f"{in_days(2)} 23:59"
