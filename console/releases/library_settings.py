"""The settings of a record in the dialects of libraries, for authors who choose a library and for reviewers."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from registry.design.record.findings import Severity
from registry.releases.dialects import Dialect, Loss, Rendering, neighbours


@dataclass(frozen=True, slots=True)
class Conversion:
    """Settings converted to one dialect, with the differences."""

    dialect: Dialect
    rendering: Rendering
    contracts: int
    """The number of contracts in the settings."""

    @property
    def refused(self) -> list[Loss]:
        """Settings that the library cannot use."""
        return self._filter_losses(Severity.ERROR)

    @property
    def otherwise(self) -> list[Loss]:
        """Settings that the library handles differently."""
        return self._filter_losses(Severity.WARNING)

    @property
    def approximate(self) -> list[Loss]:
        """Settings that the library handles almost as designed, or that need code."""
        return self._filter_losses(Severity.HINT)

    @property
    def serious(self) -> list[Loss]:
        """The unsupported settings and those handled differently."""
        return [*self.refused, *self.otherwise]

    @property
    def carries_any(self) -> bool:
        """Whether the library supports at least one of the contracts."""
        return len([loss for loss in self.rendering.losses if _is_full_contract(loss)]) < self.contracts

    def _filter_losses(self, severity: Severity) -> list[Loss]:
        return [loss for loss in self.rendering.losses if loss.severity == severity]


def convert(settings: dict[str, Any], dialects: Iterable[Dialect], *, has_unique_names: bool) -> list[Conversion]:
    """Convert the settings to each dialect."""
    conversions = []
    for dialect in dialects:
        rendering = neighbours.write_file(dialect, settings, has_unique_names=has_unique_names)
        conversions.append(Conversion(dialect, rendering, len(settings["contracts"])))
    return conversions


def _is_full_contract(loss: Loss) -> bool:
    """Whether the library does not support a whole contract."""
    return loss.path.startswith("contracts[") and loss.path.endswith("]")
