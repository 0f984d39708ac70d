"""Indexes for common words and for the drafts in the inbox."""

from django.contrib.postgres.indexes import GinIndex
from django.db import migrations, models
from django.db.models import F, Q
from django.db.models.lookups import Exact

from registry.migrations._indexes import add_concurrently


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0060_rollouts"),)

    operations = (
        add_concurrently(
            "searchentry",
            GinIndex(fields=("vector",), condition=Q(Exact(F("id") % 31, 0)), name="search_sample_by_words"),
        ),
        add_concurrently(
            "revision",
            models.Index(fields=("created_by",), condition=Q(state="draft"), name="revision_draft_by_creator"),
        ),
    )
