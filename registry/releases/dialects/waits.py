"""Approximates the waits between attempts by an exponential curve, for libraries that do not accept a list."""

from dataclasses import dataclass
from decimal import Decimal, InvalidOperation

from registry.design.record.durations import format_waits
from registry.design.record.findings import Severity

from .base import Contract


@dataclass(frozen=True, slots=True)
class Curve:
    """A first wait that is multiplied by a factor up to a maximum. All times are in milliseconds."""

    first: int
    factor: float
    cap: int

    def waits(self, count: int) -> list[int]:
        waits = []
        wait = float(self.first)
        for _ in range(count):
            waits.append(int(min(wait + 0.5, self.cap)))
            wait = min(wait * self.factor, self.cap)
        return waits

    def describe(self, count: int) -> str:
        return format_waits(self.waits(count))

    @property
    def grows(self) -> bool:
        return self.factor > 1 and self.cap > self.first


def fit_curve(contract: Contract, *, factor: float | None = None, integer_factor: bool = False) -> Curve | None:
    """Return the curve closest to the waits, or None if no waits are stated.

    `factor` is for libraries with a fixed factor. Differences are recorded as losses.
    """
    waits = contract.waits
    if not waits:
        return None
    first, cap = max(waits[0], 1), max(*waits, 1)
    growth = factor if factor is not None and max(waits) > waits[0] else _estimate_factor(contract, waits)
    curve = Curve(first, max(1.0, float(round(growth)) if integer_factor else growth), max(cap, first))
    contract.take("retry.delays_ms")
    actual_waits = curve.waits(len(waits))
    if any(abs(actual - designed) > 1 for actual, designed in zip(actual_waits, waits, strict=True)):
        contract.lose("retry.delays_ms", f"Waits {curve.describe(len(waits))}.")
    return curve


def take_jitter(contract: Contract, library: str, instead: str, *, exact: tuple[str, ...]) -> str:
    """Return the type of jitter. If it is not in `exact`, record what the library does instead."""
    kind = contract.take("retry.jitter")
    if (kind or "none") not in exact and contract.waits:
        contract.note_difference("retry.jitter", f"{library} {instead}.", Severity.HINT)
    return kind or "none"


def _estimate_factor(contract: Contract, waits: list[int]) -> float:
    if contract.peek("retry.strategy") in (None, "exponential"):
        try:
            multiplier = Decimal(contract.peek("retry.multiplier") or "2")
        except InvalidOperation:
            multiplier = Decimal(2)
        return min(float(multiplier), 1_000.0)
    if len(waits) < 2 or waits[0] < 1:
        return 1.0
    growth: float = (max(waits[-1], 1) / waits[0]) ** (1 / (len(waits) - 1))
    return round(growth, 3)
