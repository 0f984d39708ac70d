"""Makes records with an idempotency header due for a check, so that owners hear of unsafe retries at once."""

from django.db import migrations

MAKE_DUE = """
UPDATE registry_integration integration SET checked_at = checked_at - interval '2 days'
WHERE checked_at > now() - interval '1 day' AND EXISTS (
    SELECT FROM registry_revision revision
    WHERE revision.id IN (integration.current_id, integration.in_force_id)
      AND revision.document @? '$.contracts[*] ? (exists(@.idempotency_header)).operations[1]')
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0092_announced_keyless_writes"),)

    operations = (migrations.RunSQL(MAKE_DUE, migrations.RunSQL.noop),)
