"""Limits everything that a request reads to what its user may see (ADR 22).

`tables` says which rows an external user sees, and `statements` applies that to every SQL statement of the request.
"""

from .findings import redacted, redacted_stored
from .people import people
from .statements import Scope, admit, cache_key, lifted
from .tables import own_integrations

__all__ = ["Scope", "admit", "cache_key", "lifted", "own_integrations", "people", "redacted", "redacted_stored"]
