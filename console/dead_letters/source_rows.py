"""The rows of the lists of queues."""

from collections.abc import Sequence
from dataclasses import dataclass

from registry.models import DeadLetterSource
from registry.monitoring import queue_states
from registry.monitoring.queue_states import QueueState


@dataclass(frozen=True, slots=True)
class SourceRow:
    source: DeadLetterSource
    state: QueueState

    @property
    def is_urgent(self) -> bool:
        return self.state.needs_attention or self.state.is_overdue


def build_source_rows(sources: Sequence[DeadLetterSource]) -> list[SourceRow]:
    """Return the queues that need a person first, and otherwise keep the order."""
    states = queue_states.load_all(source.pk for source in sources)
    rows = [SourceRow(source, states[source.pk]) for source in sources]
    return sorted(rows, key=lambda row: (not row.state.needs_attention, not row.is_urgent))
