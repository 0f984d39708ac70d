"""Adds the constraints that were left out for older releases, which deleted rows without knowing these tables."""

from django.db import migrations, models

LOCK_TABLES = """
LOCK TABLE registry_integration, registry_revision, registry_review, registry_environment, registry_person,
    registry_draftedit, registry_changesetentry, registry_reviewcheck, registry_handover, registry_pendingpromotion,
    registry_inboxwatch
IN SHARE ROW EXCLUSIVE MODE
"""
"""Adding the constraints takes the same locks. Taken first, they keep a running release from making new orphans."""
DELETE_ORPHANS = """
DELETE FROM registry_draftedit WHERE NOT EXISTS (SELECT FROM registry_revision parent WHERE parent.id = revision_id);
WITH deleted_entries AS (
    DELETE FROM registry_changesetentry entry
    WHERE NOT EXISTS (SELECT FROM registry_integration parent WHERE parent.id = entry.integration_id)
    RETURNING id)
DELETE FROM registry_changesetstep WHERE entry_id IN (SELECT id FROM deleted_entries);
UPDATE registry_changesetentry SET review_id = NULL
WHERE review_id IS NOT NULL AND NOT EXISTS (SELECT FROM registry_review parent WHERE parent.id = review_id);
DELETE FROM registry_reviewcheck WHERE NOT EXISTS (SELECT FROM registry_review parent WHERE parent.id = review_id);
DELETE FROM registry_handover
WHERE NOT EXISTS (SELECT FROM registry_integration parent WHERE parent.id = integration_id);
DELETE FROM registry_pendingpromotion
WHERE NOT EXISTS (SELECT FROM registry_environment parent WHERE parent.id = environment_id);
DELETE FROM registry_inboxwatch WHERE NOT EXISTS (SELECT FROM registry_person parent WHERE parent.id = person_id);
SET CONSTRAINTS ALL IMMEDIATE;
"""
DELETE_CHECKS_WITH_REVIEWS = """
CREATE OR REPLACE FUNCTION registry_delete_reviews_of_proposal(proposal bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    drafts bigint[] := ARRAY(SELECT id FROM registry_revision WHERE integration_id = proposal FOR UPDATE);
    reviews bigint[] := ARRAY(SELECT id FROM registry_review WHERE integration_id = proposal);
BEGIN
    IF EXISTS (SELECT FROM registry_revision WHERE integration_id = proposal AND state <> 'draft') THEN
        RAISE EXCEPTION 'review_stays: the integration is in review or was approved'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'review_stays';
    END IF;
    PERFORM set_config('registry.deleting', 'proposal', true);
    DELETE FROM registry_comment WHERE thread_id IN (SELECT id FROM registry_thread WHERE revision_id = ANY(drafts));
    DELETE FROM registry_thread WHERE revision_id = ANY(drafts);
    DELETE FROM registry_nudge WHERE review_id = ANY(reviews);
    DELETE FROM registry_reviewcheck WHERE review_id = ANY(reviews);
    DELETE FROM registry_signoff WHERE review_id = ANY(reviews);
    DELETE FROM registry_review WHERE id = ANY(reviews);
    PERFORM set_config('registry.deleting', '', true);
END $$;
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0167_links_to_moved_pages")]

    operations = [
        migrations.RunSQL(LOCK_TABLES),
        migrations.RunSQL(DELETE_ORPHANS),
        migrations.RunSQL([DELETE_CHECKS_WITH_REVIEWS]),
        migrations.AlterField(
            "draftedit",
            "revision",
            models.ForeignKey("registry.revision", models.CASCADE, related_name="edits", db_index=False),
        ),
        migrations.AlterField(
            "changesetentry", "integration", models.ForeignKey("registry.integration", models.CASCADE, related_name="+")
        ),
        migrations.AlterField(
            "changesetentry",
            "review",
            models.OneToOneField("registry.review", models.PROTECT, null=True, related_name="change_set_entry"),
        ),
        migrations.AlterField(
            "reviewcheck",
            "review",
            models.OneToOneField(
                "registry.review", models.CASCADE, primary_key=True, serialize=False, related_name="last_check"
            ),
        ),
        migrations.AlterField(
            "handover",
            "integration",
            models.ForeignKey("registry.integration", models.CASCADE, related_name="handovers", db_index=False),
        ),
        migrations.AlterField(
            "pendingpromotion",
            "environment",
            models.ForeignKey("registry.environment", models.CASCADE, related_name="+"),
        ),
        migrations.AlterField(
            "inboxwatch", "person", models.OneToOneField("registry.person", models.CASCADE, related_name="+")
        ),
        # The table has had the constraint indexed_system_of_revision from the start.
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.AlterField(
                    "indexedsystem",
                    "revision",
                    models.ForeignKey("registry.revision", models.CASCADE, related_name="indexed_systems"),
                ),
            ]
        ),
    ]
