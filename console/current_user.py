"""The signed-in user."""

from console.requests import PageRequest
from registry.models import Person


def get_user(request: PageRequest) -> Person:
    """Return the user of a request that requires signing in."""
    assert isinstance(request.user, Person)
    return request.user
