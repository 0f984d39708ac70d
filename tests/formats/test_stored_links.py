"""Stored notices and unsent mails link to today's pages."""

from importlib import import_module

from django.utils import timezone

from registry.models import Notice, OutboxMessage
from tests import database
from tests.console.browsing import sign_in

REWRITE = import_module("registry.migrations.0167_links_to_moved_pages").REWRITE
BASE = "/integrations/orders-to-payments"
NEW_LINKS = {
    f"{BASE}/descriptions/": f"{BASE}/design/#descriptions",
    f"{BASE}/monitoring/": f"{BASE}/?show=checks#checks",
    f"{BASE}/observations/": f"{BASE}/?show=observed#observed",
}


def rewrite():
    with database.as_owner() as cursor:
        cursor.execute(REWRITE)


def test_notices_lead_to_the_sections_that_replaced_their_pages(approved, ann):
    links = NEW_LINKS | {url: url for url in (f"{BASE}/monitoring/checks/staging/api/", "/integrations/monitoring/")}
    notices = {url: Notice.objects.create(person=ann, kind="test", url=url, at=timezone.now()) for url in links}

    rewrite()

    assert {url: Notice.objects.get(pk=notice.pk).url for url, notice in notices.items()} == links
    browser = sign_in(ann)
    assert [browser.get(url).status_code for url in NEW_LINKS.values()] == [200, 200, 200]


def test_only_unsent_mails_get_the_new_links(db):
    def write(links):
        return "\n\n".join(f"Look at this:\n\nhttps://registry.example{link}" for link in links)

    now = timezone.now()
    mail = {"to": "ann@example.com", "text": write(NEW_LINKS)}
    for delivered_at in (None, now):
        OutboxMessage.objects.create(
            kind="mail", payload=mail, created_at=now, next_attempt_at=now, delivered_at=delivered_at
        )

    rewrite()

    assert [message.payload for message in OutboxMessage.objects.all()] == [
        mail | {"text": write(NEW_LINKS.values())},
        mail,
    ]
