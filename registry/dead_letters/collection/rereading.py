"""Keeps track of the stored messages that have to be read again after a change of their source.

A change only writes the source's row: a higher `settings_version`, and `reread_below`. From then on, each message with
a lower version is stale. The worker moves `reread_below` down, and sets `is_stale` on the messages that it passes, for
`refreshing`. Each step is one transaction, so another worker can go on where one was killed.
"""

from django.db import transaction
from django.db.models import Max, Q, Subquery

from registry.models import DeadLetter, DeadLetterSource

CHUNK = 2_000


def request(source: DeadLetterSource) -> None:
    """Make all stored messages stale, in a time that doesn't depend on their number. The source must be locked."""
    source.refresh_from_db(fields=("settings_version", "reread_below"))
    source.settings_version += 1
    if source.letters.exists():
        source.reread_below = DeadLetter.objects.aggregate(newest=Max("pk"))["newest"] + 1
    source.save(update_fields=("settings_version", "reread_below"))


def build_stale_condition(source: DeadLetterSource) -> Q:
    """Select the stale messages of a source that was just loaded, whether the worker has reached them or not."""
    if source.reread_below:
        return Q(is_stale=True) | Q(settings_version__lt=source.settings_version)
    return Q(is_stale=True)


def build_live_stale_condition(source_id: int) -> Q:
    """The same by the source's row at the time of the query. It can't use the index of stale messages."""
    unfinished = DeadLetterSource.objects.filter(pk=source_id, reread_below__gt=0).order_by()
    return Q(is_stale=True) | Q(settings_version__lt=Subquery(unfinished.values("settings_version")))


@transaction.atomic
def mark_next(source_id: int) -> bool:
    """Set `is_stale` on the next messages. Return False if all had been reached."""
    unfinished = DeadLetterSource.objects.filter(pk=source_id, reread_below__gt=0)
    source = unfinished.select_for_update(no_key=True).first()
    if source is None:
        return False
    keys = list(source.letters.filter(pk__lt=source.reread_below).order_by("-pk").values_list("pk", flat=True)[:CHUNK])
    outdated = DeadLetter.objects.filter(pk__in=keys, is_stale=False, settings_version__lt=source.settings_version)
    outdated.update(is_stale=True)
    source.reread_below = keys[-1] if len(keys) == CHUNK else 0
    source.save(update_fields=("reread_below",))
    return True


@transaction.atomic
def finish(source_id: int) -> None:
    """End the rereading, and the regrouping with it, if no message is stale any more."""
    all_reached = DeadLetterSource.objects.filter(Q(reread_below=0) | Q(reread_below=None, is_regrouping=True))
    source = all_reached.filter(pk=source_id).select_for_update(no_key=True).first()
    if source and not source.letters.filter(is_stale=True).exists():
        DeadLetterSource.objects.filter(pk=source_id).update(reread_below=None, is_regrouping=False)
