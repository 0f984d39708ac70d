"""Findings that compare integrations count for everyone, but external users don't learn about the foreign ones."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from registry.design.record.findings import MAX_OTHERS, Finding
from registry.models import Integration

from .statements import get_restricted_user
from .tables import select_own_integrations

MESSAGE = "This conflicts with an integration that you don't have access to."
FIX = "Ask an architect for the details."


def redact(findings: list[Finding]) -> list[Finding]:
    """Return the findings as the user of this request may read them."""
    hidden = _find_hidden_slugs(other.integration for finding in findings for other in finding.others)
    return [
        replace(finding, message=MESSAGE, fix=FIX, others=())
        if _is_hidden([other.integration for other in finding.others], hidden)
        else finding
        for finding in findings
    ]


def redact_stored(findings: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Like `redact`, for the findings that are stored with a review."""
    hidden = _find_hidden_slugs(other["integration"] for finding in findings for other in finding.get("others", ()))
    return [
        # `mend` is the stored name of a finding's fix.
        finding | {"message": MESSAGE, "mend": FIX, "others": []}
        if _is_hidden([other["integration"] for other in finding.get("others", ())], hidden)
        else finding
        for finding in findings
    ]


def _is_hidden(others: list[str], hidden: set[str]) -> bool:
    """Whether a finding may mention an integration that the user can't see.

    `others` is truncated at MAX_OTHERS, but the finding's message also describes the omitted integrations.
    """
    return not hidden.isdisjoint(others) or (len(others) >= MAX_OTHERS and get_restricted_user() is not None)


def _find_hidden_slugs(slugs: Iterable[str]) -> set[str]:
    person = get_restricted_user()
    if person is None:
        return set()
    all_slugs = set(slugs)
    visible = Integration.objects.filter(slug__in=all_slugs, pk__in=select_own_integrations(person))
    return all_slugs - set(visible.values_list("slug", flat=True))
