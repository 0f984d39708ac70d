"""Carries an action out record by record. Each step is one transaction, so a run goes on after any crash."""

import logging
import time
from collections.abc import Callable, Mapping
from datetime import timedelta
from typing import Any

from celery.exceptions import SoftTimeLimitExceeded
from django.core import signing
from django.db import InterfaceError, OperationalError, transaction
from django.utils import timezone

from registry.access import scoping
from registry.background import acting, queues
from registry.change_sets import drafts, steps
from registry.design.change_sets.edits import DoesNotFit
from registry.models import ChangeSet, ChangeSetEntry, ChangeSetRun, ChangeSetStep, Person
from registry.notifications import change_set_notices
from registry.review import grouping
from registry.support import origin
from registry.support.errors import DomainError, Invalid

log = logging.getLogger(__name__)

Action = ChangeSetRun.Action
TASK = "registry.tasks.continue_change_sets"
MAX_WAIT = timedelta(days=1)
_STEPS: dict[str, Callable[..., None]] = {
    Action.PREVIEW: steps.preview,
    Action.SUBMIT: steps.submit,
    Action.SIGN: steps.sign,
    Action.WITHDRAW: steps.withdraw,
    Action.PROMOTE: steps.promote,
    Action.ROLL_BACK: steps.roll_back,
}
_DRAFT_STEPS: dict[str, Callable[..., None]] = _STEPS | {Action.PREVIEW: drafts.preview, Action.SUBMIT: drafts.submit}


@transaction.atomic
def queue(change_set: ChangeSet, action: Action, arguments: Mapping[int, Any], *, by: Person) -> ChangeSetRun:
    """Store a step for each entry in `arguments`. Call `begin` after the transaction."""
    request = origin.current.get()
    run = ChangeSetRun.objects.create(
        change_set=change_set,
        action=action,
        by=by,
        origin={"ip": request.ip, "request_id": request.request_id},
        token_prefix=request.token_prefix,
        requested_at=timezone.now(),
    )
    ChangeSetStep.objects.bulk_create(
        ChangeSetStep(run=run, entry_id=key, signed_arguments=_build_signer(run, key).sign_object(own_arguments))
        for key, own_arguments in arguments.items()
    )
    return run


def _build_signer(run: ChangeSetRun, entry_id: int) -> signing.TimestampSigner:
    """Return what signs the stored arguments of a step.

    Whoever can only write to the database must not be able to order a signature in somebody's name.
    """
    return signing.TimestampSigner(salt=f"change-set/{run.pk}/{run.action}/{run.by_id}/{entry_id}")


def begin(run: ChangeSetRun) -> ChangeSetRun:
    """Carry a small run out now, and leave a large one to the worker."""
    if run.steps.count() > acting.MAX_IN_REQUEST:
        queues.wake_worker(TASK)
        return run
    while advance(run.pk):
        pass
    return run


def continue_all() -> None:
    """Give the unfinished runs a step each in turn, so that a large one doesn't hold up the others."""
    deadline = time.monotonic() + acting.TURN_S
    while keys := list(ChangeSetRun.objects.filter(finished_at=None).values_list("pk", flat=True)):
        outcomes = [advance(key, waits=False) for key in keys]
        if not any(outcomes):
            return
        if time.monotonic() > deadline:
            queues.wake_worker(TASK)
            return


@transaction.atomic
def advance(run_id: int, *, waits: bool = True) -> bool:
    """Do the next step, or finish the run. Return whether there was a step."""
    unfinished = ChangeSetRun.objects.filter(pk=run_id, finished_at=None).select_related("by", "change_set")
    run = unfinished.select_for_update(no_key=True, of=("self",), skip_locked=not waits).first()
    if run is None:
        return False
    step = run.steps.filter(done_at=None).select_related("entry__integration").order_by("pk").first()
    request = origin.Origin(**run.origin, token_prefix=run.token_prefix)
    with acting.act_for(run.by, request), scoping.lift_limits():
        if step is None:
            _finish(run)
            return False
        step.entry.change_set = run.change_set
        refusal = _attempt(run, step)
    if refusal and run.action in (Action.PREVIEW, Action.SUBMIT):
        ChangeSetEntry.objects.filter(pk=step.entry_id).update(obstacle=refusal)
    run.steps.filter(pk=step.pk).update(done_at=timezone.now(), refusal=refusal, signed_arguments="")
    return True


def _attempt(run: ChangeSetRun, step: ChangeSetStep) -> str:
    """Return why the step was refused, or an empty text."""
    if not run.by.is_active:
        return f"The account of {run.by.name} is deactivated."
    if run.token_prefix and run.by.tokens.filter(prefix=run.token_prefix, revoked_at__isnull=False).exists():
        return "The token of this request was revoked."
    try:
        arguments = _build_signer(run, step.entry_id).unsign_object(step.signed_arguments, max_age=MAX_WAIT)
        actions = _DRAFT_STEPS if run.change_set.submits_drafts else _STEPS
        with transaction.atomic():
            actions[run.action](step.entry, by=run.by, **arguments)
    except signing.BadSignature:
        return "The request has expired. Send it again."
    except DoesNotFit as error:
        return str(error)
    except Invalid as error:
        return " ".join(f"{problem.path}: {problem.message}" for problem in error.problems)
    except DomainError as error:
        return f"{error.message} {error.fix}".strip()
    except OperationalError, InterfaceError, SoftTimeLimitExceeded:
        raise
    except Exception:
        # Otherwise this record would stay first in line for ever.
        log.exception("step %s of change set %s failed", step.pk, run.change_set_id)
        return acting.UNEXPECTED_ERROR
    return ""


def _finish(run: ChangeSetRun) -> None:
    run.finished_at = timezone.now()
    run.save(update_fields=("finished_at",))
    if run.action == Action.SUBMIT:
        grouping.announce(run.change_set, by=run.by)
    if run.action == Action.SIGN:
        change_set_notices.close_change_set_request(run.change_set, run.by)
