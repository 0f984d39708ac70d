"""Findings that compare integrations count for everyone, but external users don't learn about the foreign ones."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from registry.models import Integration
from registry.record.findings import Finding
from registry.rules.across import MAX_OTHERS

from .statements import restricted_user
from .tables import own_integrations

MESSAGE = "This conflicts with an integration that you don't have access to."
FIX = "Ask an architect for the details."


def redacted(found: list[Finding]) -> list[Finding]:
    """Return the findings as the user of this request may read them."""
    hidden = _hidden(other.integration for each in found for other in each.others)
    return [
        replace(each, message=MESSAGE, fix=FIX, others=())
        if _is_hidden([other.integration for other in each.others], hidden)
        else each
        for each in found
    ]


def redacted_stored(found: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the same for the findings that are stored with a review."""
    hidden = _hidden(other["integration"] for each in found for other in each.get("others", ()))
    return [
        each | {"message": MESSAGE, "mend": FIX, "others": []}
        if _is_hidden([other["integration"] for other in each.get("others", ())], hidden)
        else each
        for each in found
    ]


def _is_hidden(others: list[str], hidden: set[str]) -> bool:
    """A list of the maximum length may have been cut, while the message also describes the rest."""
    return not hidden.isdisjoint(others) or (len(others) >= MAX_OTHERS and restricted_user() is not None)


def _hidden(slugs: Iterable[str]) -> set[str]:
    person = restricted_user()
    if person is None:
        return set()
    named = set(slugs)
    visible = Integration.objects.filter(slug__in=named, pk__in=own_integrations(person))
    return named - set(visible.values_list("slug", flat=True))
