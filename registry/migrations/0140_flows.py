"""The index learns who writes a file, and what a contract passes through."""

from django.db import migrations, models

FILL_WRITERS = """
    UPDATE registry_indexedcontract indexed SET written_by = contract #>> '{definition,written_by}'
    FROM registry_revision revision, jsonb_path_query(revision.document, '$.contracts[*]') contract
    WHERE revision.id = indexed.revision_id AND indexed.protocol = 'file'
        AND coalesce(contract ->> 'name', '') = indexed.name AND contract #>> '{definition,written_by}' IS NOT NULL
"""


def add_text(name: str, length: int) -> migrations.AddField:
    return migrations.AddField(
        "indexedcontract", name, models.CharField(blank=True, db_default="", default="", max_length=length)
    )


class Migration(migrations.Migration):
    dependencies = (("registry", "0139_message_hours"),)

    operations = (
        add_text("protocol_name", 300),
        add_text("through_slug", 100),
        add_text("written_by", 10),
        migrations.RunSQL(FILL_WRITERS, migrations.RunSQL.noop),
    )
