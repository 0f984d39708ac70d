"""Three states that were read from sentences get columns. The stored sentences fill two of them once.

A worker sets `is_trouble_skippable` when it next looks at the redrive.
"""

from django.db import migrations, models

FILL = """
ALTER TABLE registry_signoff DISABLE TRIGGER sign_off_guard;
UPDATE registry_signoff SET is_withdrawn = true WHERE starts_with(void_reason, 'Signature withdrawn by ');
SET CONSTRAINTS ALL IMMEDIATE;
ALTER TABLE registry_signoff ENABLE TRIGGER sign_off_guard;

ALTER TABLE registry_review DISABLE TRIGGER review_guard;
UPDATE registry_review SET describes_observed_calls = true
WHERE state = 'open' AND change_note = 'Describes calls that already run, as they were observed.';
SET CONSTRAINTS ALL IMMEDIATE;
ALTER TABLE registry_review ENABLE TRIGGER review_guard;
"""
GUARD = """
CREATE OR REPLACE FUNCTION registry_sign_off_guard() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    kept registry_signoff := NEW;
BEGIN
    kept.voided_at := OLD.voided_at;
    kept.void_reason := OLD.void_reason;{more}
    IF OLD.voided_at IS NOT NULL OR kept IS DISTINCT FROM OLD THEN
        RAISE EXCEPTION 'sign_off_never_changes: it can only be voided, once'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'sign_off_never_changes';
    END IF;
    RETURN NEW;
END $$;
"""
ALLOW_WITHDRAWAL = """
    IF NEW.voided_at IS NOT NULL THEN
        kept.is_withdrawn := OLD.is_withdrawn;
    END IF;"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0103_given_up_deliveries"),)

    operations = (
        migrations.AddField("redrivejob", "is_trouble_skippable", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("review", "describes_observed_calls", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("signoff", "is_withdrawn", models.BooleanField(db_default=False, default=False)),
        migrations.RunSQL(FILL, migrations.RunSQL.noop),
        migrations.RunSQL([GUARD.format(more=ALLOW_WITHDRAWAL)], [GUARD.format(more="")]),
    )
