"""One row for each kind of notice. `notify` only sends these."""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from enum import Enum, auto
from typing import Any

from django.db.models import QuerySet

from registry.access.permissions import (
    may_change,
    may_comment,
    may_decide_reorganisations,
    may_edit,
    may_end_override,
    may_manage_catalog,
    may_override,
    may_read,
    may_redrive,
    may_release,
)
from registry.models import Notice, Person
from registry.notifications import later_news, waiting_work
from registry.notifications.task_kinds import TaskKind


class Nature(Enum):
    """How the inbox shows a notice."""

    NEWS = auto()
    STEP = auto()
    """News until there is a task or a later notice about the same page."""
    REQUEST = auto()
    """It only announces a task. It is no news, also after the task is done."""


NEWS, STEP, REQUEST = Nature
OTHER_TASK, ORDINARY, CAN_WAIT = 15, 50, 99
"""Levels of urgency. What can wait is mailed at once, daily or never, as its reader has chosen."""


@dataclass(frozen=True, slots=True)
class NoticeKind:
    name: str
    """It is stored with each notice, so it never changes."""
    may_be_mailed: Callable[[Person], bool]
    """The right that the reader needs when the e-mail leaves."""
    nature: Nature
    urgency: int = ORDINARY
    """The lowest number comes first in an e-mail, and gives its subject line."""
    _: KW_ONLY
    waits_for: Callable[[Notice], QuerySet[Any]] | None = None
    """Selects the work that it asks for. Once none is left, it isn't mailed."""
    overtaken_by: Callable[[Notice], str] | None = None
    """Says what has happened while the e-mail waited."""
    announces: tuple[TaskKind, ...] = ()
    """Whoever got it needs no second notice of these tasks on the same page."""
    is_task: bool = False
    """The inbox sends it. It is only mailed while the task is there, and never to an auditor."""
    leads_to_change_set: bool = False
    """For a review in a change set, it leads to the set, so that the inbox has one row for it."""
    describes_integration: bool = False
    """Whether its e-mail adds what the integration is. In the inbox, each row would repeat that."""
    is_shown_whole: bool = False
    """Whether the inbox shows all its text, because no page has the rest."""

    @property
    def needs_subject(self) -> bool:
        return bool(self.waits_for or self.overtaken_by or self.describes_integration)


def name_task(task: str) -> str:
    return f"task.{task}"


def _describe_task(task: str, may_be_mailed: Callable[[Person], bool], urgency: int = OTHER_TASK) -> NoticeKind:
    return NoticeKind(name_task(task), may_be_mailed, REQUEST, urgency, is_task=True)


def _may_redrive_or_release(person: Person) -> bool:
    return may_redrive(person) or may_release(person)


# fmt: off
# The columns are the name, the reader's right, the nature and the urgency.
# Reviews
REVIEW_OPENED = NoticeKind("review.opened", may_read, REQUEST, 13, leads_to_change_set=True,
    waits_for=waiting_work.select_reviews_to_sign, announces=(TaskKind.SIGN, TaskKind.SIGN_CHANGE_SET))
REVIEW_REMINDED = NoticeKind("review.reminded", may_read, REQUEST, 14, leads_to_change_set=True,
    waits_for=waiting_work.select_reviews_to_sign, announces=(TaskKind.SIGN, TaskKind.SIGN_CHANGE_SET))
COMMENTS_REMINDED = NoticeKind("review.comments_reminded", may_read, REQUEST, 14,
    waits_for=waiting_work.select_reviews_with_comments, announces=(TaskKind.REPLY,))
REVIEW_ESCALATED = NoticeKind("review.escalated", may_change, STEP, leads_to_change_set=True,
    waits_for=waiting_work.select_reviews)
REVIEW_STUCK = NoticeKind("review.stuck", may_read, STEP,
    waits_for=waiting_work.select_reviews, announces=(TaskKind.STUCK_REVIEW,))
