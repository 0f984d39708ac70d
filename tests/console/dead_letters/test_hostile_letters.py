"""Dead-letter pages never contain raw control characters from messages or brokers, such as those that reverse the text
direction or control a terminal.
"""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone
from model_bakery import baker

from registry.dead_letters.redrives.holds import Hold
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    Environment,
    Integration,
    Person,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from tests import letters
from tests.console.browsing import sign_in
from tests.registry.dead_letters.redrives import redriving
from tests.states import shared_fixture

pytestmark = pytest.mark.slow

CONTROL_CHARACTERS = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u200b-\u200f\u202a-\u202e\u2066-\u2069]")
MESSAGE_FIELDS = ("wire_id", "ordering_key", "reason", "error_class", "message", "origin", "event_type", "content_type")
TEXT_FIELDS = (*MESSAGE_FIELDS, "schema_problem", "position", "partition", "why")
PAGES = (
    *("home", "dead-letters", "source", "letters", "letters-of-group", "letter", "letter-edit", "letters-all"),
    *("redrive-new", "redrives", "redrive", "integration-dead-letters", "source-settings"),
)


def build_hostile_text(name: str) -> str:
    return f"{name}\u202egnp.exe\x1b[2J\x07\x9b"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return redriving.build_document("orders.events")


@shared_fixture
def source(approved: Integration, ann: Person) -> DeadLetterSource:
    broker, fields = (
        letters.create_broker(Environment.objects.get(slug="production")),
        {"trouble": build_hostile_text("source.trouble")},
    )
    created_source = letters.create_source(
        approved, broker, by=ann, searchable=["tenant"], open_since=timezone.now(), **fields
    )
    create_letter(created_source, state="resolved", died_at=timezone.now())
    return created_source


def create_letter(source: DeadLetterSource, **overrides: Any) -> DeadLetter:
    fields = {name: build_hostile_text(name) for name in TEXT_FIELDS} | {
        "facts": {"tenant": build_hostile_text("tenant")}
    }
    headers = [("x-\u202eheader\x1b", build_hostile_text("header"))]
    dead_letter = letters.create_letter(
        source, body=build_hostile_text("body").encode(), headers=headers, **{**fields, **overrides}
    )
    group_fields = {
        "error_class": build_hostile_text("error_class"),
        "reason": build_hostile_text("reason"),
        "message": build_hostile_text("group.message"),
    }
    DeadLetterGroup.objects.filter(pk=dead_letter.group_id).update(**group_fields)
    return dead_letter


@shared_fixture
def hostile_letter(source: DeadLetterSource) -> DeadLetter:
    """An open message whose ordering key was processed further without it."""
    return create_letter(source, wire_id="evt-of-it", died_at=timezone.now() - timedelta(hours=1))


@pytest.fixture
def job(source: DeadLetterSource, oncall: Person) -> RedriveJob:
    dead_letter = create_letter(source, wire_id="evt-sent", died_at=timezone.now() - timedelta(hours=2))
    redrive = redriving.start_redrive(source, dead_letter, by=oncall, included=[Hold.INVALID])
    job_fields = {
        "state": "paused",
        "paused_because": build_hostile_text("paused_because"),
        "trouble": build_hostile_text("job.trouble"),
    }
    RedriveJob.objects.filter(pk=redrive.pk).update(**job_fields)
    refusal: dict[str, Any] = {"letter": dead_letter, "state": "refused", "settled_at": timezone.now()}
    item = baker.make(RedriveItem, job=redrive, position=1, note=build_hostile_text("item.note"), **refusal)
    baker.make(RedriveAttempt, item=item, wire_id="evt-sent", why=build_hostile_text("attempt"), **refusal)
    return redrive


def build_url(page: str, dead: DeadLetter, job: RedriveJob) -> str:
    source = [dead.source_id]
    return {
        "home": "/",
        "dead-letters": reverse("dead-letters"),
        "source": reverse("source", args=source, query={"state": "discarded"}),
        "letters": reverse("source", args=source, query={"state": "all", "cards": 1}),
        "letters-of-group": reverse("source", args=source, query={"group": dead.group_id}),
        "letter": reverse("letter", args=[job.items.get().letter_id]),
        "letter-edit": reverse("letter-edit", args=[dead.pk]),
        "letters-all": reverse("letters-all", args=source, query={"group": dead.group_id, "act": "archive"}),
        "redrive-new": reverse("redrive-new", args=source, query={"group": dead.group_id}),
        "redrives": reverse("redrives"),
        "redrive": reverse("redrive", args=[job.pk]),
        "integration-dead-letters": reverse(
            "integration-dead-letters", args=[letters.get_integration(dead.source).slug]
        ),
        "source-settings": reverse("source-settings", args=source),
    }[page]


FIELDS_BY_PAGE = {
    "dead-letters": ["source.trouble"],
    "source": ["source.trouble", "error_class", "group.message"],
    "letters": ["error_class", "message"],
    "letter": [
        "error_class",
        "message",
        "ordering_key",
        "origin",
        "attempt",
        "why",
        "body",
        "tenant",
    ],
    "redrive-new": ["error_class"],
    "redrives": ["paused_because"],
    "redrive": ["error_class", "ordering_key", "item.note", "paused_because", "job.trouble"],
    "integration-dead-letters": ["source.trouble"],
}


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("page", PAGES)
def test_dead_letter_pages_contain_no_raw_control_characters(
    page: str, hostile_letter: DeadLetter, job: RedriveJob, oncall: Person, paul: Person
) -> None:
    reader = paul if page == "source-settings" else oncall
    response = sign_in(reader).get(build_url(page, hostile_letter, job))
    assert response.status_code == 200
    html = response.content.decode()
    # Form fields contain the original characters, and a note beside the field names them.
    html = re.sub(r"<textarea.*?</textarea>|<input[^>]*>", "", html, flags=re.DOTALL)
    assert [html[max(0, match.start() - 40) : match.end()] for match in CONTROL_CHARACTERS.finditer(html)] == []
    for name in FIELDS_BY_PAGE.get(page, []):
        assert f"{name}<span class" in html, name
