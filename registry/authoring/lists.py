"""Saved views of lists, and personal list settings."""

from django.db import IntegrityError, transaction

from registry.access import permissions
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import ListPreference, Person, SavedView
from registry.models.authoring.lists import LISTS, MAX_QUERY_LENGTH
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import clean_line

MAX_VIEWS = 100
MAX_NAME_LENGTH = 60


@transaction.atomic
def save(*, page: str, name: str, query: str, is_shared: bool = False, by: Person) -> SavedView:
    """Save the current filters of a list under a name. A view of the same name is replaced."""
    if is_shared:
        permissions.require_changer(by)
    name = clean_line("name", name, max_length=MAX_NAME_LENGTH)
    if page not in LISTS or len(query) > MAX_QUERY_LENGTH:
        raise Invalid([Problem("query", "can't be saved as a view", "Use fewer filters.")])
    own_views = SavedView.objects.filter(owner=by, page=page)
    existing_view = own_views.select_for_update().filter(name=name).first()
    if existing_view is None and own_views.count() >= MAX_VIEWS:
        raise Conflict(f"You have {MAX_VIEWS} views of this list.", "Delete one you no longer use.")
    before = _describe_view(existing_view) if existing_view else None
    defaults = {"query": query, "is_shared": is_shared}
    view, _ = SavedView.objects.update_or_create(owner=by, page=page, name=name, defaults=defaults)
    _finish_change(view, before, by=by)
    return view


@transaction.atomic
def change(view: SavedView, *, name: str, is_shared: bool, by: Person) -> SavedView:
    """Rename a view, or change whether it is shared."""
    if is_shared:
        permissions.require_changer(by)
    locked_view = lock_own_view(view, by=by)
    before = _describe_view(locked_view)
    locked_view.name = clean_line("name", name, max_length=MAX_NAME_LENGTH)
    locked_view.is_shared = is_shared
    try:
        with transaction.atomic():
            locked_view.save()
    except IntegrityError:
        raise Invalid([Problem("name", "is the name of another view of yours", "Choose another name.")]) from None
    _finish_change(locked_view, before, by=by)
    return locked_view


@transaction.atomic
def delete(view: SavedView, *, by: Person) -> None:
    """Delete a view. Users who had it as their default see the full list again."""
    locked_view = lock_own_view(view, by=by)
    before = _describe_view(locked_view)
    locked_view.delete()
    _record_change("view.deleted", view, before, {}, by=by)


@transaction.atomic
def make_default(page: str, view: SavedView | None, *, by: Person) -> None:
    """Set the default view of a list; None for the full list. Not logged, because it only affects the user."""
    if view is not None and (view.page != page or not (view.is_shared or view.owner_id == by.pk)):
        raise NotAllowed("That view belongs to someone else.", "Ask its owner to share it.")
    ListPreference.objects.update_or_create(person=by, page=page, defaults={"default_view": view})


@transaction.atomic
def choose_columns(page: str, columns: list[str], *, by: Person) -> None:
    """Choose the columns of a list; none for the default ones. Not logged, because it only affects the user."""
    ListPreference.objects.update_or_create(person=by, page=page, defaults={"columns": columns})


def lock_own_view(view: SavedView, *, by: Person) -> SavedView:
    if view.owner_id != by.pk:
        raise NotAllowed(f"Only {view.owner.name} can change this view.", "Save a copy as your own view.")
    return SavedView.objects.select_for_update().get(pk=view.pk)


def _finish_change(view: SavedView, before: dict[str, object] | None, *, by: Person) -> None:
    if not view.is_shared:
        # A view that isn't shared can't remain the default of other users.
        ListPreference.objects.filter(default_view=view).exclude(person=by).update(default_view=None)
    _record_change("view.changed" if before else "view.saved", view, before or {}, _describe_view(view), by=by)


def _record_change(
    kind: str, view: SavedView, before: dict[str, object], after: dict[str, object], *, by: Person
) -> None:
    """Record an event if the view is or was shared. Changes to private views aren't logged."""
    if before != after and (before.get("is_shared") or after.get("is_shared")):
        subject = f"view/{view.page}/{view.owner.username}/{view.name}"
        events.record(kind, by=by, subject=subject, data={"before": before, "after": after})


def _describe_view(view: SavedView) -> dict[str, object]:
    return {"name": view.name, "query": view.query, "is_shared": view.is_shared}
