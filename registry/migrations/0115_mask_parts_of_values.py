"""Masks also hide the parts of a value, so the errors that are stored in clear text are searched again."""

from django.db import migrations

MARK_STALE = """
UPDATE registry_deadletter SET is_stale = true
WHERE NOT is_stale AND source_id IN (SELECT id FROM registry_deadlettersource WHERE cardinality(masked) > 0)
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0114_live_overview_indexes"),)

    operations = (migrations.RunSQL(MARK_STALE, migrations.RunSQL.noop),)
