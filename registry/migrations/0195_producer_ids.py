"""Messages that were never sent or edited are read again, if their ID was generated: they may have `message_id`."""

from django.db import migrations

SQL = """
UPDATE registry_deadletter letter SET is_stale = true
WHERE NOT is_stale AND wire_id LIKE 'reg:%' AND parent_id IS NULL AND state IN ('open', 'parked', 'archived', 'queued')
    AND EXISTS (SELECT FROM registry_payload WHERE letter_id = letter.id)
    AND NOT EXISTS (SELECT FROM registry_redriveattempt WHERE letter_id = letter.id)
    AND NOT EXISTS (SELECT FROM registry_payloadedit WHERE letter_id = letter.id)
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0194_member_counts"),)

    operations = (migrations.RunSQL(SQL, migrations.RunSQL.noop),)
