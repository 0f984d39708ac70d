"""A killed worker leaves no record of a change set half done, and the next one goes on."""

import os
import random
import signal
import subprocess
import sys

import pytest

from registry.background import acting
from registry.models import ChangeSetRun, ChangeSetStep, Event, Integration, Notice, SignOff
from tests.change_sets import steps
from tests.database import owner_url

pytestmark = [pytest.mark.faults, pytest.mark.long("kills"), pytest.mark.django_db(transaction=True)]
RECORDS = 8
UNTOUCHED = ("1.0", "approved", 5, 3, 1)
SUBMITTED = ("1.1", "in_review", 1, 0, 2)
NEARLY_SIGNED = ("1.1", "in_review", 4, 0, 2)
RELEASED = ("1.1", "approved", 5, 3, 2)


def describe(integration):
    newest = integration.current
    return (
        newest.version,
        newest.state,
        SignOff.objects.filter(review__revision=newest).count(),
        integration.releases.filter(revision=newest).count(),
        Event.objects.filter(chain=integration.slug, kind="revision.submitted").count(),
    )


def finish_under_kills(workers, before, after):
    """Return the number of kills. Each comes a little later than the last, until a record gets through."""
    chance = random.Random(1)
    run = ChangeSetRun.objects.get(finished_at=None)
    kill_count = last_statement = done_count = 0
    while ChangeSetRun.objects.filter(finished_at=None).exists():
        last_statement += chance.randint(1, 40)
        print(last_statement, file=workers.stdin, flush=True)
        exit_code = int(workers.stdout.readline())
        assert exit_code in (0, -signal.SIGKILL)
        kill_count += exit_code != 0
        done = set(run.steps.exclude(done_at=None).values_list("entry__integration", flat=True))
        for integration in Integration.objects.all():
            assert describe(integration) == (after if integration.pk in done else before)
        if len(done) > done_count:
            last_statement, done_count = 0, len(done)
    assert done_count == RECORDS
    return kill_count


def test_a_set_is_submitted_and_approved_under_kills(catalog, ann, cora, paul, ivy, zoe, sign, monkeypatch):
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    for number in range(RECORDS):
        steps.add_approved(f"r{number}", ann, sign)
    Notice.objects.all().delete()
    steps.start(ann)
    command = [sys.executable, "-m", "tests.faults.change_set_worker"]
    variables = os.environ | {"DATABASE_URL": owner_url()}
    with subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as workers:
        steps.send_preview(ann)
        kill_count = finish_under_kills(workers, UNTOUCHED, SUBMITTED)
        assert sorted(Notice.objects.values_list("person__username", flat=True)) == ["cora", "ivy", "paul", "zoe"]
        steps.sign_all(cora, paul, ivy)
        steps.post(zoe, "sign/", {"chosen": steps.list_boxes(steps.open_page(zoe))})
        kill_count += finish_under_kills(workers, NEARLY_SIGNED, RELEASED)
    print(f"{kill_count} kills")
    assert kill_count > 4 * RECORDS
    assert not ChangeSetStep.objects.exclude(refusal="").exists()
