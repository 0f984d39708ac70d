"""Before each batch, a redrive checks whether it has to stop. The cost doesn't depend on how many messages
it has sent.
"""

import json
from typing import Any

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext

from registry.dead_letters.redrives import waves
from registry.models import DeadLetterSource, RedriveJob
from tests import database
from tests import letters as factories
from tests.registry.dead_letters.redrives.redriving import StartRedrive, execute_without_triggers

FILL = """
    INSERT INTO registry_redriveitem (job_id, letter_id, position, state, came_back, is_unfit, note, settled_at)
    SELECT {job}, 1000000 + n, n, CASE WHEN n < 5000 THEN 'skipped' ELSE 'sent' END, false, false, '',
        now() - interval '1 day' + n * interval '1 second'
    FROM generate_series(1, 25000) n
"""


@pytest.fixture
def job(source: DeadLetterSource, start_redrive: StartRedrive) -> RedriveJob:
    """A redrive that skipped 5,000 messages and sent 20,000, none of which failed again."""
    job = start_redrive(factories.create_letter(source))
    job.wave = 2
    execute_without_triggers(FILL.format(job=job.pk))
    with database.as_owner() as cursor:
        cursor.execute("ANALYZE registry_redriveitem")
    return job


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("nth", [0, 1, 10_000, 15_000], ids=lambda nth: f"failed {nth} from the last")
def test_stop_check_reads_only_its_window(job: RedriveJob, nth: int) -> None:
    execute_without_triggers(
        f"UPDATE registry_redriveitem SET came_back = true WHERE job_id = {job.pk} AND position = {25000 - nth}"
    )
    assert waves.find_stop_reason(job) == ""
    assert count_rows_read(job) <= 1 + job.stop_window


@pytest.mark.long("dead_letters")
def test_stop_check_reads_no_rows_without_failures(job: RedriveJob) -> None:
    assert waves.find_stop_reason(job) == ""
    assert count_rows_read(job) == 0


@pytest.mark.long("dead_letters")
def test_unsendable_letters_do_not_count_toward_stopping(job: RedriveJob) -> None:
    change = f"UPDATE registry_redriveitem SET {{}} WHERE job_id = {job.pk} AND position"
    execute_without_triggers(change.format("state = 'refused', is_unfit = true") + " > 24900")
    execute_without_triggers(change.format("came_back = true") + " BETWEEN 24891 AND 24896")
    assert waves.find_stop_reason(job) == "Of the last 50 messages, 6 failed again."


def test_stop_reason_names_returned_and_refused_counts() -> None:
    assert waves.describe_failures(1, returned_count=1, refused_count=0) == "The last message failed again."
    assert waves.describe_failures(1, returned_count=0, refused_count=1) == "The last message was refused."
    assert (
        waves.describe_failures(11, returned_count=2, refused_count=1)
        == "Of the last 11 messages, 2 failed again and 1 was refused."
    )


def count_rows_read(job: RedriveJob) -> int:
    """Return the number of rows that all statements of the check read, including those that were filtered out."""
    with CaptureQueriesContext(connection) as captured:
        waves.find_stop_reason(job)
    read = 0
    with connection.cursor() as cursor:
        for statement in [query["sql"] for query in captured]:
            cursor.execute(f"EXPLAIN (ANALYZE, FORMAT JSON) {statement}")
            [(explained,)] = cursor.fetchall()
            [plan] = json.loads(explained) if isinstance(explained, str) else explained
            read += _count_scanned_rows(plan["Plan"])
    return read


def _count_scanned_rows(node: dict[str, Any]) -> int:
    inner = node.get("Plans", [])
    if inner:
        return sum(map(_count_scanned_rows, inner))
    return int((node["Actual Rows"] + node.get("Rows Removed by Filter", 0)) * node["Actual Loops"])
