"""The search index: a row for each part of the newest records and of the catalog, and the words they contain.

Updated in the transaction that saves the content. `manage.py reindex` rebuilds it.
"""

from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import models
from django.db.models import F, Q
from django.db.models.lookups import Exact

from .integrations import Integration

KINDS = (
    "alert",
    "contract",
    "environment",
    "error",
    "event",
    "integration",
    "operation",
    "scenario",
    "section",
    "system",
    "team",
    "topic",
)
"""Each kind has its own index, so that a word that is common in one kind costs nothing in the others."""
SAMPLE_STEP = 31
"""Every 31st entry is also in a small index, which has enough matches for a common word."""


class SearchEntry(models.Model):
    """A search result: a part of an integration's newest record, or a catalog entry."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, null=True, related_name="search_entries")
    kind = models.CharField(max_length=12)
    # The JSON Pointer within the record; for catalog entries, the type and slug.
    pointer = models.TextField()
    title = models.TextField()
    anchor = models.TextField(blank=True)
    lines = models.JSONField()
    vector = SearchVectorField()
    # Only for an entry whose vector lacks positions: see registry.search.words.
    word_order = models.TextField(blank=True, db_default="", default="")
    digest = models.CharField(max_length=16)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "pointer"), name="search_entry_once"),
            models.UniqueConstraint(
                fields=("pointer",), condition=Q(integration__isnull=True), name="search_entry_of_catalog_once"
            ),
        )
        indexes = (
            GinIndex(fields=("vector",), name="search_entry_by_words"),
            GinIndex(fields=("vector",), condition=Q(Exact(F("id") % SAMPLE_STEP, 0)), name="search_sample_by_words"),
            *(GinIndex(fields=("vector",), condition=Q(kind=kind), name=f"search_{kind}_by_words") for kind in KINDS),
        )


class SearchWord(models.Model):
    """A word from the index, for partial and misspelled search terms. May be duplicated, and may remain after its text
    was deleted.
    """

    text = models.CharField(max_length=60)

    class Meta:
        indexes = (
            models.Index(fields=("text",), name="search_word_by_text"),
            GinIndex(fields=("text",), opclasses=("gin_trgm_ops",), name="search_word_by_likeness"),
        )
