"""The pages of a night, on a phone: an outage fits the first screen, and a redrive is short."""

from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone
from playwright.sync_api import expect

from registry.dead_letters.brokers import BrokerMessage
from registry.releases.instances import Counters
from tests import letters
from tests.e2e.sessions import open_as
from tests.e2e.streams import design_document as design_document
from tests.e2e.streams import stream as stream
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import run_cycles, wait
from tests.reporting import SLUG, send_report

pytestmark = [pytest.mark.browser, pytest.mark.long("browser"), pytest.mark.django_db(transaction=True)]


@pytest.fixture
def phone(context):
    page = context.new_page()
    page.set_viewport_size({"width": 390, "height": 664})
    return page


def test_an_outage_and_its_first_action_fit_the_first_screen(live_server, phone, approved, oncall, picture):
    open_as(phone, live_server.url, oncall)
    for name, failures in (("pod-a", 0), ("pod-b", 40)):
        counters = {"payments-api": Counters(40, failures, timeouts=failures)}
        send_report(name, started_at=timezone.now() - timedelta(seconds=30), counters=counters)
    for name, path in (("problems", "/problems/"), ("banner", f"/integrations/{SLUG}/")):
        phone.goto(live_server.url + path)
        picture(phone, f"outage-{name}")
        menu = phone.locator(".outage summary")
        expect(menu).to_be_in_viewport(ratio=1)
        menu.click()
        expect(phone.get_by_role("link", name="Wait longer")).to_be_in_viewport(ratio=1)
    phone.get_by_role("link", name="Wait longer").click()
    phone.get_by_label("Seconds to wait").fill("4")
    picture(phone, "wait-longer")
    phone.get_by_role("button", name="Wait longer").click()
    expect(phone.get_by_text("Calls wait longer in Production until")).to_be_visible()


def test_a_redrive_has_at_most_250_words(live_server, phone, approved, stream, oncall, picture):
    source = redriving.create_source(approved, stream.name, by=oncall)
    for number in range(60):
        letters.create_letter(source, body=b'{"order": %d}' % number)
    job = run_cycles(redriving.start_redrive(source, by=oncall))
    open_as(phone, live_server.url, oncall)

    def read_page(name):
        phone.goto(live_server.url + reverse("redrive", args=[job.pk]))
        picture(phone, f"redrive-{name}")
        words = phone.locator("main").inner_text().split()
        assert len(words) <= 250
        return " ".join(words)

    assert "Sending a few first" in read_page("sending")
    wait()
    assert "Needs you" in read_page("asking")
    stream.consume()
    assert redriving.drive(run_cycles(job)).state == "finished"
    letters.collect(source, BrokerMessage("900", b"{}", message_id=source.letters.earliest("pk").wire_id))
    words = read_page("finished")
    assert words.index("59 of 60 taken, and not back") < words.index("failed again")
    phone.get_by_role("link", name="Show the 1 that failed again").click()
    expect(phone.locator("#items tbody tr")).to_be_visible()


def test_single_events_of_a_webhook_are_folded(live_server, phone, ada, picture):
    open_as(phone, live_server.url, ada)
    phone.goto(live_server.url + reverse("webhook-new"))
    picture(phone, "webhook")
    expect(phone.locator("main").get_by_role("checkbox")).to_have_count(6)
