"""What the configuration was when it was pulled."""

from django.db import migrations, models

SQL = """
CREATE TABLE registry_configurationbase (
    id varchar(16) NOT NULL PRIMARY KEY,
    list_name varchar(50) NOT NULL,
    pulled jsonb NOT NULL,
    applied jsonb NOT NULL
)
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0198_broker_runs"),)

    operations = (
        migrations.RunSQL(
            SQL,
            state_operations=[
                migrations.CreateModel(
                    "ConfigurationBase",
                    [
                        ("id", models.CharField(max_length=16, primary_key=True, serialize=False)),
                        ("list_name", models.CharField(max_length=50)),
                        ("pulled", models.JSONField()),
                        ("applied", models.JSONField(default=dict)),
                    ],
                )
            ],
        ),
    )
