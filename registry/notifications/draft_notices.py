"""Notices to the editors of a draft that is put aside or discarded."""

from collections.abc import Iterable

from django.utils import timezone

from registry.models import DraftAside, Integration, Notice, Person, Revision
from registry.notifications import kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def notify_put_aside(draft_aside: DraftAside) -> None:
    draft, by = draft_aside.revision, draft_aside.put_aside_by
    notify(
        _load_editors(draft, draft_aside.editor_ids) - {by},
        kinds.DRAFT_PUT_ASIDE,
        f"Draft put aside: {draft.integration.name} {draft.version}",
        f"{by.name} put your draft aside. Its changes and comments are kept until you take it up again.",
        _build_url(draft_aside),
    )


def notify_can_return(integration: Integration) -> None:
    """Tell the editors of drafts that were put aside that they can continue. Call this when the open version ends."""
    if integration.state == Integration.State.RETIRED:
        return
    drafts_aside = DraftAside.objects.filter(revision__integration=integration)
    for draft_aside in drafts_aside.select_related("revision__integration").defer("revision__document"):
        close(draft_aside)
        notify(
            _load_editors(draft_aside.revision, draft_aside.editor_ids),
            kinds.DRAFT_CAN_RETURN,
            f"You can take up your draft again: {integration.name} {draft_aside.revision.version}",
            "No other version is open now. Take up your draft to merge its changes into the newest version.",
            _build_url(draft_aside),
        )


def notify_discarded(draft: Revision, *, by: Person) -> None:
    notify(
        _load_editors(draft, draft.contributions.values_list("person", flat=True)) - {by},
        kinds.DRAFT_DISCARDED,
        f"Draft discarded: {draft.integration.name} {draft.version}",
        f"{by.name} discarded a draft that you worked on.",
        build_path("changes", draft.integration.slug),
    )


def close(draft_aside: DraftAside) -> None:
    """Mark the notices that this draft can return as read."""
    people = [draft_aside.revision.created_by_id, *draft_aside.editor_ids]
    notices = Notice.objects.filter(person__in=people, kind=kinds.DRAFT_CAN_RETURN.name, url=_build_url(draft_aside))
    notices.filter(read_at=None).update(read_at=timezone.now())


def _load_editors(draft: Revision, editor_ids: Iterable[int]) -> set[Person]:
    return set(Person.objects.filter(pk__in=[draft.created_by_id, *editor_ids]))


def _build_url(draft_aside: DraftAside) -> str:
    return build_path("take-up", draft_aside.revision.integration.slug, draft_aside.pk)
