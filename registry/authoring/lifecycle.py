"""Deprecates and retires integrations. Retiring a critical one needs the agreement of a second user."""

from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import Count, Max
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring import review_dates
from registry.design.record.findings import Problem
from registry.models import InstanceReport, Integration, Person, locks
from registry.notifications import integration_notices
from registry.releases import checked_versions, compared_contracts, retiring, schedules
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import clean_text

MAX_REASON_LENGTH = 2_000
RECENT_USE_WINDOW = timedelta(hours=1)
MAX_DEPRECATION = timedelta(days=3_653)
DAYS_BEFORE_END = (90, 30, 7, 1, -1)
"""When consumers are reminded. The last reminder says that the day has passed."""
MAX_REMINDERS_PER_RUN = 200
STATE_EVENTS = {
    Integration.State.DEPRECATED: "integration.deprecated",
    Integration.State.RETIRED: "integration.retired",
}


@dataclass(frozen=True, slots=True)
class Use:
    """The number of instances of one system in one environment that use an integration's settings."""

    system: str
    environment: str
    instances: int
    last_seen: datetime


def list_uses(integration: Integration, *, now: datetime | None = None) -> list[Use]:
    """Return which systems reported within the last hour that they use the settings, the most instances first."""
    since = (now or timezone.now()) - RECENT_USE_WINDOW
    reports = InstanceReport.objects.filter(integration=integration, reported_at__gte=since).order_by()
    grouped = reports.values_list("instance__system__name", "environment__name")
    rows = grouped.annotate(count=Count("id"), last=Max("reported_at")).order_by("-count")
    return [Use(*row) for row in rows]


def needs_second_person(integration: Integration, *, by: Person) -> bool:
    """Whether a second user must agree before the integration is retired, because its approved record is critical."""
    return _is_critical(integration) and not permissions.works_alone(by)


def _is_critical(integration: Integration) -> bool:
    approved = integration.in_force
    return approved is not None and approved.record.overview.criticality == "critical"


@transaction.atomic
def deprecate(integration: Integration, *, by: Person, reason: str = "", ends_on: date | None = None) -> Integration:
    """Mark an integration as deprecated: it shouldn't be used for new purposes, but its settings are still served.

    `ends_on` is its last day. For an integration that is deprecated already, that day is changed.
    """
    locked_integration = _lock_for_state_change(integration, by=by)
    reason = clean_text("reason", reason, max_length=MAX_REASON_LENGTH, required=False)
    today = timezone.now().date()
    if ends_on and not today <= ends_on <= today + MAX_DEPRECATION:
        raise Invalid([Problem("ends_on", "is not within the next ten years", "Choose a day from today on.")])
    is_moved = locked_integration.state == Integration.State.DEPRECATED and ends_on != locked_integration.ends_on
    if locked_integration.state != Integration.State.ACTIVE and not is_moved:
        raise Conflict(
            f"{locked_integration.name} is {locked_integration.get_state_display().lower()}; it cannot be deprecated."
        )
    locked_integration.ends_on = ends_on
    _schedule_end_reminder(locked_integration, today)
    event_data = {"reason": reason, "ends_on": ends_on.isoformat()} if ends_on else {"reason": reason}
    if is_moved:
        events.record_change("integration.end_changed", locked_integration, event_data, by=by)
    else:
        _set_state(locked_integration, Integration.State.DEPRECATED, event_data, by=by)
    ending = f"It ends on {ends_on:%d %B %Y}." if ends_on else ""
    integration_notices.notify_state_changed(locked_integration, "deprecated", f"{reason}\n\n{ending}".strip(), by=by)
    return locked_integration


@transaction.atomic
def remind_of_ends(*, now: datetime | None = None) -> int:
    """Remind the consumers of deprecated integrations. Safe to run concurrently. Return how many were due."""
    today = (now or timezone.now()).date()
    due = Integration.objects.filter(next_end_reminder_on__lte=today, state=Integration.State.DEPRECATED)
    integrations = list(due.select_for_update(skip_locked=True, no_key=True)[:MAX_REMINDERS_PER_RUN])
    for integration in integrations:
        _schedule_end_reminder(integration, today)
        integration_notices.notify_end_is_near(integration, today)
    return len(integrations)


def _schedule_end_reminder(integration: Integration, today: date) -> None:
    ends_on = integration.ends_on
    reminder_days = [ends_on - timedelta(days=days) for days in DAYS_BEFORE_END] if ends_on else []
    integration.next_end_reminder_on = next((day for day in reminder_days if day > today), None)
    integration.save(update_fields=("ends_on", "next_end_reminder_on"))


def _require_seen_endings(integration: Integration, seen_endings: str | None) -> None:
    if seen_endings is not None and seen_endings != retiring.hash_endings(retiring.describe_endings(integration)):
        raise Conflict(
            "Nothing was retired, because the work that is under way has changed.", "Read it, and then decide again."
        )


