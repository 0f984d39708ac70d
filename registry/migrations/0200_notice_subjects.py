"""What a notice is about. The notices of earlier releases only have a link, from which the database derives it."""

from django.db import migrations, models

# Existing rows get the default without being rewritten. Only those whose subject is still read are filled.
SQL = """
ALTER TABLE registry_notice ADD COLUMN subject jsonb DEFAULT '{}';
ALTER TABLE registry_notice ALTER COLUMN subject DROP DEFAULT;

CREATE FUNCTION registry_subject_of_link(link text) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_strip_nulls(jsonb_build_object(
        'integration',
        (SELECT id FROM public.registry_integration WHERE slug = substring(link FROM '^/integrations/([^/]+)/')),
        'environment',
        (SELECT id FROM public.registry_environment WHERE slug = substring(link FROM '[?&]environment=([^&#]+)')),
        'override', substring(link FROM '^/integrations/[^/]+/live/overrides/([0-9]+)/')::numeric,
        'changeset', substring(link FROM '^/change-sets/([0-9]+)/')::numeric,
        'redrivejob', substring(link FROM '^/dead-letters/redrives/([0-9]+)/')::numeric,
        'reorganisation', substring(link FROM '^/reorganise/([0-9]+)/')::numeric
    ))
$$;

CREATE FUNCTION registry_fill_notice_subject() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.subject := public.registry_subject_of_link(NEW.url);
    RETURN NEW;
END
$$;

CREATE TRIGGER notice_has_subject BEFORE INSERT ON registry_notice
    FOR EACH ROW WHEN (NEW.subject IS NULL) EXECUTE FUNCTION registry_fill_notice_subject();
"""
FILL = """
UPDATE registry_notice SET subject = registry_subject_of_link(url)
WHERE kind = 'review.stuck' OR id IN (
    SELECT jsonb_array_elements_text(payload -> 'notices')::bigint FROM registry_outboxmessage
    WHERE kind = 'mail' AND delivered_at IS NULL
)
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0199_configuration_bases"),)

    operations = (
        migrations.RunSQL(
            SQL, state_operations=[migrations.AddField("notice", "subject", models.JSONField(default=dict, null=True))]
        ),
        migrations.RunSQL(FILL),
    )
