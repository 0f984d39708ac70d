"""Whether a file is missing, for Prometheus. It is judged at each scrape, so it needs no worker."""

from collections.abc import Iterator
from typing import Any

from django.db.models import QuerySet
from django.utils import timezone

from registry.file_deliveries.histories import load_histories, load_terms
from registry.file_deliveries.punctuality import Outcome
from registry.models import FileFeed


def iter_samples(feeds: QuerySet[FileFeed]) -> Iterator[tuple[Any, bool]]:
    """Yield the names of each feed with a watched deadline, and whether its file is missing."""
    feeds = feeds.exclude(reported_since=None, listed_since=None)
    rows = feeds.values_list("pk", "environment_id", "integration__slug", "environment__slug", "contract", named=True)
    names = {row.pk: row for row in rows}
    all_terms = [terms for terms in load_terms(feeds) if terms.timing.deadline] if names else []
    for history in load_histories(all_terms, timezone.now()):
        run = history.deciding_run
        if run and history.feed.pk in names and not history.has_lost_sight_of(run):
            yield names[history.feed.pk], run.outcome == Outcome.MISSING
