"""Whether someone may still be mailed a notice. Their rights can change while the e-mail waits."""

from collections.abc import Collection

from allauth.socialaccount.models import SocialAccount

from registry.access import permissions, scoping
from registry.models import Notice, Person, filter_by_permission
from registry.notifications import kinds

HOW_TO_JOIN = (
    "You have to set up your account before you can open the link below. To do that, follow the link in the e-mail "
    "“Integration registry: Set up your account”. If you can't find that e-mail, or its link has expired, ask "
    "{administrators} to invite you again. “Forgot your password?” doesn't work until your account is set up."
)


def may_be_mailed(notice: Notice, address: str) -> bool:
    person = notice.person
    if not person.is_active or person.email != address or not scoping.is_visible(notice, person):
        return False
    kind = kinds.get_stored(notice.kind)
    if kind.is_task and not permissions.may_change(person):
        return False
    return kind.may_be_mailed(person)


def explain_invitation(notice_ids: Collection[int]) -> str:
    """Tell a reader who can't sign in yet how to join. Only the invitation itself has its link."""
    readers = Person.objects.filter(notices__in=notice_ids).distinct()
    if not readers or not all(map(_is_only_invited, readers)):
        return ""
    administrators = Person.objects.filter(filter_by_permission("manage_catalog"), is_machine=False)
    contact = administrators.exclude(pk__in=readers).order_by("pk").first()
    if contact is None or any(reader.is_restricted for reader in readers):
        return HOW_TO_JOIN.format(administrators="an administrator")
    return HOW_TO_JOIN.format(administrators=f"an administrator, such as {contact.name},")


def _is_only_invited(person: Person) -> bool:
    return not person.has_usable_password() and not SocialAccount.objects.filter(user=person).exists()
