"""Each schedule that is understood is watched from the upgrade on. The judge is who is told of which run."""

from datetime import timedelta
from importlib import import_module

import pytest
from django.db import connection
from django.utils import timezone

from registry.design.definitions.due_times import Timing
from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries import excuses, folders, settling
from registry.models import FileFeed, FileRun, Integration, SyntheticCheck
from registry.operations import upgrade_schedules
from registry.outgoing.outgoing_http import RequestError
from tests.overviews.clearing import Clearing, list_notified
from tests.overviews.company import Company

MIGRATION = import_module("registry.migrations.0182_watch_all_schedules")
UNWATCHED = "Mo-Su 02:00 UTC"

pytestmark = pytest.mark.slow


@pytest.fixture
def clearing(ada, ann, zoe, monkeypatch):
    return Clearing(Company(ada, ann, zoe), monkeypatch)


def upgrade():
    with connection.cursor() as cursor:
        cursor.execute(MIGRATION.NOTE_UPGRADE)
    upgrade_schedules.begin_watching()


def list_missed_days(clearing):
    settling.settle_due()
    runs = FileRun.objects.filter(feed__environment__slug="production", outcome__in=("late", "missing"))
    return sorted((run.due_at - clearing.midnight).days for run in runs)


@pytest.mark.parametrize("schedule", [UNWATCHED, "Mon-Sat; Sundays"])
def test_only_runs_after_the_upgrade_are_missed(clearing, schedule):
    clearing.release(schedule=schedule)
    clearing.report()
    clearing.set_clock(3, 5)
    upgrade()
    clearing.go_to(3, 6)
    assert (list_missed_days(clearing), list_notified()) == ([], [])
    clearing.set_clock(4, 5)
    # Each later start runs it too.
    upgrade_schedules.begin_watching()
    clearing.go_to(4, 5)
    assert list_missed_days(clearing) == [4]
    assert list_notified()


def test_a_first_report_after_the_upgrade_makes_no_earlier_run_late(clearing):
    clearing.release(schedule=UNWATCHED)
    clearing.set_clock(3, 5)
    upgrade()
    clearing.report()
    clearing.go_to(3, 6)
    assert (list_missed_days(clearing), list_notified()) == ([], [])


@pytest.mark.parametrize(
    "definition", [{}, {"schedule": "Mon-Sun"}, {"schedule": UNWATCHED, "file_expected": "each_day"}]
)
def test_a_watched_schedule_keeps_the_runs_that_were_due_during_the_upgrade(clearing, definition):
    clearing.release(**definition)
    clearing.report()
    clearing.set_clock(2, 5)
    upgrade()
    assert list_missed_days(clearing) == [1, 2]


def test_a_folder_check_only_counts_the_runs_after_the_upgrade(clearing, ada):
    clearing.release(schedule=UNWATCHED)
    integration, production = Integration.objects.get(), clearing.company.production
    place = {"integration": integration, "environment": production, "contract": "alpha-beta"}
    SyntheticCheck.objects.create(**place, started_by=ada, started_at=timezone.now())
    listing = folders.Listing([("old.dat", timezone.now())], "")
    clearing.set_clock(9, 5)
    upgrade()
    assert FileFeed.objects.filter(**place).exists()
    [periods] = excuses.load_periods([integration.pk]).values()
    request = SyntheticRequest("LIST", "", "", "", 1, timing=Timing(UNWATCHED, "04:00 UTC"), excused=tuple(periods))
    folders.require_recent(request, listing, timezone.now() + timedelta(days=1))
    with pytest.raises(RequestError):
        folders.require_recent(request, listing, timezone.now() + timedelta(days=2))
