"""Creates delegations."""

from datetime import timedelta
from typing import Any

from django.utils import timezone

from registry.accounts import delegations
from registry.models import (
    Delegation,
    Person,
)


def delegate(holder: Person, to: Person, **fields: Any) -> Delegation:
    now = timezone.now()
    defaults: dict[str, Any] = {"to": to, "starts_at": now, "ends_at": now + timedelta(days=7), "reason": "On leave"}
    return delegations.delegate(by=holder, **(defaults | fields))
