"""The pages say what the ID of an edited message means for consumers that skip duplicates."""

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import destinations, edits
from registry.dead_letters.redrives import results
from registry.models import Environment, RedriveJob
from tests import background
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.dialog_steps import add_letters, open_dialog, send
from tests.console.dead_letters.dialog_steps import lead as lead
from tests.console.dead_letters.team_source import TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import source as source
from tests.console.dead_letters.team_source import valkey as valkey
from tests.on_call import ops_on_call as ops_on_call

pytestmark = pytest.mark.long("dead_letters")
SKIPPED = "A consumer that has already processed this ID skips the message"
NOT_KNOWN = "it isn't known whether the edit was applied"
DOUBLED = "1 edited message has a new ID, which defeats deduplication"


@pytest.fixture(params=[{"message-id": "ev-1"}, {}], ids=["own ID", "generated ID"])
def letter(source, valkey, lead, request):
    destinations.add(source, topic=TOPIC, by=lead)
    add_letters(valkey, source, 1, **{"kafka_dlt-original-topic": TOPIC}, **request.param)
    return source.letters.latest("pk")


def edit(letter, by, body='{"extra": 7}', **options):
    headers = [(header.name, header.value) for header in edits.start(letter, by=by).headers]
    return edits.edit(letter, body=body, headers=headers, reason="Wrong number", by=by, **options)


def read_page(person, name, key):
    return text(sign_in(person).get(reverse(name, args=[key])))


@pytest.mark.parametrize("is_new_event", [False, True])
def test_a_report_does_not_show_that_an_edit_with_the_old_id_was_applied(source, letter, lead, is_new_event):
    edit(letter, lead, is_new_event=is_new_event)
    dialog = open_dialog(lead, source, letters=letter.pk)
    assert (SKIPPED in text(dialog), DOUBLED in text(dialog)) == (not is_new_event, is_new_event)
    assert NOT_KNOWN not in read_page(lead, "letter", letter.pk)
    send(lead, dialog)
    background.drive_redrives()
    assert results.record_report([letter.pk], timezone.now()) == 1
    for page in (read_page(lead, "redrive", RedriveJob.objects.get().pk), read_page(lead, "letter", letter.pk)):
        assert (SKIPPED in page, NOT_KNOWN in page) == (not is_new_event, not is_new_event)


def test_the_approver_sees_a_new_id_that_an_earlier_edit_gave(source, letter, lead, zoe):
    Environment.objects.update(second_person="always")
    first = edit(letter, lead, is_new_event=True)
    edit(letter, lead, '{"extra": 8}', base=first.pk, seen=first.pk)
    dialog = open_dialog(lead, source, origin=TOPIC)
    send(lead, dialog, reason="Corrected")
    assert background.drive_redrives() == 0
    for page in (text(dialog), read_page(zoe, "redrive", RedriveJob.objects.get().pk)):
        assert DOUBLED in page and "processes the event twice" in page and "New ID" in page
        assert SKIPPED not in page


def test_the_list_of_a_redrive_shows_the_body_that_is_sent(letter, source, lead):
    edit(letter, lead)
    send(lead, open_dialog(lead, source, letters=letter.pk))
    background.drive_redrives()
    page = text(sign_in(lead).get(reverse("redrive", args=[RedriveJob.objects.get().pk]), {"show": "edited"}))
    assert '"extra": 7' in page and '"extra": 0' not in page
