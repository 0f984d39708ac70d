"""A migration that had to give way starts its next attempt by locking all of its tables."""

import psycopg
import pytest
from django.db import OperationalError, connection, transaction

from registry.operations import migration_locks

EXCLUSIVE_LOCKS_QUERY = (
    "SELECT relation::regclass::text FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'AccessExclusiveLock'"
)


@pytest.mark.django_db(transaction=True)
def test_the_next_attempt_locks_first():
    locks = migration_locks.Locks()
    with connection.execute_wrapper(locks), connection.cursor() as cursor:
        with psycopg.connect(**connection.get_connection_params()) as request:
            request.execute("SELECT FROM registry_team")
            with pytest.raises(OperationalError) as raised, connection.schema_editor() as editor:
                editor.deferred_sql += ["LOCK registry_tag", "LOCK registry_team NOWAIT"]
        locks.prepare_retry(raised.value)
        assert migration_locks.is_busy(raised.value)
        for expected in ([("registry_tag",), ("registry_team",)], []):
            with transaction.atomic():
                cursor.execute(EXCLUSIVE_LOCKS_QUERY)
                assert sorted(cursor.fetchall()) == expected
