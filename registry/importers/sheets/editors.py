"""What a sheet's import needs from the editor, whose parsers belong to a higher layer."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from registry.design.fields.specs import Spec
from registry.design.quantities import UnclearQuantity
from registry.design.quantities.fields import PERIODS
from registry.design.quantities.rates import parse_rate
from registry.design.quantities.times import get_unit_seconds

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
    def is_rate(self) -> bool:
        return self.spec.unit in PERIODS

    @property
    def names_system(self) -> bool:
        return self.spec.suggestions == "systems"

    def takes_unit(self, unit: str) -> bool:
        if not unit or self.spec.quantity is None:
            return False
        if self.is_time:
            return get_unit_seconds(unit) is not None
        if self.is_rate:
            return bool(parse_rate(f"1 {unit}"))
        try:
            return self.spec.quantity.read(f"1 {unit}") is not None
        except UnclearQuantity:
            return False


@dataclass(slots=True, eq=False)
class AssignedColumn:
    field: Field
    heading: str
    unit: str = ""
    """That of the numbers without one."""
    unit_problem: str = ""
    """Why numbers without a unit can't be read."""
    unit_question: str = ""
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
