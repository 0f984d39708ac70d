"""Carries out a confirmed import: a small one in the request, and a large one in the worker.

Each step is one transaction, so a run goes on after any crash. An import that is all or nothing has a single step.
"""

import json
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Protocol

import redis
from celery.exceptions import SoftTimeLimitExceeded
from django.core.cache import cache
from django.db import InterfaceError, OperationalError, transaction
from django.utils import timezone

from registry.authoring import uploads
from registry.background import acting, queues
from registry.design.record.findings import Problem
from registry.importers.sheets.editors import Editor
from registry.importing import document_batches, document_drafts, sheet_imports, sheet_runs
from registry.models import ImportRun, Person, Upload, sql
from registry.support import origin
from registry.support.errors import DomainError, Invalid

TASK = "registry.tasks.continue_imports"
TOO_LONG = DomainError("The import took too long.", "Import the file in several parts.")
# Locking the run's row would show all rows to an external user, as any write does.
_LOCK = "SELECT true AS is_locked FROM pg_advisory_xact_lock(hashtext('import'), hashtext(%(run)s))"
_TRY_LOCK = "SELECT pg_try_advisory_xact_lock(hashtext('import'), hashtext(%(run)s)) AS is_locked"


class Import(Protocol):
    """One kind of import. It is built from the upload and the answers, anew for each turn of the worker."""

    def do_step(self, outcome: dict[str, Any], report_progress: Callable[[int], None], *, by: Person) -> bool:
        """Check the rights, do the next part, and note it in `outcome`. Return whether more steps follow.

        `report_progress` takes the number of finished documents or rows, and shows it at once. A DomainError undoes
        this step, and ends the run as refused.
        """
        ...


type Imports = dict[str, Callable[[Upload, dict[str, Any]], Import]]
_IMPORTS: Imports = {
    document_batches.FORMAT: document_drafts.BatchImport,
}


def include_sheets(load_editor: Callable[[], Editor]) -> Imports:
    """Return all kinds of import. Sheets need the editor, which belongs to a higher layer."""
    return _IMPORTS | {sheet_imports.FORMAT: partial(sheet_runs.SheetImport, load_editor)}


def start(
    upload: Upload, kind: str, answers: Mapping[str, Any], *, total: int, imports: Imports = _IMPORTS
) -> ImportRun:
    """Import `total` documents or rows in the uploader's name. The run is finished unless the worker has it.

    A second press gets the run of the first. Only other answers, or a press after a refusal, start a new run.
    """
    run = _queue(upload, kind, answers, total)
    if run.finished_at:
        return run
    if run.total > acting.MAX_IN_REQUEST:
        queues.wake_worker(TASK)
        return run
    _advance(run, imports, waits=True, deadline=float("inf"))
    return find(upload) or run


def find(upload: Upload) -> ImportRun | None:
    run = ImportRun.objects.filter(upload=upload).first()
    if run:
        run.upload = upload
    return run


def load_progress(run: ImportRun) -> int | None:
    """Return how many documents or rows are done, or None if no worker has said so."""
    with suppress(redis.RedisError):
        done: int | None = cache.get(_build_progress_key(run))
        return done
    return None


def build_refusal(run: ImportRun) -> DomainError | None:
    """Return the error that ended the run."""
    if not run.refusal_json:
        return None
    refusal = json.loads(run.refusal_json)
    if refusal["problems"]:
        return Invalid([Problem(*problem) for problem in refusal["problems"]], refusal["message"])
    return DomainError(refusal["message"], refusal["fix"])


def continue_all(imports: Imports = _IMPORTS) -> None:
    deadline = time.monotonic() + acting.TURN_S
    unfinished = ImportRun.objects.filter(finished_at=None).select_related("upload")
    for key in list(unfinished.order_by("pk").values_list("pk", flat=True)):
        if run := unfinished.filter(pk=key).first():
            _advance(run, imports, waits=False, deadline=deadline)
        if time.monotonic() > deadline:
            queues.wake_worker(TASK)
            return


@transaction.atomic
def _queue(upload: Upload, kind: str, answers: Mapping[str, Any], total: int) -> ImportRun:
    # The second press of a double click waits here, and then finds the run of the first.
    Upload.objects.select_for_update(no_key=True).filter(pk=upload.pk).values("pk").first()
    answers_json = json.dumps(answers)
    if earlier := find(upload):
        is_repeated = earlier.answers_json == answers_json and not earlier.refusal_json
        if is_repeated or earlier.finished_at is None:
            return earlier
        earlier.delete()
    request = origin.current.get()
    return ImportRun.objects.create(
        upload=upload,
        kind=kind,
        answers_json=answers_json,
        total=total,
        origin={"ip": request.ip, "request_id": request.request_id},
        requested_at=timezone.now(),
    )


def _advance(run: ImportRun, imports: Imports, *, waits: bool, deadline: float) -> None:
    """Do steps until the run ends, the time is up, or another process has the run and this one doesn't wait."""
    try:
        with acting.act_for(run.upload.person, origin.Origin(**run.origin)):
            work = imports[run.kind](run.upload, run.answers)
            while _do_step(run, work, waits=waits):
                if time.monotonic() > deadline:
                    return
    except DomainError as error:
        _end_with_error(run, error)
    except SoftTimeLimitExceeded:
        _end_with_error(run, TOO_LONG)
    except OperationalError, InterfaceError:
        # The worker repeats the step when the database is back.
        raise
    except Exception:
        # Otherwise this run would stay first in line until its upload expires.
        _end_with_error(run, DomainError(acting.UNEXPECTED_ERROR))
        raise


@transaction.atomic
def _do_step(run: ImportRun, work: Import, *, waits: bool) -> bool:
    """Return whether this process should do another step."""
    [lock] = sql.select(_LOCK if waits else _TRY_LOCK, run=str(run.pk))
    if not lock.is_locked:
        return False
    stored_run = ImportRun.objects.filter(pk=run.pk)
    current = stored_run.filter(finished_at=None).only("outcome_json").first()
    if current is None:
        return False
    # The person may have lost rights since the last step.
    by = Person.objects.get(pk=run.upload.person_id)
    if not by.is_active:
        raise DomainError(f"The account of {by.name} is deactivated.")
    outcome = current.outcome
    has_more = work.do_step(outcome, partial(_report_progress, run), by=by)
    finished_at = None if has_more else timezone.now()
    stored_run.update(outcome_json=json.dumps(outcome), finished_at=finished_at, refusal_json="")
    return has_more


def _end_with_error(run: ImportRun, error: DomainError) -> None:
    problems = error.problems if isinstance(error, Invalid) else []
    refusal = {
        "message": error.message,
        "fix": error.fix,
        "problems": [(problem.path, problem.message, problem.fix) for problem in problems],
    }
    unfinished = ImportRun.objects.filter(pk=run.pk, finished_at=None)
    unfinished.update(refusal_json=json.dumps(refusal), finished_at=timezone.now())


def _report_progress(run: ImportRun, done: int) -> None:
    """Keep the number in Valkey: in PostgreSQL, nobody would see it before the step's transaction ends."""
    with suppress(redis.RedisError):
        cache.set(_build_progress_key(run), done, uploads.RETENTION.total_seconds())


def _build_progress_key(run: ImportRun) -> str:
    return f"import-progress:{run.upload_id}:{run.pk}"
