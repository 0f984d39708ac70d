"""The requests to read that a user hasn't answered yet."""

from collections.abc import Iterator

from registry.access import permissions, scoping
from registry.inbox.action_rows import DISCUSSION, Task
from registry.inbox.pending_rows import MAX_ROWS, REVISION_FIELDS, list_name_fields, load_only
from registry.models import Person, Reader
from registry.notifications.reader_notices import build_reading_path
from registry.notifications.task_kinds import TaskKind
from registry.support.shortening import shorten


def build_tasks(by: Person) -> Iterator[Task]:
    """A request gives no right, so it is only a task while the user may read the record and comment."""
    requests = Reader.objects.filter(person=by).waiting().order_by("asked_at", "pk")
    if by.is_restricted:
        requests = requests.filter(revision__integration__in=scoping.select_own_integrations(by))
    requests = load_only(requests, "asked_at", "revision__state", *REVISION_FIELDS, *list_name_fields("asked_by"))
    readers = shorten(requests, MAX_ROWS, "tasks")
    if not (readers and permissions.may_comment(by)):
        return
    for reader in readers:
        url = build_reading_path(reader.revision)
        yield Task(
            DISCUSSION,
            reader.asked_at,
            "asked",
            "hint",
            reader.revision.integration.name,
            reader.revision.version,
            f"{reader.asked_by.name} asks you to read it.",
            url,
            "Read",
            begins_at_top=True,
            kind=TaskKind.READ,
            # Submitting moves the task to another page, and an e-mail is only sent while its page has the task.
            subject_id=f"{url} {reader.asked_at.isoformat()}",
        )
