"""What the templates need to know about the demo."""

from typing import NamedTuple

from django import template
from django.conf import settings
from django.urls import reverse

from console.review.review import RoleStatus
from registry.demo import files
from registry.models import Person, Review

TOUR_INTEGRATION = "orders-to-payments"
TOUR_VALUE = "contracts[payments-api].policy.retry.max_retries"
register = template.Library()


class WayIn(NamedTuple):
    """A way into the demo: a button that signs in as one of its people, and leads to a first task."""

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
    value_url = reverse("design", args=[TOUR_INTEGRATION], query={"edit": TOUR_VALUE})
    ways = [
        WayIn("Write", "Lower the retries of a design", people.pop("ann"), value_url),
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


@register.filter
def demo_password(person: Person) -> str:
    """Return the well-known password for one of the demo's own people, and otherwise ""."""
    if settings.IS_DEMO and any(member.username == person.username for member in files.load_people()):
        return files.load_password()
    return ""


@register.simple_tag
def list_demo_signers(seats: list[RoleStatus], user: Person) -> list[Person]:
    """Return another of the demo's people for each role that still waits."""
    signers: list[Person] = []
    for seat in seats:
        if not seat.missing or seat.offer.allowed:
            continue
        for person in seat.awaited_people:
            if person not in (user, *signers) and demo_password(person):
                signers.append(person)
                break
    return signers


@register.filter
def ends_tour(review: Review) -> bool:
    """Whether the services on the demo's panel get the version that this review approved."""
    integration = review.integration
    is_in_force = review.state == Review.State.APPROVED and integration.in_force_id == review.revision_id
    return bool(settings.IS_DEMO and is_in_force and integration.slug == TOUR_INTEGRATION)
