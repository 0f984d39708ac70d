"""Limits everything that a request reads to what its user may see (ADR 22).

`tables` says which rows an external user sees, and `statements` applies that to every SQL statement of the request.
"""

from .findings import redact, redact_stored
from .people import select_people, select_people_seen_by
from .statements import Scope, admit, build_cache_key, get_restricted_user, is_visible, lift_limits
from .tables import select_own_integrations, select_visible_ids
