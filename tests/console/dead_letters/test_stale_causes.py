"""An address that names a cause must not call its messages gone after they were regrouped."""

import pytest
from django.urls import reverse

from registry.dead_letters import actions
from registry.dead_letters.collection import refreshing
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import read_count, select


@pytest.fixture
def letter(queue):
    queue.allow()
    return queue.fail(*({"body": "{}", "x-error": "no stock", "x-came-from": queue.topic} for _ in range(3)))


def map_origin(queue):
    page = queue.browser.get(reverse("source-conventions", args=[queue.key]))
    queue.press(page, "conventions", origin_header="x-came-from")
    refreshing.refresh_all()


@pytest.mark.long("dead_letters")
def test_an_old_address_leads_to_the_current_causes_and_keeps_its_message(queue, letter):
    map_origin(queue)
    assert not queue.source.letters.filter(group=letter.group_id).exists()
    for url in (queue.url, reverse("redrive-new", args=[queue.key])):
        page = queue.browser.get(url, {"group": letter.group_id, "message": letter.pk - 1}, follow=True)
        assert read_count(page) == 3 and "These are the current causes" in text(page)
        assert select(page, "#pane")[0]["data-message"] == str(letter.pk - 1)


def test_a_cause_whose_messages_were_dealt_with_stays_chosen(queue, letter):
    keys = queue.source.letters.values_list("pk", flat=True)
    actions.archive(queue.source, keys, reason="Not needed", by=queue.person)
    assert queue.browser.get(queue.url, {"group": letter.group_id}).status_code == 200
    assert "Nothing to redrive" in text(queue.open_dialog(group=letter.group_id))
