"""Pins each token to the release that its database ran, or to 0.5.0 for an older one. Migration 0116 marks those."""

from django.db import migrations, models

PIN = """
UPDATE registry_token SET pinned_release = CASE obj_description('registry_token'::regclass, 'pg_class')
    WHEN 'upgraded from 0.5.0' THEN '0.5.0' ELSE '0.6.0'
END;
COMMENT ON TABLE registry_token IS NULL;
"""
MARK = """
DO $$ BEGIN
    IF obj_description('registry_token'::regclass, 'pg_class') IS DISTINCT FROM 'upgraded from 0.5.0' THEN
        COMMENT ON TABLE registry_compatibility IS 'upgraded from 0.6.0';
    END IF;
END $$;
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0116_redrive_results"),)

    operations = (
        migrations.AddField(
            "token", "pinned_release", models.CharField(max_length=20, blank=True, db_default="", default="")
        ),
        # Release 0.7.0 ran this migration without the mark. The migration `defaults_of_0_6` reads and removes it.
        migrations.RunSQL(MARK, migrations.RunSQL.noop),
        migrations.RunSQL(PIN, migrations.RunSQL.noop),
    )
