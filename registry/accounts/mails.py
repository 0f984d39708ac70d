"""E-mails about a user's account. They are sent even if the user has turned notifications off."""

from registry.accounts import links
from registry.models import Person
from registry.notifications import outbox

UNEXPECTED = "If you didn't expect this, tell an administrator now."


def send_invitation(person: Person, *, by: Person, action: str = "invites you to the integration registry") -> None:
    _send(
        person,
        "Set up your account",
        f"{by.name} {action}. Your username is {person.username}.",
        f"Set up your account within {links.INVITATION.lifetime.days} days:",
        links.INVITATION.build_url(person),
    )


def send_reset_link(person: Person) -> None:
    _send(
        person,
        "Reset your password",
        f"Choose a new password for {person.username} within one hour:",
        links.RESET.build_url(person),
        "If you didn't request this, ignore this e-mail.",
    )


def send_change_notice(person: Person, change: str) -> None:
    """Tell the user about a change in how they sign in, so that they notice if someone else made it."""
    _send(person, change, f"{change} for your account {person}.", UNEXPECTED)


def send_profile_notice(person: Person, old_name: str, old_email: str, *, by: Person) -> None:
    """Tell the old address too, because the new one can reset the password."""
    change = f"from {old_name} <{old_email}> to {person.get_full_name()} <{person.email}>"
    text = f"{by.name} changed your account {person} {change}."
    for address in sorted({old_email, person.email} - {""}):
        _send(person, "Your name or e-mail address was changed", text, UNEXPECTED, to=address)


def _send(person: Person, subject: str, *paragraphs: str, to: str = "") -> None:
    if address := to or person.email:
        text = "\n\n".join((f"Hello {person.name},", *paragraphs))
        outbox.put_secret_mail(to=address, subject=f"Integration registry: {subject}", text=f"{text}\n")
