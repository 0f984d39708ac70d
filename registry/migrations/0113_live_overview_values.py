"""What the list needs of the live versions in order to sort and filter by an index."""

from django.db import migrations, models

TRIGGERS = """
CREATE FUNCTION registry_copy_live_values() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    SELECT (array_agg(coalesce(array_position(ARRAY['low', 'medium', 'high', 'critical'], criticality), 0)
            ORDER BY is_production DESC, position, slug, period_id))[1],
        coalesce(bool_or(type <> NEW.type OR criticality <> NEW.criticality), false)
    INTO NEW.main_criticality_rank, NEW.has_other_live_values
    FROM (
        SELECT period.id AS period_id, is_production, position, slug,
            coalesce(document -> 'overview' ->> 'type', '') AS type,
            coalesce(document -> 'overview' ->> 'criticality', '') AS criticality
        FROM registry_liveperiod period
        JOIN registry_environment environment ON environment.id = period.environment_id
        JOIN registry_revision revision ON revision.id = period.revision_id
        WHERE period.integration_id = NEW.id AND ended_at IS NULL) live;
    NEW.main_criticality_rank := coalesce(NEW.main_criticality_rank, NEW.criticality_rank);
    RETURN NEW;
END $$;
CREATE TRIGGER integration_copies_live_values
    BEFORE INSERT OR UPDATE OF type, criticality, criticality_rank, main_criticality_rank, has_other_live_values
    ON registry_integration FOR EACH ROW EXECUTE FUNCTION registry_copy_live_values();

CREATE FUNCTION registry_refresh_live_values() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE registry_integration SET main_criticality_rank = DEFAULT WHERE id = NEW.integration_id;
    RETURN NULL;
END $$;
CREATE TRIGGER live_period_refreshes_integration AFTER INSERT OR UPDATE ON registry_liveperiod
    FOR EACH ROW EXECUTE FUNCTION registry_refresh_live_values();
"""
DROP_TRIGGERS = "DROP FUNCTION registry_copy_live_values, registry_refresh_live_values CASCADE"


class Migration(migrations.Migration):
    dependencies = (("registry", "0112_withholdings"),)

    operations = (
        migrations.AddField(
            "integration", "main_criticality_rank", models.PositiveSmallIntegerField(db_default=0, default=0)
        ),
        migrations.AddField(
            "integration", "has_other_live_values", models.BooleanField(db_default=False, default=False)
        ),
        migrations.RunSQL(TRIGGERS, DROP_TRIGGERS),
    )
