"""What the templates need to know about the demo."""

from typing import NamedTuple

from django import template
from django.conf import settings
from django.urls import reverse

from registry.demo import files

register = template.Library()


class WayIn(NamedTuple):
    title: str
    task: str
    person: files.DemoPerson
    url: str


@register.simple_tag
def runs_demo() -> bool:
    return bool(settings.IS_DEMO)


@register.inclusion_tag("console/demo/people.html", takes_context=True)
def demo_people(context: template.Context) -> dict[str, object]:
    """Offer the demo's people. Each button sends the ordinary sign-in form with the well-known password."""
    people = {person.username: person for person in files.load_people()}
    ways = [
        WayIn("Write", "Change a design", people.pop("ann"), reverse("design", args=["orders-to-payments"])),
        WayIn("Review", "Read a design and sign it", people.pop("cora"), reverse("home")),
        WayIn("On call", "Cause an outage and handle it", people.pop("ops"), reverse("demo")),
    ]
    return {
        "ways": ways,
        "people": people.values(),
        "password": files.load_password(),
        "next": context["next"],
        "csrf_token": context["csrf_token"],
    }
