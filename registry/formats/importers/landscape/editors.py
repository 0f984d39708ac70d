"""What a sheet's import needs from the editor, whose parsers belong to a higher layer."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from registry.design.fields.specs import Spec

PREFIX = "field:"


@dataclass(frozen=True, slots=True, eq=False)
class Field:
    address: str
    """In a record with one contract."""
    spec: Spec
    label: str
    group: str
    environment: str = ""
    """For a base URL."""

    @property
    def is_in_contract(self) -> bool:
        return self.address.startswith("contracts.")

    @property
    def is_live(self) -> bool:
        """Whether it is a URL or a setting that services follow."""
        return bool(self.environment) or ".policy." in self.address

    @property
    def is_time(self) -> bool:
        return self.spec.is_duration or self.spec.unit in ("ms", "s")

    @property
    def names_system(self) -> bool:
        return self.spec.suggestions == "systems"


@dataclass(slots=True, eq=False)
class AssignedColumn:
    field: Field
    heading: str
    unit: str = ""
    """That of the times without one."""
    flags: Mapping[str, bool] | None = None


@dataclass(slots=True)
class Writing:
    """A record after texts were typed into it. With refusals, only those count."""

    refusals: dict[Field, str] = field(default_factory=dict)
    sections: dict[str, Any] = field(default_factory=dict)
    contract: dict[str, Any] = field(default_factory=dict)
    words: dict[Field, str] = field(default_factory=dict)
    """Each value as it was read."""
    systems: set[Field] = field(default_factory=set)
    """The fields that now name a system."""


class Editor(Protocol):
    fields: Mapping[str, Field]
    """By the meaning of a column, which begins with PREFIX."""

    def write(
        self,
        sections: Mapping[str, Any],
        contract: Mapping[str, Any],
        texts: Mapping[Field, str],
        find_slug: Callable[[str], str],
    ) -> Writing:
        """Type texts into a record with this one contract, or with none. Raises InvalidRecord."""
