"""Closed messages are deleted with their redrives, unless something open still belongs to them."""

from datetime import timedelta

import pytest
from django.db import connection
from django.utils import timezone

from registry.dead_letters import deleting, ledger
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, Event, RedriveJob
from tests import letters as factories
from tests.registry.dead_letters.redrives.redriving import drive


@pytest.mark.long("dead_letters")
def test_only_old_closed_letters_are_deleted(as_owner, source, start_redrive):
    def close(letter, state):
        letter.refresh_from_db()
        assert ledger.move(letter, state)
        payloads.delete([letter.pk])

    redriven = factories.create_letter(source)
    assert drive(start_redrive(redriven)).state == "finished"
    close(redriven, "returned")
    again = factories.create_letter(source, root=redriven, parent=redriven, redrive_count=1)
    discarded, with_payload, waiting = (factories.create_letter(source) for _ in range(3))
    close(discarded, "discarded")
    ledger.move(with_payload, "discarded")
    now, day = timezone.now(), timedelta(days=1)

    assert deleting.delete_closed(before=now - day) == 0
    assert deleting.delete_closed(before=now + day) == 1
    assert RedriveJob.objects.exists()
    close(again, "discarded")
    assert deleting.delete_closed(before=now + day) == 2
    assert set(DeadLetter.objects.all()) == {with_payload, waiting}
    assert not RedriveJob.objects.exists()
    assert Event.objects.filter(kind__in=("letter.deleted", "redrive.deleted")).count() == 3
    connection.check_constraints()
