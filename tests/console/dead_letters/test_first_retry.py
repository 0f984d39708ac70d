"""Each refusal before a first retry links the step that resolves it, and that step leads back to the retry."""

import pytest
from bs4 import BeautifulSoup
from django.urls import reverse

from registry.dead_letters import destinations
from registry.models import Broker, DeadLetterSource, Environment
from tests import background
from tests.console.browsing import form, sign_in, text
from tests.console.dead_letters.dialog_steps import add_letters, open_dialog, send
from tests.console.dead_letters.dialog_steps import lead as lead
from tests.console.dead_letters.team_source import RETRY, TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import source as source
from tests.console.dead_letters.team_source import valkey as valkey
from tests.on_call import ops_on_call as ops_on_call

pytestmark = pytest.mark.slow


@pytest.fixture
def letter(source, valkey):
    """One of two messages whose headers have the company's own names."""
    Environment.objects.update(second_person="never")
    add_letters(valkey, source, 2, **{"acme-error": "Mailbox full", "acme-from": TOPIC})
    return source.letters.latest("pk")


def follow(person, page, label):
    links = BeautifulSoup(page.content, "html.parser").select("main a")
    [url] = [str(link["href"]) for link in links if " ".join(link.get_text().split()) == label]
    return sign_in(person).get(url.partition("#")[0])


def submit(person, page, name, **fields):
    return sign_in(person).post(page.wsgi_request.get_full_path(), form(page, name) | fields, follow=True)


@pytest.mark.long("dead_letters")
def test_setting_a_destination_returns_to_the_same_messages(source, letter, valkey, lead):
    page = follow(lead, open_dialog(lead, source, group=letter.group_id), "Set a destination")
    assert "dead-letter queue itself" in text(submit(lead, page, "add", topic=source.place))
    dialog = submit(lead, page, "add", topic=RETRY)
    assert "Redrive 2 messages" in text(dialog) and f"2 to {RETRY}" in text(dialog)
    assert "Nothing was sent" in text(send(lead, dialog, **{"to:none": ""})), "The form counts, not the link."
    assert send(lead, dialog).status_code == 302
    assert background.drive_redrives() == valkey.xlen(RETRY) == 2


def test_someone_on_call_passes_the_link_to_a_lead_who_cannot_retry(source, letter, valkey, ops_on_call, paul):
    dialog = open_dialog(ops_on_call, source, group=letter.group_id)
    assert f"Ask an administrator or a lead of {source.owner.name} to set a destination" in text(dialog)
    page = follow(ops_on_call, dialog, "set a destination")
    assert "Send them a link to this page" in text(page)
    saved = submit(paul, page, "add", topic=RETRY)
    assert f"{RETRY} is a destination now" in text(saved) and "Back to the redrive" not in text(saved)
    send(ops_on_call, follow(ops_on_call, page, "Back to the redrive"))
    assert background.drive_redrives() == valkey.xlen(RETRY) == 2


@pytest.mark.long("dead_letters")
def test_a_misspelled_destination_is_replaced_on_the_way(source, letter, lead):
    page = follow(lead, open_dialog(lead, source, group=letter.group_id), "Set a destination")
    page = follow(lead, submit(lead, page, "add", topic="misspelled"), "change the destination")
    page = submit(lead, page, "", remove=source.destinations.get().pk)
    assert "Redrive 2 messages" in text(submit(lead, page, "add", topic=TOPIC))


@pytest.mark.parametrize("topic", [TOPIC, "misspelled"], ids=["known", "misspelled"])
def test_saving_a_destination_warns_if_the_broker_lacks_it(source, lead, topic):
    page = submit(lead, sign_in(lead).get(f"/dead-letters/{source.pk}/destinations/"), "add", topic=topic)
    assert (f"The broker doesn't have {topic}." in text(page)) == (topic == "misspelled")


@pytest.mark.long("dead_letters")
def test_a_source_that_is_switched_off_links_its_settings(source, lead, ops_on_call):
    destinations.add(source, topic=TOPIC, by=lead)
    DeadLetterSource.objects.update(is_active=False)
    assert f"a lead of {source.owner.name} to select In use" in text(open_dialog(ops_on_call, source, origin=TOPIC))
    page = follow(lead, open_dialog(lead, source, origin=TOPIC), "the source's settings")
    assert "3 to" in text(dialog := submit(lead, page, "settings", is_active="on"))
    assert send(lead, dialog).status_code == 302


def test_a_broker_that_is_switched_off_or_does_not_answer_links_its_settings(source, lead):
    destinations.add(source, topic=TOPIC, by=lead)
    Broker.objects.update(url="redis://127.0.0.1:1")
    assert "ask an administrator to edit the broker" in text(open_dialog(lead, source, origin=TOPIC))
    Broker.objects.update(is_active=False)
    assert "Ask an administrator to select In use in the broker's" in text(open_dialog(lead, source, origin=TOPIC))


@pytest.mark.parametrize("target", ["https://example.com/dead-letters/", "nowhere", ""])
def test_a_way_back_that_leads_elsewhere_is_ignored(source, lead, target):
    url = reverse("source-destinations", args=[source.pk])
    assert "Back to the redrive" not in text(sign_in(lead).get(url, {"next": target}))
    assert sign_in(lead).post(f"{url}?next={target}", {"topic": TOPIC})["Location"] == url


@pytest.mark.long("dead_letters")
def test_an_unknown_cause_leads_through_the_conventions_to_the_retry(source, letter, lead, ops_on_call):
    letter_url, source_url = reverse("letter", args=[letter.pk]), reverse("source", args=[source.pk])
    for url in (source_url, reverse("cause", args=[source.pk, letter.group_id]), letter_url):
        assert "under Header mapping" in text(sign_in(ops_on_call).get(url))
        assert "writes its error: Header mapping" in text(sign_in(lead).get(url))
    page = follow(lead, sign_in(lead).get(letter_url), "Header mapping")
    saved = submit(lead, page, "conventions", error_message_header="acme-error", origin_header="acme-from")
    assert "Mailbox full" in text(follow(lead, saved, "Back to the queue"))
    assert "Cause not known" not in text(sign_in(lead).get(letter_url))
    letter.refresh_from_db()
    assert f"2 to {TOPIC}" in text(open_dialog(lead, source, group=letter.group_id))


@pytest.mark.long("dead_letters")
def test_sent_messages_say_what_they_wait_for(source, lead):
    send(lead, open_dialog(lead, source, origin=TOPIC))
    background.drive_redrives()
    for url in (
        reverse("source", args=[source.pk], query={"state": "retrying"}),
        reverse("letter", args=[source.letters.earliest("pk").pk]),
    ):
        assert "has taken it, and it hasn't come back for at least 10 minutes" in text(sign_in(lead).get(url))
