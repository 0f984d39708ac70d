"""Evidence for the results of retries, envelopes, and passwords of brokers."""

from django.db import migrations, models

TRANSITIONS = """
CREATE OR REPLACE FUNCTION registry_letter_may_become(was text, became text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE was
        WHEN 'open' THEN became IN ('queued', 'parked', 'archived', 'discarded', 'expired', 'uncertain')
        WHEN 'queued' THEN became IN ('publishing', 'open', 'uncertain', 'expired')
        WHEN 'publishing' THEN became IN ('published', 'open', 'uncertain')
        WHEN 'published' THEN became IN ('resolved', 'presumed_resolved', 'returned'{unknown})
        WHEN 'uncertain' THEN became IN
            ('publishing', 'open', 'published', 'resolved', 'returned', 'archived', 'discarded', 'expired'{done})
        WHEN 'presumed_resolved' THEN became IN ('resolved', 'returned', 'open')
        WHEN 'parked' THEN became IN ('open', 'archived', 'discarded', 'expired')
        WHEN 'archived' THEN became IN ('open', 'discarded', 'expired')
        ELSE false
    END
$$;
"""
MARK_REOPENED = """
UPDATE registry_redriveitem item SET is_reopened = true FROM registry_lettermove move
WHERE item.state = 'sent' AND move.letter_id = item.letter_id AND move.at > item.settled_at
    AND move.was = 'presumed_resolved' AND move.became = 'open';
SET CONSTRAINTS ALL IMMEDIATE;
"""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0098_current_readings"),
    ]

    operations = [
        migrations.AddField(
            model_name="broker",
            name="sealed_password",
            field=models.TextField(blank=True, db_default=""),
        ),
        migrations.AddField(
            model_name="broker",
            name="username",
            field=models.CharField(blank=True, db_default="", max_length=300),
        ),
        migrations.AddField(
            model_name="deadletter",
            name="is_result_unknown",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="attempts_header",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="consumer_header",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="event_type_header",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="failed_at_header",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="is_original_base64",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="original_headers_field",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="original_key_field",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="original_message_field",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="redriveattempt",
            name="body_hash",
            field=models.CharField(blank=True, db_default="", max_length=32),
        ),
        migrations.AddField(
            model_name="redriveitem",
            name="broker_note",
            field=models.CharField(blank=True, db_default="", max_length=500),
        ),
        migrations.AddField(
            model_name="redriveitem",
            name="doubt",
            field=models.CharField(blank=True, db_default="", max_length=500),
        ),
        migrations.AddField(
            model_name="redriveitem",
            name="is_reopened",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="redriveitem",
            name="missing_since",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="redrivejob",
            name="needs_evidence",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="redrivejob",
            name="sends_envelopes",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.RunSQL(
            TRANSITIONS.format(unknown=", 'uncertain'", done=", 'presumed_resolved'"),
            TRANSITIONS.format(unknown="", done=""),
        ),
        migrations.RunSQL(MARK_REOPENED, migrations.RunSQL.noop),
    ]
