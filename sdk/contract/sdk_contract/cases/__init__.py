"""The required behaviour of every SDK. A case is a function that controls a Bench, and fails with an AssertionError."""

from ..bench import CASES, Bench, Case
from . import (
    breakers,
    calls,
    connections,
    events,
    lost_contracts,
    modes,
    operations,
    overload,
    overrides,
    own_faults,
    redirects,
    repeats,
    reports,
    rollouts,
    settings,
    shares,
)

__all__ = [
    "CASES",
    "Bench",
    "Case",
    "breakers",
    "calls",
    "connections",
    "events",
    "lost_contracts",
    "modes",
    "operations",
    "overload",
    "overrides",
    "own_faults",
    "redirects",
    "repeats",
    "reports",
    "rollouts",
    "settings",
    "shares",
]
