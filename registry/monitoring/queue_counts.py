"""The SQL that counts a queue's messages for `queue_states`. Its cost doesn't depend on their number.

A source's `depth` is the broker's count, and `harvested` is how many messages the registry has collected. The ledger
check stores the number of messages in each state. In the mode `cursor` the queue is a log, which keeps them.
"""

from django.db.models import DateTimeField, JSONField

from registry.models.sql import Sql

MAX_COUNT = 1_000
"""Up to this number, messages are counted when they are asked for. Larger counts come from the last ledger check."""
MAX_REDRIVES = 5

IS_STUCK = "(job.state IN ('paused', 'awaiting_approval') OR job.state IN ('canary', 'running') AND job.question <> '')"
"""Whether the redrive `job` only continues if a person acts."""
# A log keeps the messages that were dealt with, so its own oldest one says nothing.
_WAITS_SINCE = "least(CASE WHEN {} <> 'cursor' THEN {} END, {})"
WAITS_SINCE = Sql(_WAITS_SINCE, "mode", "oldest_at", "open_since", output_field=DateTimeField())
"""An annotation of sources: when the oldest waiting message failed, as of the last count."""


def _limit(ordered_rows: str) -> str:
    # With a limit that it knows, PostgreSQL expects a queue of average size, and may read and sort all of a large one.
    # With the inner limit it reads the index in order. The outer one keeps the estimate of the cost low.
    return f"(SELECT * FROM ({ordered_rows} LIMIT (SELECT {MAX_COUNT + 1})) head LIMIT {MAX_COUNT + 1})"  # noqa: S608


def _select_oldest(condition: str) -> str:
    letters = f"SELECT id FROM registry_deadletter WHERE source_id = source.id AND {condition}"  # noqa: S608
    return f"{_limit(letters + ' ORDER BY died_at, id')} letter"


def _count(condition: str) -> str:
    return f"(SELECT count(*) FROM {_select_oldest(condition)})"  # noqa: S608


# Only the broker's own word shows that a message waits. Any other answer, or none, leaves that open.
_NOT_TAKEN = f"""(
    SELECT jsonb_build_object('sent', count(*),
        'not_taken', count(*) FILTER (WHERE late.evidence = 'WAITING'),
        'not_known', count(*) FILTER (WHERE late.evidence <> 'WAITING'))
    FROM {_select_oldest("state = 'published'")} LEFT JOIN LATERAL (
        SELECT item.evidence FROM registry_redriveitem item
        WHERE item.letter_id = letter.id AND item.state = 'sent' AND NOT item.is_reopened AND item.read_at IS NULL
            AND item.broker_note <> '' AND item.settled_at < source.looked_at - interval '2 minutes'
        LIMIT 1) late ON true)"""  # noqa: S608
_HELD = _limit("SELECT FROM registry_redriveitem WHERE job_id = job.id AND state = 'waiting' ORDER BY position")
_STUCK_REDRIVES = f"""ARRAY(
    SELECT jsonb_build_object('id', job.id, 'state', job.state, 'question', job.question,
        'held', (SELECT count(*) FROM {_HELD} item))
    FROM registry_redrivejob job WHERE job.source_id = source.id AND {IS_STUCK}
    ORDER BY job.id LIMIT {MAX_REDRIVES})"""  # noqa: S608
_UNENDED_REDRIVES = """(SELECT count(*) FROM registry_redrivejob
    WHERE source_id = source.id AND state NOT IN ('draft', 'finished', 'cancelled'))"""
_IS_LEDGER_BEHIND = """(
    SELECT harvested_at FROM registry_deadletter WHERE source_id = source.id AND state = 'open'
    ORDER BY died_at DESC, id DESC LIMIT 1) > (SELECT at FROM registry_ledgerreading WHERE source_id = source.id)"""

QUEUES = f"""
    SELECT jsonb_build_object(
        'id', source.id, 'place', place, 'environment_id', environment_id, 'mode', source.mode,
        'is_active', source.is_active AND broker.is_active, 'trouble', source.trouble,
        'created_at', source.created_at, 'consented_at', consented_at, 'looked_at', looked_at,
        'read_through_at', read_through_at,
        'waits_since', {_WAITS_SINCE.format("source.mode", "oldest_at", "open_since")},
        'depth', depth, 'harvested', harvested,
        'open', {_count("state = 'open'")},
        'uncertain', {_count("state = 'uncertain'")},
        'parked', {_count("state = 'parked' AND moved_by_id IS NULL AND twin_id IS NULL")},
        'duplicates', {_count("state = 'parked' AND twin_id IS NOT NULL")},
        'published', {_NOT_TAKEN},
        'stuck_redrives', {_STUCK_REDRIVES},
        'unended_redrives', {_UNENDED_REDRIVES},
        'is_ledger_behind', {_IS_LEDGER_BEHIND},
        'ledger', (SELECT states FROM registry_ledgerreading WHERE source_id = source.id))
    FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id"""  # noqa: S608
QUEUE = Sql(QUEUES + " WHERE source.id = {}", "pk", output_field=JSONField())
"""An annotation of sources."""

MAY_NEED_ATTENTION = f"""(
    source.open_since IS NOT NULL OR source.trouble <> ''
    OR source.depth > CASE WHEN source.mode = 'cursor' THEN source.harvested ELSE 0 END
    OR least(
        coalesce(source.looked_at, source.created_at),
        CASE WHEN source.mode <> 'counts' THEN coalesce(source.read_through_at, source.consented_at) END
    ) < {{}}
    OR source.id IN (SELECT source_id FROM registry_redrivejob job WHERE {IS_STUCK})
    OR source.id IN (SELECT source_id FROM registry_ledgerreading
        WHERE states ?| ARRAY['open', 'uncertain', 'published', 'parked_by_registry']))"""  # noqa: S608
"""Chooses the rows `source` that are worth counting, from what the worker stores every minute.

Its placeholder is the time since which a queue should have been read.
"""
