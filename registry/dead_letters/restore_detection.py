"""Detects whether the database was restored from a backup, and so lacks redrives that happened since.

The *mark* is a text of PostgreSQL's internal IDs, which differ in a restored copy.
"""

import logging

from django.db import InternalError, NotSupportedError, ProgrammingError, connection, transaction
from django.utils import timezone

from registry.dead_letters.redrives import jobs
from registry.models import DatabaseMark

log = logging.getLogger(__name__)

MARK_QUERIES = (
    "SELECT system_identifier FROM pg_control_system()",
    "SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)",
    "SELECT oid FROM pg_database WHERE datname = current_database()",
    "SELECT 'registry_redrivejob'::regclass::oid",
)
"""Identify the server, its timeline, the database and the table. Some platforms, such as Amazon Aurora, don't allow the
first two queries.
"""
NOT_ALLOWED_ERRORS = (ProgrammingError, NotSupportedError, InternalError)
RESTORED_REASON = (
    "This database was restored from a backup, or another server took over. If anything may be lost, run manage.py"
    " raise_epoch before you resume."
)


def pause_if_restored() -> bool:
    """Pause all redrives if this is another database than at the last check, so that nothing is sent automatically.
    Return whether it is.
    """
    if DatabaseMark.objects.filter(mark=_read_mark()).exists():
        return False
    return _record_new_mark()


@transaction.atomic
def _record_new_mark() -> bool:
    mark = _read_mark()
    now = timezone.now()
    stored_mark, is_first = DatabaseMark.objects.get_or_create(pk=1, defaults={"mark": mark, "since": now})
    stored_mark = DatabaseMark.objects.select_for_update().get(pk=1)
    if is_first or stored_mark.mark == mark:
        return False
    stored_mark.mark, stored_mark.since = mark, now
    stored_mark.save(update_fields=("mark", "since"))
    paused_count = jobs.halt_all(RESTORED_REASON, by=None)
    log.warning("this database is another than before; %s redrives are paused", paused_count)
    return True


def _read_mark() -> str:
    return "/".join(part for query in MARK_QUERIES if (part := _try_query(query)))


def _try_query(query: str) -> str:
    """Return PostgreSQL's answer, or "" if the platform doesn't allow the query."""
    try:
        with transaction.atomic(), connection.cursor() as cursor:
            cursor.execute(query)
            [(answer,)] = cursor.fetchall()
            return str(answer)
    except NOT_ALLOWED_ERRORS as error:
        log.debug("not part of the database's mark: %s", error)
        return ""
