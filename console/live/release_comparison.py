"""Compares releases: the settings of each as a record, and the differences between two of them."""

from dataclasses import dataclass

from console.comparison import Comparison, compared
from registry.live.document import extract_served_part
from registry.live.overrides import apply_patch
from registry.models import Release
from registry.record import DesignRecord


@dataclass(frozen=True, slots=True)
class Forced:
    """A circuit breaker that is forced open or closed in one or both of two releases."""

    contract: str
    before: str
    after: str


@dataclass(frozen=True, slots=True)
class Difference:
    """The differences between the settings of two releases. Their numbers, dates and authors are ignored."""

    comparison: Comparison
    forced: tuple[Forced, ...]

    @property
    def is_nothing(self) -> bool:
        return not self.comparison.contents and not self.forced


def difference(old: Release | None, new: Release, *, apart: bool = False) -> Difference:
    """Compare the settings of two releases."""
    before, forced_before = served(old) if old else (None, {})
    after, forced_after = served(new)
    names = sorted({*forced_before, *forced_after})
    forced = (Forced(name, forced_before.get(name, ""), forced_after.get(name, "")) for name in names)
    return Difference(compared(before, after, apart=apart), tuple(each for each in forced if each.before != each.after))


def served(release: Release) -> tuple[DesignRecord, dict[str, str]]:
    """Return the part of the record that a release serves, including its override, and the forced state of circuit
    breakers.
    """
    record, forced = release.revision.record, {}
    if release.override:
        laid = apply_patch(record, release.environment.slug, release.override.patch)
        record, forced = laid.record, laid.forced
    return extract_served_part(record, release.environment.slug), forced
