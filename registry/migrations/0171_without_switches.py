"""Keeps what the compatibility switches decided for reviews and sources, and notes what administrators must hear."""

from django.db import migrations

KEEP_VERDICTS = """
DO $$ BEGIN
    IF EXISTS (SELECT FROM registry_compatibility WHERE follows_0_4) THEN
        ALTER TABLE registry_review DISABLE TRIGGER review_guard;
        UPDATE registry_review SET accepts_extended_examples = true WHERE accepts_extended_examples IS NULL;
        SET CONSTRAINTS ALL IMMEDIATE;
        ALTER TABLE registry_review ENABLE TRIGGER review_guard;
    END IF;
END $$;
"""
# The notice needs today's code, so the command `migrate` writes it afterwards. No worker takes a message of this kind.
NOTE_SWITCHES = """
INSERT INTO registry_outboxmessage (kind, payload, created_at, next_attempt_at, attempts, last_error)
SELECT 'upgrade.switches_removed', jsonb_build_object(
    'followed_0_4', EXISTS (SELECT FROM registry_compatibility WHERE follows_0_4),
    'followed_0_6', EXISTS (SELECT FROM registry_compatibility WHERE follows_0_6),
    'had_binding_rules', EXISTS (SELECT FROM registry_compatibility WHERE has_binding_wider_checks),
    'source_ids', ARRAY(SELECT id FROM registry_deadlettersource WHERE removes_mapped_fields)
), now(), now(), 0, '';
"""
# With "$." in front, a name only removes a field of the entry, and no header. The column holds 200 characters.
# The producer may have written `topic`, so an origin or consumer only went if its name showed that it was added.
LIST_MAPPED_FIELDS = r"""
UPDATE registry_deadlettersource SET removes_mapped_fields = false, removed_headers = removed_headers || ARRAY(
    SELECT DISTINCT CASE WHEN starts_with(path, '$.') OR length(path) > 198 THEN path ELSE '$.' || path END::varchar
    FROM unnest(ARRAY[
        error_class_header, error_message_header, stack_header, attempts_header, failed_at_header,
        CASE WHEN origin_header ~* 'orig(?!in$)|source.|dlq|dlt|dead|fail' THEN origin_header END,
        CASE WHEN consumer_header ~* 'orig(?!in$)|source.|dlq|dlt|dead|fail' THEN consumer_header END
    ]) AS path
    WHERE path <> '' AND regexp_replace(path, '^\$\.', '') NOT IN (
        SELECT regexp_replace(removed, '^\$\.', '') FROM unnest(removed_headers) AS removed
    )
    ORDER BY 1
)
WHERE removes_mapped_fields;
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0170_comment_on_old_defaults"),)

    operations = (
        migrations.RunSQL(KEEP_VERDICTS, migrations.RunSQL.noop),
        migrations.RunSQL(NOTE_SWITCHES, migrations.RunSQL.noop),
        migrations.RunSQL(LIST_MAPPED_FIELDS, migrations.RunSQL.noop),
    )
