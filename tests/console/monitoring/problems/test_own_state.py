"""Administrators see the registry's own problems, and each leads to the page on which it can be mended."""

import time

import pytest
from django.core.cache import cache
from django.utils import timezone

from registry.background import heartbeats
from registry.models import OutboxMessage
from registry.notifications import outbox
from tests import background
from tests.console.browsing import sign_in, text


@pytest.fixture(autouse=True)
def running_processes(empty_cache, settings):
    settings.PUBLIC_URL = "http://testserver"
    background.record_heartbeats()


def test_a_silent_beat_is_broken_now_for_administrators_only(ada, ann):
    assert "The registry:" not in text(sign_in(ada).get("/problems/"))
    cache.set(heartbeats.BEAT, time.time() - 310)
    [row] = sign_in(ada).get("/problems/").context["broken_rows"]
    assert (row.name, row.url) == ("The registry: Beat", "/problems/self-check/")
    assert "The registry:" not in text(sign_in(ann).get("/problems/"))
    assert sign_in(ann).get("/problems/?source=registry", follow=True).status_code == 403


def test_the_page_counts_problems_and_what_was_not_checked(ada):
    assert "Self-check 2 not known" in text(sign_in(ada).get("/problems/self-check/"))
    cache.set(heartbeats.BEAT, time.time() - 310)
    page = text(sign_in(ada).get("/problems/self-check/"))
    assert "Self-check 1 problem" in page
    assert page.index("No beat process has reported") < page.index("PostgreSQL")


def test_a_refused_address_leads_to_its_person(ada, ann):
    error = "The mail server answered 550 <b>no such user</b>"
    outbox.put("mail", {"to": ann.email})
    OutboxMessage.objects.update(given_up_at=timezone.now(), last_error=error)
    [row] = [row for row in sign_in(ada).get("/problems/").context["rows"] if row.name == "The registry: Deliveries"]
    page = sign_in(ada).get(row.url)
    assert f"The last e-mail to {ann.email} was not delivered." in text(page)
    assert "550 &lt;b&gt;no such user" in page.content.decode()


@pytest.mark.long("monitoring")
def test_a_failing_mail_server_is_broken_now_and_shows_on_the_pages_of_those_who_wait(ada, ann):
    outbox.put("mail", {"to": ann.email})
    OutboxMessage.objects.update(attempts=1, last_error="The mail server can't be used: timed out")
    [row] = sign_in(ada).get("/problems/").context["broken_rows"]
    assert "timed out. Check EMAIL_URL" in f"{row.worst.title} {row.worst.detail}"
    assert "is still waiting" in text(sign_in(ada).get(f"/people/{ann.pk}/"))
    assert "is still waiting" not in text(sign_in(ada).get(f"/people/{ada.pk}/"))
