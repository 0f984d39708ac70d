from django.db import migrations, models

GUARD = """
CREATE OR REPLACE FUNCTION registry_override_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_override := NEW;
BEGIN
    IF OLD.ended_at IS NULL THEN
        kept.ended_at := OLD.ended_at;
        kept.ended_by_id := OLD.ended_by_id;
        kept.end_note := OLD.end_note;
        {}
    ELSIF OLD.reviewed_at IS NULL THEN
        kept.reviewed_at := OLD.reviewed_at;
        kept.reviewed_by_id := OLD.reviewed_by_id;
        kept.review_note := OLD.review_note;
        kept.is_reviewed_alone := OLD.is_reviewed_alone;
    END IF;
    IF kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'override_never_changes: it can only be ended, and then be reviewed, once each'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'override_never_changes';
    END IF;
    RETURN NEW;
END $$;
"""
REMINDED_ONCE = "IF OLD.reminded_at IS NULL THEN kept.reminded_at := NULL; END IF;"


class Migration(migrations.Migration):
    dependencies = [("registry", "0144_shelved_drafts")]

    operations = [
        migrations.AddField(
            "override",
            "original",
            models.ForeignKey(null=True, on_delete=models.PROTECT, related_name="+", to="registry.override"),
        ),
        migrations.AddField("override", "reminded_at", models.DateTimeField(null=True)),
        migrations.RunSQL([GUARD.format(REMINDED_ONCE)], [GUARD.format("")]),
    ]
