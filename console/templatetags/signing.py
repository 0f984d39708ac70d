"""What the forms for signing need to know about the signer.

A signer's own points are the open threads that they began.
"""

from collections.abc import Iterable

from django import template
from django.template.loader import render_to_string

from registry.access import permissions
from registry.design.diff import Consequence
from registry.design.rules.across.impact import Impact
from registry.document.comparing import change_list
from registry.models import Person, Review
from registry.review import threads

register = template.Library()
register.filter("works_alone", permissions.works_alone)
register.filter("may_manage_catalog", permissions.may_manage_catalog)
register.simple_tag(change_list.list_effects, name="list_effects_as_changes")


@register.simple_tag
def count_own_points(revision_id: int, person: Person) -> int:
    return threads.select_own_open(revision_id, person).count()


@register.filter
def is_signed_by(review: Review, person: Person) -> bool:
    return any(sign_off.person_id == person.pk and sign_off.voided_at is None for sign_off in review.sign_offs.all())


def render_own_points(revision_id: int, person: Person) -> str:
    """Render the checkbox that resolves the signer's open points, to update it after a comment without a reload."""
    return render_to_string("console/review/own_points.html", {"own_points": count_own_points(revision_id, person)})


@register.simple_tag
def select_rated(effects: Iterable[Consequence | Impact] | None, *ratings: str) -> list[Consequence | Impact]:
    """Return the effects that have one of these ratings, in the order of `ratings`."""
    selected = [effect for effect in effects or () if effect.verdict in ratings]
    return sorted(selected, key=lambda effect: ratings.index(effect.verdict))
