"""Indexes for the inbox, the map, and the lists of systems and teams."""

from django.db import migrations, models
from django.db.models import Q

from registry.migrations._indexes import add_concurrently


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0061_search_sample"),)

    operations = (
        add_concurrently(
            "review",
            models.Index(
                fields=("submitted_by", "submitted_at", "id"), condition=Q(state="open"), name="review_open_by_author"
            ),
        ),
        add_concurrently("revision", models.Index(fields=("id",), condition=Q(state="draft"), name="revision_draft")),
        add_concurrently(
            "integration", models.Index(fields=("-criticality_rank", "id"), name="integration_most_critical")
        ),
        add_concurrently("system", models.Index(fields=("name", "id"), name="system_by_name")),
        add_concurrently("team", models.Index(fields=("name", "id"), name="team_by_name")),
    )
