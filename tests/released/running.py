"""The last release. Only its processes may keep running during an upgrade, so its columns and tasks have to stay."""

LAST_RELEASE = "0.11.0"
LAST_MIGRATION = "0165_descriptive_rule"
