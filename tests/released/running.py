"""The last release. Only its processes may keep running during an upgrade, so its columns and tasks have to stay."""

LAST_RELEASE = "0.12.0"
LAST_MIGRATION = "0188_last_dead_letter"
