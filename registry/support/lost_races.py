"""Recognises the errors of a request whose subject was deleted while it ran."""

import logging

from django.core.exceptions import ObjectDoesNotExist, ObjectNotUpdated
from django.db import IntegrityError
from psycopg.errors import ForeignKeyViolation

from registry.support.errors import Conflict, locate_error

log = logging.getLogger(__name__)


def explain(error: Exception) -> Exception:
    """Return a conflict if a row has gone that the request had found, or else the error itself.

    Views answer 404 for a row that isn't there at their start, and services read it again under their lock.
    """
    # An empty relation raises an error that is also an AttributeError. No deletion causes that.
    is_missing = isinstance(error, ObjectDoesNotExist | ObjectNotUpdated) and not isinstance(error, AttributeError)
    is_orphan = isinstance(error, IntegrityError) and isinstance(error.__cause__, ForeignKeyViolation)
    if not is_missing and not is_orphan:
        return error
    log.warning("a request lost a race with a deletion: %s at %s", *locate_error(error))
    return Conflict("Something that this needs was deleted or changed in the meantime.", "Look at the current state.")
