"""Personal preferences of users."""

from django.db import transaction

from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import Person
from registry.support.errors import Invalid


@transaction.atomic
def choose_mail(person: Person, *, wants_mail: bool, news_mail: str) -> None:
    """Choose whether the user also receives notices by e-mail, and when those that ask nothing of them."""
    if news_mail not in Person.NewsMail.values:
        raise Invalid([Problem("news_mail", "is not one of the choices", "Choose at once, daily or never.")])
    locked_person = Person.objects.select_for_update(no_key=True).get(pk=person.pk)
    if (locked_person.wants_mail, locked_person.news_mail) == (wants_mail, news_mail):
        return
    data = {"before": locked_person.wants_mail, "after": wants_mail, "news": news_mail}
    locked_person.wants_mail = wants_mail
    locked_person.news_mail = news_mail
    locked_person.save(update_fields=("wants_mail", "news_mail"))
    events.record("person.mail_chosen", by=person, subject=f"person/{person.username}", data=data)
