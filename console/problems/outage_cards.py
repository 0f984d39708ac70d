"""An outage as the banner and *Problems* show it, with the one action that can help."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from django.urls import reverse

from console.forms.form_pages import Link
from registry.access import permissions
from registry.models import Integration, Person
from registry.services.monitoring.outages import Caller, Outage

_EMAIL_ADDRESS = re.compile(r"[\w.+-]+@[\w.-]*\w")


@dataclass(frozen=True, slots=True)
class Card:
    outage: Outage
    action: Link | None

    @property
    def title(self) -> str:
        return build_title(self.outage)

    @property
    def url(self) -> str:
        return build_url("integration", self.outage.callers[0])


def build_title(outage: Outage) -> str:
    if outage.is_broken:
        return f"Calls to {outage.provider.name} fail"
    if outage.is_over:
        return f"Calls to {outage.provider.name} work again"
    return f"Some calls to {outage.provider.name} fail"


def build_url(page: str, caller: Caller, **query: str) -> str:
    return reverse(page, args=[caller.integration.slug], query={"environment": caller.environment.slug, **query})


def build_cards(outages: Iterable[Outage], *, by: Person) -> list[Card]:
    broken = [outage for outage in outages if outage.is_broken]
    may_release = any(outage.earlier_release for outage in broken) and permissions.may_release(by)
    may_override = bool(broken) and permissions.may_override(by)
    cards = []
    for outage in broken:
        action = _offer_roll_back(outage) if may_release else None
        if action is None and may_override:
            action = next(filter(None, map(_offer_override, outage.callers)), None)
        cards.append(Card(outage, action or _offer_contact(outage)))
    return cards


def _offer_roll_back(outage: Outage) -> Link | None:
    earlier = outage.earlier_release
    for caller in outage.callers:
        if earlier and caller.has_sdk and caller.integration.pk == earlier.integration_id:
            return Link(
                f"Roll back to {earlier.revision.version}", build_url("roll-back", caller, to=str(earlier.number))
            )
    return None


def _offer_override(caller: Caller) -> Link | None:
    """Settings only help a caller that is known to follow them."""
    is_retired = caller.integration.state == Integration.State.RETIRED
    if not caller.has_sdk or not caller.settings or caller.is_forced_open or is_retired:
        return None
    reading = caller.reading
    policies = (caller.settings, *caller.settings.get("operations", ()))
    if reading.cause == "cut_off":
        label, page = "Change the timeout", "override-new"
    elif reading.cause == "rejected" and not reading.open_breakers:
        label, page = "Change the limit", "override-new"
    elif any(policy.get("retry", {}).get("max_retries") for policy in policies):
        label, page = "Stop retries", "stop-retries"
    else:
        label, page = "Open the breaker", "open-breaker"
    return Link(label, build_url(page, caller, contract=reading.contract))


def _offer_contact(outage: Outage) -> Link | None:
    provider = outage.provider
    if provider.status_page_url:
        return Link("Status page", provider.status_page_url)
    if address := _EMAIL_ADDRESS.search(outage.contact):
        return Link("Write to them", f"mailto:{address[0]}")
    if provider.team:
        return Link("Show the team", reverse("team", args=[provider.team.slug]))
    return None
