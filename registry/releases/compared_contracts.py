"""Marks the contracts with which other integrations are compared."""

from django.db.models import Exists, OuterRef

from registry.models import IndexedContract, Integration


def mark(integration: Integration) -> None:
    """Update `is_compared` on the integration's contracts. Call this after a release or the retirement."""
    is_compared = Exists(IndexedContract.objects.compared().filter(pk=OuterRef("pk")))
    IndexedContract.objects.filter(revision__integration=integration).update(is_compared=is_compared)
