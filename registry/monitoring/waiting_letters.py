"""The metric `registry_dead_letters_waiting` as SQL, for its charts and alerts too. Pages use `queue_states`.

It only reads counts that are stored every minute.
"""

_UNDECIDED = """coalesce((
    SELECT sum(counted.letters::bigint)
    FROM registry_ledgerreading reading, jsonb_each_text(reading.states) AS counted(state, letters)
    WHERE reading.source_id = source.id AND (
        counted.state IN ('open', 'uncertain', 'parked_by_registry')
        OR counted.state = 'queued' AND EXISTS (
            SELECT FROM registry_redrivejob job
            WHERE job.source_id = source.id AND job.state IN ('awaiting_approval', 'paused')
        )
    )
), 0)"""
_IS_BEHIND = "coalesce(source.read_through_at < clock_timestamp() - interval '2 minutes', true)"

WAITING = f"""CASE
    WHEN source.mode = 'counts' THEN greatest(source.depth, nullif({_UNDECIDED}, 0))
    WHEN NOT {_IS_BEHIND} THEN {_UNDECIDED}
    WHEN source.mode = 'consume' THEN {_UNDECIDED} + coalesce(source.depth, 0)
    ELSE {_UNDECIDED} + greatest(source.depth - source.harvested, 0)
END"""
"""An expression for a row `source` of the table of sources. Null if the source is neither read nor counted.

Where messages are read, those without a decision wait, and those of a redrive that only a person can continue. While
collecting is behind, so do the messages that are known to be only at the broker.
"""
