"""What blocks a deletion and what goes with it. The page shows the same plan that the service checks."""

import hashlib
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from django.db.models import Model, QuerySet

from registry.catalog.dependents import DEPENDENTS
from registry.design.phrases import join_first
from registry.support.errors import Conflict

MAX_NAMES = 20


class Blocker(NamedTuple):
    message: str
    fix: str


@dataclass(slots=True)
class DeletionPlan:
    name: str
    saved_state: object
    """Differs after someone has saved what is to be deleted."""
    blockers: list[Blocker] = field(default_factory=list)
    losses: dict[str, list[str]] = field(default_factory=dict)
    """The names of what is deleted too, by its kind."""
    doubts: list[str] = field(default_factory=list)
    """Why it may be in use, although nothing blocks its deletion."""

    @property
    def etag(self) -> str:
        return hashlib.sha256(repr((self.saved_state, self.losses)).encode()).hexdigest()

    def describe_losses(self) -> list[str]:
        return [f"{noun}: {join_first(names, MAX_NAMES)}" for noun, names in self.losses.items()]

    def add_loss(self, noun: str, names: Iterable[str]) -> None:
        if sorted_names := sorted(names):
            self.losses[noun] = sorted_names

    def block_if_used(self, noun: str, names: Iterable[str], fix: str) -> None:
        if sorted_names := sorted(names):
            users = join_first(sorted_names, MAX_NAMES)
            self.blockers.append(Blocker(f"{self.name} is in use by {noun}: {users}.", fix))

    def add_dependents(self, row: Model) -> None:
        """Add the rows that refer to this one, as blockers or as losses."""
        for dependent in DEPENDENTS[type(row)]:
            names = list_names(dependent.model._base_manager.filter(**{dependent.lookup: row}), dependent.label)
            if dependent.fix:
                self.block_if_used(dependent.noun, names, dependent.fix)
            else:
                self.add_loss(dependent.noun, names)

    def require_possible(self, seen_plan: str) -> None:
        """Raise Conflict with every blocker, or if `seen_plan` is the ETag of another plan."""
        if self.blockers:
            first, *others = self.blockers
            further_steps = [f"{blocker.message} {blocker.fix}" for blocker in others]
            raise Conflict(first.message, " ".join([first.fix, *further_steps]))
        if seen_plan and seen_plan != self.etag:
            raise Conflict(
                f"{self.name} was changed after you opened this page, so nothing was deleted.",
                "Look at the change before you delete it.",
            )


def list_names(rows: QuerySet[Any], label: str) -> list[str]:
    return [str(name) for name in rows.order_by().values_list(label, flat=True).distinct()]
