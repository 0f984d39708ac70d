"""Personal preferences of users."""

from django.db import transaction

from registry.models import Person
from registry.services.audit import events


@transaction.atomic
def choose_mail(person: Person, *, wants_mail: bool) -> None:
    """Choose whether the user also receives notices by e-mail."""
    locked_person = Person.objects.select_for_update(no_key=True).get(pk=person.pk)
    if locked_person.wants_mail == wants_mail:
        return
    locked_person.wants_mail = wants_mail
    locked_person.save(update_fields=("wants_mail",))
    data = {"before": not wants_mail, "after": wants_mail}
    events.record("person.mail_chosen", by=person, subject=f"person/{person.username}", data=data)
