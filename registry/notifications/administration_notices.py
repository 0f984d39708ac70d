"""Notices about delegations, reorganisations, webhooks and tokens."""

from collections.abc import Iterable

from registry.models import (
    Delegation,
    Person,
    Reorganisation,
    Token,
    Webhook,
    filter_by_permission,
)
from registry.notifications import kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def notify_delegated(delegation: Delegation, *, has_started: bool) -> None:
    """Notify both users who signs for whom, and when."""
    holder, delegate = delegation.holder, delegation.delegate
    until = f"{delegation.last_moment:%d %B %Y}"
    period = f"from {delegation.starts_at:%d %B %Y} to {until}"
    if has_started:
        period = f"until {until}"
    page = build_path("account")
    text = f"{holder.name} lets you sign reviews on their behalf {period}: {delegation.reason}"
    notify([delegate], kinds.DELEGATION_GIVEN, f"You sign for {holder.name} {period}", text, page)
    text = f"{delegate.name} can sign reviews on your behalf {period}: {delegation.reason}"
    notify([holder], kinds.DELEGATION_GIVEN, f"{delegate.name} signs for you {period}", text, page)


def notify_delegation_lapsed(delegation: Delegation, obstacle: str) -> None:
    holder, delegate = delegation.holder, delegation.delegate
    title = f"{delegate.name} can no longer sign for {holder.name}"
    text = f"{obstacle} End the delegation under Account, so that someone else can be named."
    notify([holder, delegate], kinds.DELEGATION_LAPSED, title, text, f"{build_path('account')}#away")


def notify_reorganisation_requested(row: Reorganisation, people: Iterable[Person]) -> None:
    text = f"{row.requested_by.name} asks for this, and would gain the right to read messages."
    notify(
        people,
        kinds.REORGANISATION_REQUESTED,
        f"To approve: {row.title}",
        text,
        build_path("reorganisation", row.pk),
        about=[row],
    )


def notify_reorganisation_declined(row: Reorganisation, *, by: Person) -> None:
    text = f"{by.name} declined your request. Nothing has changed."
    page = build_path("reorganisation", row.pk)
    notify({row.requested_by} - {by}, kinds.REORGANISATION_DECLINED, f"Declined: {row.title}", text, page)


def notify_reorganised(row: Reorganisation, person: Person, lines: list[str], page: str) -> None:
    text = "\n\n".join([f"{row.requested_by.name} made this change. Approved versions stay valid.", *lines])
    notify([person], kinds.REORGANISATION_DONE, f"Done: {row.title}", text, page)


def notify_webhook_disabled(webhook: Webhook) -> None:
    """Notify the creator of a webhook that it was disabled, or all administrators if the creator is none any more."""
    administrators = set(Person.objects.filter(filter_by_permission("manage_catalog"), is_machine=False))
    notify(
        administrators & {webhook.created_by} or administrators,
        kinds.WEBHOOK_GONE,
        f"Switched off: webhook {webhook.name}",
        f"The receiver of {webhook.name} answered 410 Gone. No more events are sent to it.",
        build_path("webhook", webhook.pk),
    )


def notify_token_expires(token: Token, owners: Iterable[Person]) -> None:
    """Notify the owners of a token that is in use that it expires soon."""
    user = f"{token.system} in {token.environment}"
    rotated_by = "An administrator"
    if token.person:
        user = token.person.name
        if not token.person.is_machine:
            rotated_by = "You"
    notify(
        owners,
        kinds.TOKEN_EXPIRING,
        f"Expires on {token.expires_at:%d %B}: token {token.name} of {user}",
        f"The token {token} of {user} is in use, and stops working on {token.expires_at:%d %B %Y at %H:%M} UTC. "
        f"{rotated_by} can rotate it under Account.",
        f"{build_path('account')}#tokens",
    )
