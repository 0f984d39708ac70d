"""The page of a cause: its recommendation and details."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from registry.dead_letters.advice import advise
from registry.dead_letters.redrives.route import Clause
from registry.models import DeadLetterGroup, Environment, Integration, Person
from tests import letters
from tests.console.browsing import text
from tests.queries import QueryLimit

CALM, FAILING = timedelta(minutes=11), timedelta(minutes=9)
DUPLICATE, WRONG, AGAIN = (
    Clause("api", "409", "", action) for action in ("skip_as_duplicate", "fix_request", "fail_fast")
)


@pytest.mark.parametrize(
    ("opened", "quiet_for", "clause", "fails_schema", "action"),
    [
        (0, FAILING, None, False, "nothing"),
        (3, FAILING, DUPLICATE, False, "archive"),
        (3, FAILING, AGAIN, True, "wait"),
        (3, CALM, WRONG, True, "edit"),
        (3, CALM, WRONG, False, "fix"),
        (3, CALM, AGAIN, False, "redrive"),
        (3, CALM, None, False, "redrive"),
    ],
)
def test_one_action_is_recommended(
    opened: int, quiet_for: timedelta, clause: Clause | None, fails_schema: bool, action: str
) -> None:
    assert advise(open_count=opened, quiet_for=quiet_for, clause=clause, fails_schema=fails_schema).action == action


@pytest.mark.slow
def test_cause_page_shows_failure_prior_changes_and_advice(
    approved: Integration,
    client: Client,
    oncall: Person,
    mallory: Person,
) -> None:
    source = letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")))
    letters.create_letter(source, died_at=timezone.now() + timedelta(minutes=1), error_class="TimeoutError")
    later = timezone.now() + timedelta(minutes=2)
    latest = letters.create_letter(source, died_at=later, error_class="TimeoutError", state="uncertain")
    letters.create_letter(source, died_at=later + timedelta(minutes=1), error_class="TimeoutError", state="archived")
    group = DeadLetterGroup.objects.get()
    url = f"/dead-letters/{source.pk}/causes/{group.pk}/"
    client.force_login(oncall)
    with QueryLimit(20):
        page = client.get(url)
    assert page.context["advice"].action == "wait"
    assert page.context["newest"] == latest
    assert [change.row.revision.version for change in page.context["changes"]] == ["1.0"]
    client.force_login(mallory)
    page = client.get(url)
    assert "Redrive…" not in text(page)
    assert client.get(f"/dead-letters/{source.pk}/causes/0/").status_code == 404
