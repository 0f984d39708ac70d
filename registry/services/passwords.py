"""The authentication backend, whose path sessions store. Attempts are counted in `accounts.attempts`."""

from django.contrib.auth.backends import ModelBackend

from registry.models import Person
from registry.models.withholding import select_withholding_state


class CountedSignIn(ModelBackend):
    def get_user(self, user_id: int) -> Person | None:
        """Also learn whether any text is withheld, which saves each page a query."""
        people = Person.objects.annotate(withholding_state=select_withholding_state()).filter(pk=user_id)
        return next((person for person in people if person.is_active), None)
