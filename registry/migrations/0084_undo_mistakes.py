"""Drafts can be discarded, proposals deleted, and attachments that nothing names removed.

The role of the application still can't delete reviews or files. Two functions do it, and check the conditions.
"""

from django.db import migrations, models

DISCARDED_STATE = """
DO $$ BEGIN
    EXECUTE replace(
        replace(
            pg_get_functiondef('registry_revision_guard'::regproc),
            '(''draft'', ''in_review''),', '(''draft'', ''in_review''), (''draft'', ''discarded''),'),
        'IN (''approved'', ''superseded'') THEN', 'IN (''approved'', ''superseded'', ''discarded'') THEN');
END $$;
"""
TRIGGERS = (
    ("comment_stays", "registry_comment", "comment_never_changes"),
    ("review_stays", "registry_review", "review_stays"),
    ("sign_off_stays", "registry_signoff", "sign_off_stays"),
    ("thread_stays", "registry_thread", "thread_stays"),
)
ALLOW_DELETING = """
CREATE OR REPLACE TRIGGER {0} BEFORE DELETE ON {1} FOR EACH ROW
WHEN (coalesce(current_setting('registry.deleting', true), '') <> 'proposal') EXECUTE FUNCTION registry_refuse('{2}');
"""
DELETE_REVIEWS = """
CREATE FUNCTION registry_delete_reviews_of_proposal(proposal bigint) RETURNS void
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
    DELETE FROM registry_signoff WHERE review_id = ANY(reviews);
    DELETE FROM registry_review WHERE id = ANY(reviews);
    PERFORM set_config('registry.deleting', '', true);
END $$;
"""
REMOVE_FILES = """
CREATE FUNCTION registry_mark_unnamed_files() RETURNS void
LANGUAGE sql SET search_path = public, pg_temp AS $$
    WITH named AS MATERIALIZED (
        SELECT jsonb_path_query(document, '$.attachments[*].sha256') #>> '{}' AS sha256 FROM registry_revision
        UNION SELECT jsonb_path_query(document, '$.attachments[*].sha256') #>> '{}' FROM registry_review)
    UPDATE registry_attachedfile file SET unnamed_since = CASE WHEN unnamed_since IS NULL THEN now() END
    WHERE (unnamed_since IS NULL) <> (file.sha256 IN (SELECT sha256 FROM named WHERE sha256 IS NOT NULL))
$$;
CREATE FUNCTION registry_remove_unnamed_files() RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    cutoff timestamptz := now() - interval '30 days';
BEGIN
    IF EXISTS (SELECT FROM registry_attachedfile WHERE unnamed_since < cutoff) THEN
        -- Waits for transactions that are attaching a file, which may be one of these.
        LOCK TABLE registry_attachedfile IN SHARE ROW EXCLUSIVE MODE;
    END IF;
    IF EXISTS (SELECT FROM registry_attachedfile) THEN
        PERFORM registry_mark_unnamed_files();
        DELETE FROM registry_attachedfile WHERE unnamed_since < cutoff;
    END IF;
END $$;
"""
STATES = ("draft", "in_review", "approved", "superseded", "discarded")


class Migration(migrations.Migration):
    dependencies = (("registry", "0083_wording_rule_and_completeness"),)

    operations = (
        migrations.AddField("attachedfile", "unnamed_since", models.DateTimeField(null=True)),
        migrations.AlterField(
            "revision",
            "state",
            models.CharField(
                choices=[(state, state.replace("_", " ").capitalize()) for state in STATES],
                default="draft",
                max_length=10,
            ),
        ),
        migrations.RemoveConstraint("revision", "revision_state_known"),
        migrations.AddConstraint(
            "revision", models.CheckConstraint(condition=models.Q(state__in=list(STATES)), name="revision_state_known")
        ),
        migrations.RunSQL(
            [DISCARDED_STATE, *(ALLOW_DELETING.format(*trigger) for trigger in TRIGGERS), DELETE_REVIEWS, REMOVE_FILES],
            "DROP FUNCTION registry_delete_reviews_of_proposal, registry_remove_unnamed_files, registry_mark_unnamed_files",
        ),
    )
