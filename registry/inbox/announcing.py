"""Tells people of the tasks in their inbox that no other notice has told them of.

A task can come to someone in many ways, such as a new role or a delegation. Reading the inbox itself misses none.
"""

import logging
import time
from collections.abc import Iterator
from datetime import datetime, timedelta
from urllib.parse import urlsplit

from django.db import transaction
from django.utils import timezone

from registry.access import scoping
from registry.inbox import task_mails
from registry.inbox.action_rows import Task
from registry.inbox.tasks import load_tasks
from registry.models import Disruption, InboxWatch, Notice, Person
from registry.notifications import kinds, mail_batches
from registry.notifications.notices import PAGE
from registry.notifications.task_kinds import TaskKind
from registry.support.page_paths import build_path

log = logging.getLogger(__name__)

BUDGET_S = 10
"""The next run begins with the people that this one didn't reach."""
NOTICE_LEAD = timedelta(minutes=5)
"""How much older than its task a notice can be. Dead letters, for example, only become a task at their next count."""
RECURRING_KINDS = (TaskKind.OUTAGE, TaskKind.DEAD_LETTERS)
QUIET_TIME = timedelta(hours=1)
"""A task of a recurring kind is only new again after it was gone for this long."""


def announce() -> None:
    """Safe to run twice, and at the same time."""
    people = Person.objects.filter(is_active=True, is_machine=False)
    newcomers = people.exclude(pk__in=InboxWatch.objects.values("person"))
    watches = [InboxWatch(person=person, looked_at=person.date_joined) for person in newcomers]
    InboxWatch.objects.bulk_create(watches, ignore_conflicts=True)
    ends_at = time.monotonic() + BUDGET_S
    for watch_id in InboxWatch.objects.filter(person__in=people).order_by("looked_at").values_list("pk", flat=True):
        try:
            _look(watch_id)
        except Exception:
            # One inbox that can't be read must not keep everyone else from their mail.
            InboxWatch.objects.filter(pk=watch_id).update(looked_at=timezone.now())
            log.exception("The tasks of an inbox could not be announced.")
        if time.monotonic() >= ends_at:
            return


def iter_notice_keys(person: Person) -> Iterator[tuple[str, str]]:
    """Yield the kind and URL of the notices that announce this person's tasks, and each kind without a URL."""
    for task in _load_visible_tasks(person):
        yield kinds.name_task(task.kind), task.url
        yield kinds.name_task(task.kind), ""
        yield kinds.MORE_TASKS.name, build_path("home")


def _load_visible_tasks(person: Person) -> list[Task]:
    with scoping.Scope().activate():
        scoping.admit(person)
        return load_tasks(person)


@transaction.atomic
def _look(watch_id: int) -> None:
    """Announce one person's new tasks. While `is_backlog` is set, they are only noted."""
    watches = InboxWatch.objects.select_for_update(skip_locked=True, of=("self",)).select_related("person")
    watch = watches.filter(pk=watch_id).first()
    if watch is None:
        return
    now = timezone.now()
    tasks = {task.key: task for task in _load_visible_tasks(watch.person) if task.is_mailed}
    new_tasks = [task for key, task in tasks.items() if key not in watch.known_tasks]
    if new_tasks and not watch.is_backlog:
        task_mails.send(watch.person, _drop_announced(new_tasks, watch.person, since=watch.looked_at - NOTICE_LEAD))
    # The value is the time until which a task stays known after it is gone.
    watch.known_tasks = {key: until for key, until in watch.known_tasks.items() if until > now.timestamp()}
    for key, task in tasks.items():
        watch.known_tasks[key] = (now + QUIET_TIME).timestamp() if task.kind in RECURRING_KINDS else 0
    watch.looked_at = now
    watch.is_backlog = False
    watch.save()


def _drop_announced(tasks: list[Task], person: Person, *, since: datetime) -> list[Task]:
    notices = Notice.objects.filter(person=person, at__gte=since).values_list("kind", PAGE)
    announced_tasks: set[tuple[TaskKind, str]] = set()
    for kind, page in notices:
        if mail_batches.is_prompt(person, kind):
            announced_tasks.update((task_kind, page) for task_kind in kinds.get_stored(kind).announces)
    disruptions = Disruption.objects.filter(notified_ids__contains=[person.pk])
    known_outages = set(disruptions.values_list("group", flat=True))
    remaining = []
    for task in tasks:
        if task.kind == TaskKind.OUTAGE and task.subject_id in known_outages:
            continue
        if (task.kind, urlsplit(task.url).path) not in announced_tasks:
            remaining.append(task)
    return remaining
