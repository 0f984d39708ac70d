from django.db import migrations

# registry/audit/following.py reads these locks. They are shared, so writers never wait for each other.
ANNOUNCE = """
CREATE FUNCTION registry_announce_event_writer() RETURNS trigger
LANGUAGE plpgsql SET search_path = public, pg_temp AS $$
BEGIN
    IF current_setting('registry.writes_events', true) IS DISTINCT FROM 'yes' THEN
        PERFORM pg_advisory_xact_lock_shared((25974::bigint << 48) + (SELECT coalesce(max(id), 0) FROM registry_event));
        PERFORM set_config('registry.writes_events', 'yes', true);
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER event_writer_is_announced BEFORE INSERT ON registry_event
    FOR EACH STATEMENT EXECUTE FUNCTION registry_announce_event_writer();
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0128_whole_calls"),)

    operations = (migrations.RunSQL(ANNOUNCE, "DROP FUNCTION registry_announce_event_writer CASCADE"),)
