"""The texts of a record in which people name systems, as one SQL expression that has an index."""

from django.db import models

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
"""A JSON array of the texts, which begins with the gateway's name. Line breaks are spaces."""
