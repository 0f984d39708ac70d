"""A confirmed import runs once, in the request or in the worker, and a step that fails leaves nothing."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from celery.exceptions import SoftTimeLimitExceeded
from django.db import OperationalError, connection

from registry import tasks
from registry.authoring import integrations, uploads
from registry.design.record.findings import Problem
from registry.importing import runs
from registry.models import Event, ImportRun, Integration, Person
from registry.support import origin
from registry.support.errors import Conflict, Invalid

pytestmark = pytest.mark.quick
LARGE = 26


class NameImport:
    """Creates an integration for each name, all or nothing."""

    def __init__(self, upload, answers):
        self.names = answers["names"]

    def do_step(self, outcome, report_progress, *, by):
        outcome["seen_before"] = Integration.objects.count()
        for done, name in enumerate(self.names, 1):
            integrations.create(name=name, slug=name, by=by)
            report_progress(done)
        self.end()
        return False

    def end(self):
        pass


@pytest.fixture
def upload(ann, monkeypatch):
    monkeypatch.setitem(runs._IMPORTS, "names", NameImport)
    return uploads.store(b"names", filename="names.txt", format="names", by=ann)


def start(upload, *names, total=1):
    return runs.start(upload, "names", {"names": names}, total=total)


def fail_with(monkeypatch, error):
    def end(self):
        raise error

    monkeypatch.setattr(NameImport, "end", end)


def test_a_second_press_gets_the_first_run_and_other_answers_a_new_one(upload):
    first = start(upload, "one")
    assert first.finished_at and runs.build_refusal(first) is None
    second = start(upload, "one")
    assert (second.pk, second.outcome, second.refusal_json) == (first.pk, {"seen_before": 0}, "")
    assert start(upload, "two").outcome == {"seen_before": 1}


def test_the_worker_does_a_large_import_as_if_in_the_request(upload, ann):
    token = origin.current.set(origin.Origin(ip="192.0.2.7", request_id="press-1"))
    run = start(upload, "one", "two", total=LARGE)
    origin.current.reset(token)
    assert (run.finished_at, runs.load_progress(run), Integration.objects.count()) == (None, None, 0)
    assert start(upload, "three").pk == run.pk
    tasks.continue_imports()
    assert sorted(Integration.objects.values_list("slug", flat=True)) == ["one", "two"]
    event = Event.objects.get(chain="one")
    assert (event.actor, event.origin_ip, event.request_id) == (ann, "192.0.2.7", "press-1")


@pytest.mark.parametrize(
    "error", [Conflict("It has changed.", "Look again."), Invalid([Problem("a\0", "is bad", "No.")])]
)
def test_a_refused_step_leaves_nothing_and_can_be_tried_again(upload, monkeypatch, error):
    with monkeypatch.context() as patch:
        fail_with(patch, error)
        run = start(upload, "one")
    refusal = runs.build_refusal(run)
    assert vars(refusal) == vars(error)
    assert (run.outcome, Integration.objects.count()) == ({}, 0)
    assert runs.build_refusal(start(upload, "one")) is None
    assert Integration.objects.count() == 1


def test_an_import_that_exceeds_the_time_of_a_task_is_refused(upload, monkeypatch):
    fail_with(monkeypatch, SoftTimeLimitExceeded())
    start(upload, "one", total=LARGE)
    runs.continue_all()
    assert "took too long" in ImportRun.objects.get().refusal_json


@pytest.mark.parametrize(("error", "is_repeated"), [(OperationalError(), True), (KeyError(), False)])
def test_a_step_is_only_repeated_after_an_error_of_the_database(upload, monkeypatch, error, is_repeated):
    start(upload, "one", total=LARGE)
    with monkeypatch.context() as patch:
        fail_with(patch, error)
        with pytest.raises(type(error)):
            runs.continue_all()
    runs.continue_all()
    assert Integration.objects.exists() == is_repeated
    assert ("An unexpected error" in ImportRun.objects.get().refusal_json) != is_repeated


def test_nothing_is_imported_for_a_deactivated_person(upload, ann):
    start(upload, "one", total=LARGE)
    Person.objects.filter(pk=ann.pk).update(is_active=False)
    runs.continue_all()
    assert "is deactivated" in ImportRun.objects.get().refusal_json
    assert not Integration.objects.exists()


@pytest.mark.slow
def test_the_worker_has_the_limits_of_an_external_user(upload, ann, zoe):
    zoe.groups.set(ann.groups.all())
    integrations.create(name="Foreign", slug="foreign", by=Person.objects.get(pk=zoe.pk))
    Person.objects.filter(pk=ann.pk).update(is_external=True)
    start(upload, total=LARGE)
    runs.continue_all()
    assert ImportRun.objects.get().outcome == {"seen_before": 0}


def test_the_last_release_can_delete_an_upload_that_has_a_run(upload):
    start(upload)
    with connection.cursor() as cursor:
        cursor.execute("DELETE FROM registry_upload")
    connection.check_constraints()
    assert not ImportRun.objects.exists()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_running_step_shows_its_progress_and_holds_up_nobody(upload, monkeypatch):
    is_written, may_commit = threading.Event(), threading.Event()

    def wait(self):
        is_written.set()
        assert may_commit.wait(30)

    def work():
        try:
            runs.continue_all()
        finally:
            connection.close()

    monkeypatch.setattr(NameImport, "end", wait)
    run = start(upload, "one", "two", total=LARGE)
    with ThreadPoolExecutor() as pool:
        worker = pool.submit(work)
        assert is_written.wait(30)
        runs.continue_all()
        seen = (start(upload, "one", "two", total=LARGE).pk, runs.load_progress(run), Integration.objects.count())
        may_commit.set()
        worker.result()
    assert seen == (run.pk, 2, 0)
    assert (Integration.objects.count(), ImportRun.objects.get().refusal_json) == (2, "")


@pytest.mark.slow
def test_later_uploads_do_not_end_a_waiting_import(upload, ann):
    start(upload, "first", total=LARGE)
    for number in range(uploads.MAX_UPLOADS):
        uploads.store(b"other", filename=f"{number}.txt", format="names", by=ann)

    tasks.continue_imports()

    assert Integration.objects.get().slug == "first"
