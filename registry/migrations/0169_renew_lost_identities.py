"""Gives new identities to the items of versions that release 0.5.0 saved without knowing their identities.

They are those that pages already show. The edits and the comments' places name the lost ones, so they are removed. A
comment keeps its pointer, and the first edit of the empty history gives it a place again.
"""

from django.db import migrations

RENEW_IDENTITIES = """
DO $$
DECLARE
    lost bigint[] := ARRAY(SELECT id FROM registry_revision WHERE stored_identities ->> 'hash' <> content_hash);
BEGIN
    IF cardinality(lost) = 0 THEN
        RETURN;
    END IF;
    -- Approved versions are frozen, but the next draft inherits their identities. No signature covers these columns.
    ALTER TABLE registry_revision DISABLE TRIGGER revision_guard;
    -- A running release may have saved one of them before that statement had locked the table.
    lost := ARRAY(
        SELECT id FROM registry_revision WHERE id = ANY(lost) AND stored_identities ->> 'hash' <> content_hash);
    UPDATE registry_revision
    SET stored_identities = jsonb_build_object('prefix', left(content_hash, 6) || '-'), edit_count = 0
    WHERE id = ANY(lost);
    DELETE FROM registry_draftedit WHERE revision_id = ANY(lost);
    UPDATE registry_thread SET place = '' WHERE revision_id = ANY(lost);
    UPDATE registry_pendingcomment SET place = '' WHERE revision_id = ANY(lost);
    SET CONSTRAINTS ALL IMMEDIATE;
    ALTER TABLE registry_revision ENABLE TRIGGER revision_guard;
END $$
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0168_missing_foreign_keys")]

    operations = [migrations.RunSQL([RENEW_IDENTITIES])]