CHANGES_REQUESTED = NoticeKind("review.changes_requested", may_read, STEP, 18, announces=(TaskKind.REVISE,))
REVIEW_WITHDRAWN = NoticeKind("review.withdrawn", may_read, STEP, CAN_WAIT, leads_to_change_set=True)
REVIEW_RESTARTED = NoticeKind("review.restarted", may_read, STEP, CAN_WAIT)
SIGNATURE_WITHDRAWN = NoticeKind("review.signature_withdrawn", may_read, NEWS, CAN_WAIT)
DUE_DATE_CHANGED = NoticeKind("review.due_date_changed", may_read, NEWS, CAN_WAIT)
READER_AGREED = NoticeKind("reader.agreed", may_read, NEWS, CAN_WAIT)
REVIEW_REWORDED = NoticeKind("review.reworded", may_read, NEWS)
REVIEW_NEW_ADDRESS = NoticeKind("review.new_address", may_read, NEWS)
REVISION_APPROVED = NoticeKind("revision.approved", may_read, STEP, CAN_WAIT, leads_to_change_set=True)
CONSUMER_AFFECTED = NoticeKind("consumer.affected", may_read, NEWS)
OPERATION_DEPRECATED = NoticeKind("operation.deprecated", may_read, NEWS)
CHANGE_SET_PROPOSED = NoticeKind("change_set.proposed", may_edit, NEWS,
    waits_for=waiting_work.select_unsubmitted_change_set, announces=(TaskKind.SUBMIT_CHANGE_SET,))
THREAD_MENTIONED = NoticeKind("thread.mentioned", may_read, NEWS,
    describes_integration=True, announces=(TaskKind.REPLY,))
THREAD_MOVED = NoticeKind("thread.moved", may_read, STEP, CAN_WAIT,
    describes_integration=True, announces=(TaskKind.REPLY,))

# Drafts and integrations
DRAFT_PUT_ASIDE = NoticeKind("draft.put_aside", may_read, NEWS)
DRAFT_CAN_RETURN = NoticeKind("draft.can_return", may_read, NEWS)
DRAFT_DISCARDED = NoticeKind("draft.discarded", may_read, NEWS)
DESCRIPTION_CHANGED = NoticeKind("description.changed", may_read, NEWS, CAN_WAIT)
DESCRIPTION_FAILED = NoticeKind("description.failed", may_read, NEWS, CAN_WAIT)
REVIEW_DUE = NoticeKind("revision.review_due", may_change, REQUEST,
    waits_for=waiting_work.select_unconfirmed_integration, announces=(TaskKind.CONFIRM,))
KEYLESS_WRITES = NoticeKind("integration.keyless_writes", may_read, NEWS)
INTEGRATION_DEPRECATED = NoticeKind("integration.deprecated", may_read, NEWS, CAN_WAIT)
INTEGRATION_ENDING = NoticeKind("integration.ending", may_read, NEWS)
INTEGRATION_RETIRED = NoticeKind("integration.retired", may_read, NEWS, CAN_WAIT)
RETIREMENT_REQUESTED = NoticeKind("integration.retirement_requested", may_read, REQUEST, 16,
    waits_for=waiting_work.select_integration_to_retire, announces=(TaskKind.RETIRE,))
RETIREMENT_ANNOUNCED = NoticeKind("integration.retirement_announced", may_read, STEP,
    waits_for=waiting_work.select_integration_to_retire)
RETIREMENT_DECLINED = NoticeKind("integration.retirement_declined", may_read, NEWS, CAN_WAIT)

# Releases
RELEASE_ROLLED_BACK = NoticeKind("release.rolled_back", may_read, NEWS, 10, overtaken_by=later_news.describe_release)
RELEASE_SCHEDULED = NoticeKind("release.scheduled", may_read, NEWS)
OVERRIDE_ENDING = NoticeKind("override.ending", may_read, NEWS, 3, waits_for=waiting_work.select_running_override)
OVERRIDE_EXTENDED = NoticeKind("override.extended", may_read, NEWS)
OVERRIDE_ENDED = NoticeKind("override.ended", may_read, NEWS)
ROLLOUT_ENDED = NoticeKind("rollout.ended", may_read, NEWS)
SCHEDULE_ENDED = NoticeKind("schedule.ended", may_read, NEWS)

# Monitoring
CONTRACT_BROKEN = NoticeKind("contract.broken", may_read, NEWS, 1)
CONTRACT_RECOVERED = NoticeKind("contract.recovered", may_read, NEWS)
CHECK_FAILED = NoticeKind("check.failed", may_read, NEWS, 7)
CHECK_RECOVERED = NoticeKind("check.recovered", may_read, NEWS)
CONSUMER_STUCK = NoticeKind("consumer.stuck", may_read, NEWS, 8)
CONSUMER_RECOVERED = NoticeKind("consumer.recovered", may_read, NEWS)
FILE_LATE = NoticeKind("file.late", may_read, NEWS, 9, overtaken_by=later_news.describe_file)
OBSERVATION_STARTED = NoticeKind("observation.started", may_read, NEWS, CAN_WAIT)

