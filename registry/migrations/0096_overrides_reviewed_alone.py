from django.db import migrations, models
from django.db.models import F, Q

STATES = [("proposed", "Not live yet"), ("active", "Live"), ("deprecated", "Deprecated"), ("retired", "Retired")]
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
    ELSIF OLD.reviewed_at IS NULL THEN
        kept.reviewed_at := OLD.reviewed_at;
        kept.reviewed_by_id := OLD.reviewed_by_id;
        kept.review_note := OLD.review_note;
        {}
    END IF;
    IF kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'override_never_changes: it can only be ended, and then be reviewed, once each'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'override_never_changes';
    END IF;
    RETURN NEW;
END $$;
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0095_defaults_of_drafts")]

    operations = [
        migrations.AddField("override", "is_reviewed_alone", models.BooleanField(db_default=False, default=False)),
        migrations.RunSQL([GUARD.format("kept.is_reviewed_alone := OLD.is_reviewed_alone;")], [GUARD.format("")]),
        migrations.RemoveConstraint("override", "override_reviewed_by_another_afterwards"),
        migrations.AddConstraint(
            "override",
            models.CheckConstraint(
                condition=Q(reviewed_by__isnull=True)
                | ((~Q(reviewed_by=F("begun_by")) | Q(is_reviewed_alone=True)) & Q(ended_at__isnull=False)),
                name="override_reviewed_by_another_afterwards",
            ),
        ),
        migrations.AlterField(
            "integration", "state", models.CharField(choices=STATES, default="proposed", max_length=10)
        ),
    ]
