"""Lets the owner of the tables delete archived events, and dead letters that were closed long ago."""

from django.db import migrations, models

ARCHIVED = """
CREATE FUNCTION registry_is_archived(text, bigint) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT FROM public.registry_chaincheckpoint WHERE chain = $1 AND sequence >= $2)
$$;
CREATE OR REPLACE TRIGGER event_never_changes BEFORE UPDATE ON registry_event
    FOR EACH ROW EXECUTE FUNCTION registry_refuse('event_never_changes');
CREATE TRIGGER event_stays_until_archived BEFORE DELETE ON registry_event FOR EACH ROW
    WHEN (NOT registry_is_archived(OLD.chain, OLD.sequence)) EXECUTE FUNCTION registry_refuse('event_never_changes');
CREATE TRIGGER checkpoint_never_changes BEFORE UPDATE OR DELETE ON registry_chaincheckpoint
    FOR EACH ROW EXECUTE FUNCTION registry_refuse('checkpoint_never_changes');
"""
NOT_ARCHIVED = """
DROP TRIGGER checkpoint_never_changes ON registry_chaincheckpoint;
DROP TRIGGER event_stays_until_archived ON registry_event;
CREATE OR REPLACE TRIGGER event_never_changes BEFORE UPDATE OR DELETE ON registry_event
    FOR EACH ROW EXECUTE FUNCTION registry_refuse('event_never_changes');
DROP FUNCTION registry_is_archived;
"""
# The setting only prevents accidents. The application role has no right to delete from these tables.
UNLESS_DELETING = "WHEN (coalesce(current_setting('registry.deleting', true), '') <> 'letters')"
LETTERS = """
CREATE OR REPLACE TRIGGER letter_stays BEFORE DELETE ON registry_deadletter
    FOR EACH ROW {0} EXECUTE FUNCTION registry_refuse('letter_stays');
CREATE OR REPLACE TRIGGER letter_move_never_changes BEFORE UPDATE OR DELETE ON registry_lettermove
    FOR EACH ROW {0} EXECUTE FUNCTION registry_refuse('letter_move_never_changes');
CREATE OR REPLACE TRIGGER attempt_stays BEFORE DELETE ON registry_redriveattempt
    FOR EACH ROW {0} EXECUTE FUNCTION registry_refuse('attempt_stays');
"""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0052_unused_check_durations"),
    ]

    operations = [
        migrations.CreateModel(
            name="ChainCheckpoint",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("chain", models.CharField(max_length=100)),
                ("sequence", models.PositiveBigIntegerField()),
                ("hash", models.CharField(max_length=64)),
                ("archive_sha256", models.CharField(max_length=64)),
                ("key_id", models.CharField(max_length=16)),
                ("signature", models.CharField(max_length=88)),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("chain", "sequence"), name="checkpoint_once")],
            },
        ),
        migrations.RunSQL(ARCHIVED, NOT_ARCHIVED),
        migrations.RunSQL(LETTERS.format(UNLESS_DELETING), LETTERS.format("")),
    ]
