"""Ends what only processes of old releases needed."""

from django.db import migrations

EXPIRE_STEPS = """
UPDATE registry_changesetstep step SET signed_arguments = ''
FROM registry_changesetrun run, django_migrations migration
WHERE step.run_id = run.id AND step.done_at IS NULL AND run.action IN ('promote', 'roll_back')
    AND migration.app = 'registry' AND migration.name = '0126_release_plans' AND run.requested_at < migration.applied
"""
"""Steps that release 0.7.0 queued name no plan. Without signed arguments, the worker asks for the request again."""
DROP_ATTEMPT_GUARD = "DROP FUNCTION registry_attempt_knows_destination CASCADE"
"""Its trigger stopped workers of release 0.2.0, which knew only one destination."""


class Migration(migrations.Migration):
    dependencies = [("registry", "0165_descriptive_rule")]

    operations = [migrations.RunSQL(DROP_ATTEMPT_GUARD), migrations.RunSQL(EXPIRE_STEPS)]
