"""An index for the dead letters that have to be refreshed."""

from django.db import migrations, models

from registry.migrations._indexes import add_concurrently


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0066_origins"),)

    operations = (
        add_concurrently(
            "deadletter", models.Index(fields=("source", "id"), condition=models.Q(is_stale=True), name="letter_stale")
        ),
    )
