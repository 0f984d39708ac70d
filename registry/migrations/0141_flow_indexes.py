"""Finds what passes through a system, or mentions it, without reading every record."""

from django.contrib.postgres.indexes import GinIndex, OpClass
from django.db import migrations, models

from ._indexes import add_concurrently

PLACES = (
    "topology.gateway",
    "topology.*",
    "overview.purpose",
    "overview.impact_if_down",
    "notes[*].title",
    "notes[*].text",
    "answers[*].words",
    "topics[*].broker",
    "saga.steps[*].service",
    "contracts[*].address",
    "contracts[*].definition.location",
)
_ARRAYS = [f"jsonb_path_query_array(%(expressions)s, '$.{place}')" for place in PLACES]
FREE_TEXT = models.Func(
    "document", template=rf"replace(({' || '.join(_ARRAYS)})::text, '\n', ' ')", output_field=models.TextField()
)


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0140_flows"),)

    operations = (
        add_concurrently("indexedcontract", models.Index(fields=["through_slug"], name="indexed_contract_by_through")),
        add_concurrently("revision", GinIndex(OpClass(FREE_TEXT, name="gin_trgm_ops"), name="revision_by_free_text")),
    )
