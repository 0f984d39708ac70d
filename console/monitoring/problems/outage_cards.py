"""An outage as the banner and *Problems* show it, with the possible actions and their effects (ADR 53).

A caller is one contract whose calls fail, with its reading and its served settings.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import timedelta

from django.urls import reverse

from console.forms.form_pages import Link
from console.monitoring.problems import outage_alerts
from registry.access import permissions
from registry.delivery.served_operations import list_served_operations
from registry.models import Integration, Person
from registry.monitoring import outage_words
from registry.monitoring.effects import QUICK_EFFECTS
from registry.monitoring.outages import Caller, Outage
from registry.support.shortening import shorten

MAX_CALLERS = 8
MAX_CHANGES = 3


@dataclass(frozen=True, slots=True)
class Action:
    label: str
    url: str
    effect: str
    comes_first: bool = False


@dataclass(frozen=True, slots=True)
class CallerRow:
    caller: Caller
    failures: str
    unsent_calls: str
    breaker: str
    actions: list[Action]


@dataclass(frozen=True, slots=True, kw_only=True)
class Card:
    outage: Outage
    title: str
    start: str
    changes: list[tuple[Link, str]]
    """The newest first, each with what happened when."""
    roll_back: Link | None
    alerts: outage_alerts.OutageAlerts
    contact_name: str
    rows: list[CallerRow]

    @property
    def url(self) -> str:
        return build_url("integration", self.outage.callers[0])

    @property
    def alerts_url(self) -> str:
        firing_ids = {alert.integration_id for alert in self.alerts.firing}
        caller = min(self.outage.callers, key=lambda caller: caller.integration.pk not in firing_ids)
        return build_url("integration-alerts", caller)


def build_url(page: str, caller: Caller, **query: str) -> str:
    return reverse(page, args=[caller.integration.slug], query={"environment": caller.environment.slug, **query})


def build_cards(outages: Iterable[Outage], known_states: outage_alerts.States, *, by: Person) -> list[Card]:
    broken = [outage for outage in outages if outage.is_broken]
    may_release = any(outage.earlier_release for outage in broken) and permissions.may_release(by)
    may_override = bool(broken) and permissions.may_override(by)
    cards = []
    for outage, alerts in zip(broken, outage_alerts.load(broken, known_states), strict=True):
        callers = shorten(outage.callers, MAX_CALLERS, "callers")
        card = Card(
            outage=outage,
            title=outage_words.name_outage(outage),
            start=outage_words.describe_start(outage),
            changes=_list_changes(outage),
            roll_back=_offer_roll_back(outage) if may_release else None,
            alerts=alerts,
            contact_name=outage_words.name_contact(outage),
            rows=[_build_row(outage, caller, may_override=may_override) for caller in callers],
        )
        cards.append(card)
    return cards


def _list_changes(outage: Outage) -> list[tuple[Link, str]]:
    changes = []
    for release in shorten(outage.changes[::-1], MAX_CHANGES, "changes"):
        query = {"environment": outage.environment.slug, "to": str(release.number)}
        link = Link(
            outage_words.name_change(release), reverse("releases-diff", args=[release.integration.slug], query=query)
        )
        changes.append((link, outage_words.describe_change(release)))
    return changes


def _build_row(outage: Outage, caller: Caller, *, may_override: bool) -> CallerRow:
    actions = []
    if may_override and _follows_settings(caller):
        actions = [*_offer_overrides(caller), *_offer_end(outage, caller)]
        actions.sort(key=lambda action: not action.comes_first)
    return CallerRow(
        caller,
        outage_words.describe_failures(caller),
        outage_words.describe_unsent_calls(caller),
        outage_words.describe_breaker(caller),
        actions,
    )


def _follows_settings(caller: Caller) -> bool:
    """Return whether an override can reach the caller, or has already."""
    if not caller.settings or caller.integration.state == Integration.State.RETIRED:
        return False
    return caller.has_sdk or caller.is_forced_open


def _offer_roll_back(outage: Outage) -> Link | None:
    earlier = outage.earlier_release
    for caller in outage.callers:
        if earlier and caller.has_sdk and caller.integration.pk == earlier.integration_id:
            url = build_url("roll-back", caller, to=str(earlier.number))
            return Link(f"Roll back to {earlier.revision.version}", url)
    return None


def _offer_overrides(caller: Caller) -> Iterator[Action]:
    # No override reaches a call that ends before its first attempt.
    if caller.is_forced_open or caller.reading.lacks_credentials:
        return
    reading = caller.reading

    def offer(label: str, page: str, effect: str) -> Action:
        return Action(label, build_url(page, caller, contract=reading.contract), effect)

    if caller.ending_own_timeout_ms:
        yield offer("Wait longer", "wait-longer", "Can't help, because the timeout is in the service's code.")
    elif reading.cause == "cut_off":
        yield offer("Wait longer", "wait-longer", "Helps if the provider is only slow.")
    policies = (caller.settings, *list_served_operations(caller.settings))
    if any(policy.get("retry", {}).get("max_retries") for policy in policies):
        yield offer("Stop retries", "stop-retries", QUICK_EFFECTS["stop_retries"])
    if _hits_own_limit(caller):
        yield offer("Change the limit", "override-new", "A higher limit lets more calls through.")
    # More than half of the failed calls were never sent.
    if reading.open_breakers and 2 * reading.rejected > reading.failed:
        yield offer("Close the breaker", "close-breaker", "Lets calls through again.")
    if caller.settings.get("protocol") != "file" or "circuit_breaker" in caller.settings:
        label = "Keep the breaker open" if reading.open_breakers else "Open the breaker"
        yield offer(label, "open-breaker", QUICK_EFFECTS["open_breaker"])


def _hits_own_limit(caller: Caller) -> bool:
    return caller.reading.cause == "rejected" and not caller.reading.open_breakers


def _offer_end(outage: Outage, caller: Caller) -> Iterator[Action]:
    release = caller.release
    if release is None or release.override_id is None:
        return
    effect = "The approved settings will apply again."
    if caller.is_forced_open:
        effect = "Calls will be sent to the provider again."
    # The start of the failures is only known to the minute, unless a breaker opened.
    began_before = release.released_at < outage.since + timedelta(minutes=1)
    if 0 < caller.opened_s < release.released_at.timestamp():
        began_before = False
    may_be_cause = caller.is_forced_open or began_before or _hits_own_limit(caller)
    url = reverse("override", args=[caller.integration.slug, release.override_id], fragment="end")
    yield Action("End override", url, effect, comes_first=may_be_cause)
