"""Ends the running rollouts that a later release has replaced. Up to 0.7.0, that was left to a worker."""

from django.db import migrations

# An event's data is canonical JSON: its keys are sorted, and it has no spaces.
END_ROLLOUTS = """
WITH ended AS (
    UPDATE registry_rollout rollout
    SET state = 'replaced', ended_at = now(), end_note = format('Release %s replaced it.', (
        SELECT max(number) FROM registry_release
        WHERE integration_id = own.integration_id AND environment_id = own.environment_id
    ))
    FROM registry_release own
    WHERE rollout.state = 'running' AND own.id = rollout.release_id AND EXISTS (
        SELECT FROM registry_release
        WHERE integration_id = own.integration_id AND environment_id = own.environment_id AND number > own.number
    )
    RETURNING rollout.*, own.number
)
INSERT INTO registry_event (chain, actor_name, origin_ip, request_id, kind, subject, data)
SELECT integration.slug, 'the registry', '', '', 'rollout.replaced',
    format('integration/%s/%s/%s', integration.slug, environment.slug, ended.number),
    format('{"note":"%s","rollout":{"id":%s,"instances":%s,"version":"%s.%s"}}',
        ended.end_note, ended.id, ended.chosen_instances, revision.major, revision.minor)
FROM ended
JOIN registry_integration integration ON integration.id = ended.integration_id
JOIN registry_environment environment ON environment.id = ended.environment_id
JOIN registry_revision revision ON revision.id = ended.revision_id
ORDER BY integration.slug, ended.id
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0189_drop_unused_columns"),)

    operations = (migrations.RunSQL(END_ROLLOUTS),)
