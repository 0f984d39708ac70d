"""Whether a notice still asks for something. The work may get done while its e-mail waits."""

import logging
from collections.abc import Iterable
from functools import cache
from urllib.parse import urlsplit

from django.conf import settings
from django.db import transaction
from django.utils.module_loading import import_string

from registry.models import Notice, Person
from registry.notifications import kinds
from registry.notifications.task_kinds import TaskKind

logger = logging.getLogger(__name__)


def keep_open(notices: Iterable[Notice]) -> list[Notice]:
    """Drop finished requests, and all but the newest of those that ask for the same. News stays."""
    list_tasks_once = cache(_list_tasks)
    notices_by_request: dict[object, Notice] = {}
    for notice in sorted(notices, key=lambda notice: notice.pk):
        kind = kinds.get_stored(notice.kind)
        if kind.is_task:
            tasks = list_tasks_once(notice.person)
            # An outage's task leads to its worst caller, who can change.
            if tasks is None or (notice.kind, "" if kind is kinds.TASK_OUTAGE else notice.url) in tasks:
                notices_by_request[notice.person_id, notice.kind, notice.url, notice.title] = notice
        elif kind.waits_for is None:
            notices_by_request[notice.pk] = notice
        elif kind.waits_for(notice).exists():
            request = "sign" if TaskKind.SIGN in kind.announces else notice.title
            notices_by_request[notice.person_id, request, urlsplit(notice.url).path] = notice
    return list(notices_by_request.values())


def _list_tasks(person: Person) -> set[tuple[str, str]] | None:
    """Return the kind and URL of the person's tasks, or None if they can't be read, which must not hold up the mail.

    The inbox is a higher layer, so a setting names its function.
    """
    try:
        with transaction.atomic():
            return set(import_string(settings.OPEN_TASKS)(person))
    except Exception:
        logger.exception("The tasks of an inbox could not be read.")
        return None
