"""Rules across integrations also see older versions that are still live, but never two versions of one at a time."""

from collections.abc import Iterable
from dataclasses import replace

from registry.design.record.findings import Finding
from registry.design.rules import Owner
from registry.models import Revision

VersionKey = tuple[str, str]
LEAD_IN = "With an older version that is still live:"


def get_key(owner: Owner) -> VersionKey:
    return owner.slug, owner.version


def list_combinations(owners: Iterable[Owner]) -> list[set[VersionKey]]:
    """Return the versions to compare together: first those in force, and then with older ones in their place."""
    in_force: dict[str, str] = {}
    older: dict[str, set[str]] = {}
    for owner in owners:
        if owner.state == Revision.State.SUPERSEDED:
            older.setdefault(owner.slug, set()).add(owner.version)
        else:
            in_force[owner.slug] = owner.version
    combinations = [set(in_force.items())]
    while any(older.values()):
        replacements = {slug: min(versions) for slug, versions in older.items() if versions}
        for slug, version in replacements.items():
            older[slug].remove(version)
        combinations.append(set((in_force | replacements).items()))
    return combinations


def explain(finding: Finding) -> Finding:
    """Return a finding that only an older version causes, as it is reported."""
    return replace(finding, message=f"{LEAD_IN} {finding.message}")


def join(finding: Finding, older: Finding) -> Finding:
    """Append the message of the same finding for an older version, whose figures can be worse."""
    if older.message in finding.message:
        return finding
    return replace(finding, message=f"{finding.message} {LEAD_IN} {older.message}")