# Dead letters
LETTERS_ARRIVED = NoticeKind("source.letters_arrived", may_read, NEWS, 11, announces=(TaskKind.DEAD_LETTERS,))
REDRIVE_NEEDS_APPROVAL = NoticeKind("redrive.needs_approval", _may_redrive_or_release, REQUEST, 4,
    waits_for=waiting_work.select_redrive_to_approve, announces=(TaskKind.APPROVE_REDRIVE,))
REDRIVE_NEEDS_PERSON = NoticeKind("redrive.needs_person", may_redrive, REQUEST, 4,
    waits_for=waiting_work.select_redrive_to_decide, announces=(TaskKind.DECIDE_REDRIVE,))
REDRIVE_UNATTENDED = NoticeKind("redrive.unattended", may_read, STEP, 6,
    waits_for=waiting_work.select_redrive_to_decide, announces=(TaskKind.DECIDE_REDRIVE,))
REDRIVE_APPROVED = NoticeKind("redrive.approved", may_read, STEP)
REDRIVE_CANCELLED = NoticeKind("redrive.cancelled", may_read, NEWS)
REDRIVE_CONCLUDED = NoticeKind("redrive.concluded", may_read, NEWS)

# Administration
DELEGATION_GIVEN = NoticeKind("delegation.given", may_read, NEWS)
DELEGATION_LAPSED = NoticeKind("delegation.lapsed", may_read, NEWS)
DELEGATION_USED = NoticeKind("delegation.used", may_read, NEWS)
REORGANISATION_REQUESTED = NoticeKind("reorganisation.requested", may_decide_reorganisations, REQUEST, 17,
    waits_for=waiting_work.select_reorganisation_to_decide, announces=(TaskKind.REORGANISE,))
REORGANISATION_DECLINED = NoticeKind("reorganisation.declined", may_read, NEWS)
REORGANISATION_DONE = NoticeKind("reorganisation.done", may_read, NEWS)
TOKEN_EXPIRING = NoticeKind("token.expiring", may_read, NEWS)
WEBHOOK_GONE = NoticeKind("webhook.gone", may_manage_catalog, NEWS)
SWITCHES_REMOVED = NoticeKind("upgrade.switches_removed", may_manage_catalog, NEWS, is_shown_whole=True)
# fmt: on

# Tasks of the inbox that no other notice has announced
TASK_OUTAGE = _describe_task(TaskKind.OUTAGE, may_override, 2)
TASK_DECIDE_REDRIVE = _describe_task(TaskKind.DECIDE_REDRIVE, may_redrive, 5)
TASK_DEAD_LETTERS = _describe_task(TaskKind.DEAD_LETTERS, may_change, 12)
TASK_SET_DESTINATION = _describe_task(TaskKind.SET_DESTINATION, may_change)
TASK_SUBMIT_CHANGE_SET = _describe_task(TaskKind.SUBMIT_CHANGE_SET, may_edit)
TASK_REVIEW_OVERRIDE = _describe_task(TaskKind.REVIEW_OVERRIDE, may_end_override)
TASK_RETIRE = _describe_task(TaskKind.RETIRE, may_release)
TASK_CONFIRM = _describe_task(TaskKind.CONFIRM, may_change)
TASK_PROMOTE = _describe_task(TaskKind.PROMOTE, may_release)
TASK_STUCK_REVIEW = _describe_task(TaskKind.STUCK_REVIEW, may_change)
TASK_RETURNED_PARTY = _describe_task(TaskKind.RETURNED_PARTY, may_change)
TASK_REORGANISE = _describe_task(TaskKind.REORGANISE, may_decide_reorganisations)
TASK_REVISE = _describe_task(TaskKind.REVISE, may_change)
TASK_REPLY = _describe_task(TaskKind.REPLY, may_change)
TASK_READ = _describe_task(TaskKind.READ, may_comment)
MORE_TASKS = _describe_task("more", may_change)

BY_NAME = {kind.name: kind for kind in list(globals().values()) if isinstance(kind, NoticeKind)}


def get_stored(name: str) -> NoticeKind:
    """Return the row of a stored notice. A kind that only another release sends is a task or plain news."""
    if kind := BY_NAME.get(name):
        return kind
    if name.startswith("task."):
        return _describe_task(name.removeprefix("task."), may_change)
    return NoticeKind(name, may_read, NEWS)
