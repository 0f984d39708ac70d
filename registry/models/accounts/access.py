"""The access mode of the installation.

In strict mode, architects edit only their own integrations, and fewer people read dead letters.
"""

from django.db import models
from django.db.models import Q

DEFAULT_TOKEN_DAYS = 30


class AccessPolicy(models.Model):
    """The only row says whether access is strict. Without a row, as in a new installation, it is."""

    is_strict = models.BooleanField()
    token_days = models.PositiveSmallIntegerField(default=DEFAULT_TOKEN_DAYS, db_default=DEFAULT_TOKEN_DAYS)
    """How long personal tokens work after their user's last single sign-on. 0 means no limit."""

    class Meta:
        constraints = (models.CheckConstraint(condition=Q(id=1), name="access_policy_once"),)
        permissions = (
            ("write_any_record", "Can write the design records of all teams"),
            ("audit", "Can read everything and change nothing"),
        )
