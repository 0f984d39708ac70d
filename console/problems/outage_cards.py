"""An outage as the banner and *Problems* show it, with the possible actions and their effects (ADR 53)."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import timedelta

from django.urls import reverse

from console.forms.form_pages import Link
from registry.access import permissions
from registry.delivery.served_operations import list_served_operations
from registry.inbox.problem_rows import name_outage
from registry.models import Integration, Person
from registry.services.monitoring.outages import Caller, Outage

MAX_CALLERS = 3
"""The actions of further callers are on their *Live settings*."""
_EMAIL_ADDRESS = re.compile(r"[\w.+-]+@[\w.-]*\w")


@dataclass(frozen=True, slots=True)
class Action:
    label: str
    url: str
    effect: str
    caller: Caller
    comes_first: bool = False


@dataclass(frozen=True, slots=True)
class Card:
    outage: Outage
    actions: list[Action]
    contact: Link | None
    paging_doubt: str = ""
    further: list[Link] = field(default_factory=list)
    """The other problems of its callers."""

    @property
    def title(self) -> str:
        return name_outage(self.outage)

    @property
    def url(self) -> str:
        return build_url("integration", self.outage.callers[0])


def build_url(page: str, caller: Caller, **query: str) -> str:
    return reverse(page, args=[caller.integration.slug], query={"environment": caller.environment.slug, **query})


def build_cards(outages: Iterable[Outage], *, by: Person) -> list[Card]:
    broken = [outage for outage in outages if outage.is_broken]
    may_release = any(outage.earlier_release for outage in broken) and permissions.may_release(by)
    may_override = bool(broken) and permissions.may_override(by)
    cards = []
    for outage in broken:
        actions: list[Action] = []
        callers = [caller for caller in outage.callers if _follows_settings(caller)]
        if may_release:
            actions += _offer_roll_back(outage)
        for caller in callers[:MAX_CALLERS]:
            if may_override:
                actions += _offer_overrides(caller)
                actions += _offer_end(outage, caller)
        actions.sort(key=lambda action: not action.comes_first)
        cards.append(Card(outage, actions, _offer_contact(outage)))
    return cards


def _follows_settings(caller: Caller) -> bool:
    if not caller.settings or caller.integration.state == Integration.State.RETIRED:
        return False
    return caller.has_sdk or caller.is_forced_open


def _offer_roll_back(outage: Outage) -> Iterator[Action]:
    earlier = outage.earlier_release
    for caller in outage.callers:
        if earlier and caller.has_sdk and caller.integration.pk == earlier.integration_id:
            url = build_url("roll-back", caller, to=str(earlier.number))
            effect = "The earlier settings apply again."
            yield Action(f"Roll back to {earlier.revision.version}", url, effect, caller)
            return


def _offer_overrides(caller: Caller) -> Iterator[Action]:
    # No override reaches a call that ends before its first attempt.
    if caller.is_forced_open or caller.reading.lacks_credentials:
        return
    reading = caller.reading

    def offer(label: str, page: str, effect: str) -> Action:
        return Action(label, build_url(page, caller, contract=reading.contract), effect, caller)

    if caller.ending_own_timeout_ms:
        yield offer("Wait longer", "wait-longer", "Can't help, because the timeout is in the service's code.")
    elif reading.cause == "cut_off":
        yield offer("Wait longer", "wait-longer", "Helps if the provider is only slow.")
    policies = (caller.settings, *list_served_operations(caller.settings))
    if any(policy.get("retry", {}).get("max_retries") for policy in policies):
        yield offer("Stop retries", "stop-retries", "Failed calls will not be retried, except with new credentials.")
    if _hits_own_limit(caller):
        yield offer("Change the limit", "override-new", "A higher limit lets more calls through.")
    if reading.open_breakers and 2 * reading.rejected > reading.failed:
        blocked = f"{reading.rejected:,} of the {reading.failed:,} failures were calls that a breaker or limit blocked."
        effect = f"Lets calls through again. {blocked}"
        yield offer("Close the breaker", "close-breaker", effect)
    if caller.settings.get("protocol") != "file" or "circuit_breaker" in caller.settings:
        label = "Keep the breaker open" if reading.open_breakers else "Open the breaker"
        yield offer(label, "open-breaker", "Every call will fail at once, without being sent.")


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
    yield Action("End override", url, effect, caller, comes_first=may_be_cause)


def _offer_contact(outage: Outage) -> Link | None:
    system = outage.system
    if system.status_page_url and not outage.lacks_credentials:
        return Link("Status page", system.status_page_url)
    if address := _EMAIL_ADDRESS.search(outage.contact):
        return Link("Send an e-mail", f"mailto:{address[0]}")
    if system.team:
        return Link("Show the team", reverse("team", args=[system.team.slug]))
    return None
