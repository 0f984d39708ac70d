"""A database that comes straight from 0.6.0 keeps the defaults of that release. Migration 0117 marks it."""

from django.db import migrations, models

KEEP_DEFAULTS = """
DO $$ BEGIN
    IF obj_description('registry_compatibility'::regclass, 'pg_class') = 'upgraded from 0.6.0' THEN
        INSERT INTO registry_compatibility (id, follows_0_4, follows_0_6) VALUES (1, false, true)
        ON CONFLICT (id) DO UPDATE SET follows_0_6 = true;
        UPDATE registry_deadlettersource SET removes_mapped_fields = true
        WHERE broker_id IN (SELECT id FROM registry_broker WHERE kind = 'redis-streams');
        UPDATE registry_deadletter SET is_stale = true
        WHERE source_id IN (SELECT id FROM registry_deadlettersource WHERE removes_mapped_fields)
            AND cardinality(differences) > 0 AND state NOT IN ('resolved', 'returned', 'discarded', 'expired');
    END IF;
END $$;
COMMENT ON TABLE registry_compatibility IS NULL;
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0126_release_plans"),)

    operations = (
        migrations.AddField("compatibility", "follows_0_6", models.BooleanField(db_default=False, default=False)),
        migrations.AddField(
            "deadlettersource", "removes_mapped_fields", models.BooleanField(db_default=False, default=False)
        ),
        migrations.RunSQL(KEEP_DEFAULTS, migrations.RunSQL.noop),
    )
