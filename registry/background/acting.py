"""Lets the worker go on with what a person has asked for in a request."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from registry.access import scoping
from registry.models import Person
from registry.support import origin

MAX_IN_REQUEST = 25
"""Work on more records is left to the worker."""
TURN_S = 5
"""After this time the worker lets its other tasks go first."""
UNEXPECTED_ERROR = "An unexpected error occurred. An administrator can find it in the log."


@contextmanager
def act_for(person: Person, request: origin.Origin) -> Iterator[None]:
    """Run the block as if in that request: with its origin for the audit log, and with an external user's limits."""
    with ExitStack() as stack:
        stack.callback(origin.current.reset, origin.current.set(request))
        if person.is_restricted and scoping.get_restricted_user() is None:
            stack.enter_context(scoping.Scope().activate())
            scoping.admit(person)
        yield