@transaction.atomic
def retire(integration: Integration, *, by: Person, reason: str, seen_endings: str | None = None) -> Integration:
    """Retire an integration: its record is kept, but can't be changed.

    For a critical integration this is only a request, which an approver has to confirm. `seen_endings` is the hash of
    what the user was shown to be under way.
    """
    locked_integration = _lock_for_state_change(integration, by=by)
    reason = clean_text("reason", reason, max_length=MAX_REASON_LENGTH)
    if locked_integration.state == Integration.State.RETIRED:
        raise Conflict(f"{locked_integration.name} is retired already.")
    _require_seen_endings(locked_integration, seen_endings)
    if not needs_second_person(locked_integration, by=by):
        _clear_request(locked_integration)
        _retire(locked_integration, reason, by=by, is_alone=_is_critical(locked_integration))
        return locked_integration
    if locked_integration.retirement_requested_at is not None:
        raise Conflict(f"Retiring {locked_integration.name} was requested already.", "An approver can approve it.")
    locked_integration.retirement_requested_at = timezone.now()
    locked_integration.retirement_requested_by = by
    locked_integration.retirement_reason = reason
    _save_request(locked_integration)
    events.record_change("integration.retirement_requested", locked_integration, {"reason": reason}, by=by)
    integration_notices.notify_retirement_requested(locked_integration)
    return locked_integration


@transaction.atomic
def agree_to_retire(integration: Integration, *, by: Person, seen_endings: str | None = None) -> Integration:
    """Retire an integration, as requested by another user."""
    locked_integration = _lock_with_request(integration)
    permissions.require_retirement_approver(by, locked_integration)
    _require_seen_endings(locked_integration, seen_endings)
    requested_by = locked_integration.retirement_requested_by
    reason = locked_integration.retirement_reason
    assert requested_by is not None
    _clear_request(locked_integration)
    _retire(locked_integration, reason, by=by, requester=requested_by, is_alone=by == requested_by)
    return locked_integration


@transaction.atomic
def decline_retirement(integration: Integration, *, by: Person) -> Integration:
    """Decline the request to retire an integration, or withdraw one's own request."""
    locked_integration = _lock_with_request(integration)
    requested_by = locked_integration.retirement_requested_by
    assert requested_by is not None
    if by.pk != requested_by.pk and not permissions.may_agree_to_retire(by, locked_integration):
        raise NotAllowed("Only an approver or the person who requested it can end this request.", "Ask an approver.")
    _clear_request(locked_integration)
    events.record_change(
        "integration.retirement_declined", locked_integration, {"requested_by": requested_by.username}, by=by
    )
    integration_notices.notify_retirement_declined(locked_integration, requested_by, by=by)
    return locked_integration


def _lock_for_state_change(integration: Integration, *, by: Person) -> Integration:
    permissions.require_state_changer(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    if locked_integration.reviews.open().exists():
        raise Conflict(f"{locked_integration.name} has an open review.", "Withdraw the review first.")
    return locked_integration


def _lock_with_request(integration: Integration) -> Integration:
    """Check under the lock, because someone else may have decided or withdrawn the request meanwhile."""
    locked_integration = locks.lock_integration(integration.pk)
    if locked_integration.retirement_requested_at is None:
        raise Conflict(
            f"There is no request to retire {locked_integration.name} now.", "Open the page again to see its state."
        )
    if locked_integration.reviews.open().exists():
        raise Conflict(f"{locked_integration.name} has an open review.", "Withdraw the review first.")
    return locked_integration


def _retire(
    integration: Integration, reason: str, *, by: Person, requester: Person | None = None, is_alone: bool = False
) -> None:
    """Retire the integration. `is_alone` logs that a critical one was retired without a second person."""
    details: dict[str, Any] = {"reason": reason}
    if requester:
        details["requested_by"] = requester.username
    if is_alone:
        details["is_alone"] = True
    _set_state(integration, Integration.State.RETIRED, details, by=by)
    review_dates.update_due_date(integration)
    schedules.end_after_retirement(integration)
    integration_notices.notify_state_changed(integration, "retired", reason, by=by, requester=requester)
    checked_versions.end_outages(integration)


def _set_state(integration: Integration, state: Integration.State, event_data: dict[str, Any], *, by: Person) -> None:
    before = integration.state
    integration.state = state
    integration.updated_at = timezone.now()
    integration.save(update_fields=("state", "updated_at"))
    compared_contracts.mark(integration)
    events.record_change(
        STATE_EVENTS[state],
        integration,
        {"before": {"state": str(before)}, "after": {"state": str(state)}, **event_data},
        by=by,
    )


def _clear_request(integration: Integration) -> None:
    integration.retirement_requested_at = None
    integration.retirement_requested_by = None
    integration.retirement_reason = ""
    _save_request(integration)


def _save_request(integration: Integration) -> None:
    integration.save(update_fields=("retirement_requested_at", "retirement_requested_by", "retirement_reason"))
