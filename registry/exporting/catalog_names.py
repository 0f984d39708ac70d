"""The names that people read in place of a record's slugs."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from registry.design.record import DesignRecord
from registry.design.record.references import list_references, rename


@dataclass(frozen=True, slots=True)
class CatalogNames:
    """Today's names by slug. What the catalog lacks is shown by its slug."""

    systems: Mapping[str, str] = field(default_factory=dict)
    teams: Mapping[str, str] = field(default_factory=dict)
    environments: Mapping[str, str] = field(default_factory=dict)

    def name_systems(self, record: DesignRecord) -> DesignRecord:
        """Return a copy for drawing, which has these names where the record has slugs."""
        return rename(record, list_references(record, "names_system"), self.systems)
