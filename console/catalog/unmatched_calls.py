"""The calls of a system whose names match no record or contract."""

import re
from collections import Counter
from difflib import get_close_matches
from typing import Any

from django.db.models import F, Q

from registry.delivery.unserved_store import MAX_NAMES
from registry.models import IndexedContract, IndexedParty, Integration, System
from registry.models.checks import SLUG
from registry.models.monitoring import days

MAX_COMPARED = 200
"""A mistyped name is compared with this many of the system's newest records."""


def build_context(system: System) -> dict[str, Any]:
    names = days.list_unserved_names(system)
    if not names:
        return {}
    integrations = Integration.objects.filter(slug__in={row["integration_name"] for row in names})
    is_newest = Q(revision=F("revision__integration__current")) | Q(revision=F("revision__integration__in_force"))
    parties = IndexedParty.objects.filter(is_newest, revision__integration__in=integrations, system_slug=system.slug)
    contracts = IndexedContract.objects.filter(revision__in=parties.values("revision"))
    designed = set(contracts.values_list("revision__integration__slug", "name"))
    contract_counts = Counter(slug for slug, _ in designed)
    # A call needn't name the contract if its integration has only one.
    designed |= {(slug, "") for slug, count in contract_counts.items() if count == 1}
    slugs = set(integrations.values_list("slug", flat=True))
    unmatched = [row for row in names if (row["integration_name"], row["contract"]) not in designed]
    own_parties = IndexedParty.objects.filter(is_newest, system_slug=system.slug).order_by("-pk")
    own_slugs = own_parties.values_list("revision__integration__slug", flat=True)[:MAX_COMPARED]
    for row in unmatched:
        slug = row["integration_name"]
        row["has_record"], row["names_system"] = slug in slugs, slug in contract_counts
        if not row["has_record"]:
            row["similar"] = next(iter(get_close_matches(slug, own_slugs, n=1, cutoff=0.85)), "")
        row["is_valid"] = all(re.match(SLUG, name) for name in (slug, row["contract"]) if name)
    most_names = max(Counter(row["environment_name"] for row in names).values())
    return {"unmatched_calls": unmatched, "reached_name_limit": MAX_NAMES if most_names >= MAX_NAMES else 0}
