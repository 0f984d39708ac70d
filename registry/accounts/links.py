"""The links in invitations and in e-mails that reset a password. Each works until the password changes."""

from dataclasses import dataclass
from datetime import timedelta

from django.conf import settings
from django.core import signing
from django.utils.crypto import constant_time_compare, salted_hmac

from registry.access import scoping
from registry.models import Event, Person, locks
from registry.support.errors import NotAllowed


@dataclass(frozen=True, slots=True)
class Link:
    """A kind of link."""

    path: str
    lifetime: timedelta
    fix: str
    ends_with_deactivation: bool = False
    """Whether deactivating the account voids the link for good. Otherwise it works again after reactivation."""

    def build_url(self, person: Person) -> str:
        # The hash makes the link stop working when the password or the address changes.
        token = signing.dumps([person.pk, self._hash_account_state(person)], salt=self.path)
        # In the query, because the request log contains paths.
        return f"{settings.PUBLIC_URL.rstrip('/')}{self.path}?token={token}"

    def find_owner(self, token: str, *, lock: bool = False) -> Person:
        """Return the user that the link was sent to. Raises NotAllowed if it doesn't work any more."""
        error = NotAllowed("This link has expired or was already used.", self.fix)
        try:
            key, state = signing.loads(token, salt=self.path, max_age=self.lifetime)
        except signing.BadSignature:
            raise error from None
        person = (locks.lock_people([key]) if lock else Person.objects.in_bulk([key])).get(key)
        if person is None or not person.is_active or not constant_time_compare(state, self._hash_account_state(person)):
            raise error
        return person

    def _hash_account_state(self, person: Person) -> str:
        state = f"{person.password} {person.email}"
        if self.ends_with_deactivation:
            with scoping.lift_limits():
                deactivations = Event.objects.filter(subject=f"person/{person}", kind="person.deactivated")
                state += f" {person} {deactivations.count()}"
        return salted_hmac("links", state, algorithm="sha256").hexdigest()[:32]


INVITATION = Link("/sign-in/invitation/", timedelta(days=7), "Ask an administrator for a new invitation.")
RESET = Link(
    "/sign-in/reset/", timedelta(hours=1), "Request a new link on the sign-in page.", ends_with_deactivation=True
)
