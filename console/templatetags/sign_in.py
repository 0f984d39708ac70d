"""What the templates need to know about single sign-on."""

from django import template
from django.conf import settings

from registry.accounts import second_factors, single_sign_on
from registry.models import Person

register = template.Library()


@register.simple_tag
def describe_sso_proof(person: Person) -> str:
    """Return how a user of single sign-on confirms a signature: "provider", "second_factor", or "missing"."""
    if not single_sign_on.signs_with_second_factor():
        return "provider"
    return "second_factor" if second_factors.has_any(person) else "missing"


@register.simple_tag
def allows_passwords() -> bool:
    return not settings.OIDC_ONLY
