"""Fills and indexes the copies of live values, without blocking saves."""

from typing import Any

from django.db import migrations, models

from registry.migrations._indexes import add_concurrently

BATCH_SIZE = 200
INDEXES = (
    models.Index(fields=["main_criticality_rank", "id"], name="integration_by_main_rank"),
    models.Index(fields=["id"], condition=models.Q(has_other_live_values=True), name="integration_differs_from_live"),
)


def fill(apps: Any, schema_editor: Any) -> None:
    """The trigger replaces whatever is written to the column."""
    integrations = apps.get_model("registry", "Integration").objects.using(schema_editor.connection.alias)
    keys = list(integrations.order_by("pk").values_list("pk", flat=True))
    for start in range(0, len(keys), BATCH_SIZE):
        integrations.filter(pk__in=keys[start : start + BATCH_SIZE]).update(main_criticality_rank=0)


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0113_live_overview_values"),)

    operations = (migrations.RunPython(fill, migrations.RunPython.noop), add_concurrently("integration", *INDEXES))
