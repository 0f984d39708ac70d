"""The releases whose processes may keep running during an upgrade. UPGRADING.md names the oldest of them.

Their columns and tasks have to stay. An older release is stopped before `migrate`, so what only it uses may go.
"""

LAST_MIGRATIONS = {
    "0.9.0": "0149_search_seen_fields",
    "0.10.0": "0159_drafts_aside",
}
