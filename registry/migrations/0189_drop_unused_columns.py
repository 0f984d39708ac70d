"""Drops the tables, columns and default that release 0.12.0 no longer uses. They have left the models before."""

from django.db import migrations

DROP = """
DROP TABLE registry_compatibility, registry_promisesummary;
ALTER TABLE registry_alert DROP labeled_environment, DROP returns_at;
ALTER TABLE registry_deadlettersource DROP readers, DROP readers_at, DROP removes_mapped_fields;
ALTER TABLE registry_description DROP breaking_changes;
ALTER TABLE registry_lettersearch DROP grammar;
ALTER TABLE registry_measurement DROP selectors;
ALTER TABLE registry_redrivejob DROP consumer_note, ALTER included DROP DEFAULT;
ALTER TABLE registry_revision DROP defaults;
ALTER TABLE registry_rulereading DROP overwritten_label, DROP overwritten_at;
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0188_last_dead_letter"),)

    operations = (migrations.RunSQL(DROP),)
