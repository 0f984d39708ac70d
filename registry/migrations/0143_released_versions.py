"""Sums up the releases of each version, so that a plan needn't read them all. A trigger also covers older processes."""

from django.db import migrations, models

ADD = """
    INSERT INTO registry_releasedversion AS known
        (integration_id, environment_id, revision_id, last_number, withdrawal_number)
    SELECT release.integration_id, release.environment_id, effect.revision_id, max(last_number), max(withdrawal_number)
    FROM registry_release release, LATERAL (
        SELECT release.revision_id, release.number AS last_number, 0 AS withdrawal_number
        UNION ALL
        SELECT replaced.id, 0, release.number
        FROM (SELECT id, revision_id FROM registry_release
            WHERE integration_id = release.integration_id AND environment_id = release.environment_id
                AND number < release.number ORDER BY number DESC LIMIT 1) previous
        LEFT JOIN registry_rollout rollout ON rollout.release_id = previous.id AND release.kind = 'rolled_back'
        JOIN registry_revision replaced ON replaced.id IN (previous.revision_id, rollout.revision_id)
        WHERE replaced.number > (SELECT number FROM registry_revision WHERE id = release.revision_id)
    ) effect
    WHERE {condition} GROUP BY 1, 2, 3
    ON CONFLICT (revision_id, environment_id) DO UPDATE SET
        last_number = greatest(known.last_number, excluded.last_number),
        withdrawal_number = greatest(known.withdrawal_number, excluded.withdrawal_number)
"""
TRIGGER = f"""
CREATE FUNCTION registry_sum_up_release() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path TO 'public', 'pg_temp' AS $$
BEGIN
    {ADD.format(condition="release.id = NEW.id")};
    RETURN NULL;
END $$;
CREATE TRIGGER release_is_summed_up AFTER INSERT ON registry_release
    FOR EACH ROW EXECUTE FUNCTION registry_sum_up_release();
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0142_file_deliveries"),)

    operations = (
        migrations.CreateModel(
            name="ReleasedVersion",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("last_number", models.PositiveBigIntegerField()),
                ("withdrawal_number", models.PositiveBigIntegerField()),
                ("environment", models.ForeignKey("registry.environment", models.PROTECT, related_name="+")),
                ("integration", models.ForeignKey("registry.integration", models.PROTECT, related_name="+")),
                ("revision", models.ForeignKey("registry.revision", models.PROTECT, related_name="+", db_index=False)),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("revision", "environment"), name="released_version_once")
                ]
            },
        ),
        migrations.RunSQL(TRIGGER, "DROP FUNCTION registry_sum_up_release CASCADE"),
        migrations.RunSQL(ADD.format(condition="true"), migrations.RunSQL.noop),
    )
