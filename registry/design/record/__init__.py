"""The design record: the typed content of one version. The sections are in the order of the document."""

from typing import ClassVar

from .answers import Answer
from .base import Part, list_field
from .consistency import Consistency
from .contracts import Contract
from .deduplication import Deduplication
from .events import Event
from .meanings import BREAKS_USERS, HARMLESS, Compared, OnChange, once_stated
from .monitoring import Monitoring
from .notes import REMOVAL_FROM_TEXT, Attachment, Note
from .ordering import Ordering
from .overview import Overview
from .parties import Party
from .saga import Saga
from .sla import ServiceLevels
from .testing import Testing
from .topics import Topic
from .topology import Topology


class DesignRecord(Part):
    """The design of an integration."""

    TITLE: ClassVar[str] = "Design record"

    overview: Overview = Overview()
    """Why the integration exists and how much depends on it."""
    sla: ServiceLevels = ServiceLevels()
    """The service levels that both sides agree on."""
    parties: tuple[Party, ...] = list_field(on_change=HARMLESS)
    """The systems and teams involved."""
    topology: Topology = Topology()
    """The components between the two sides."""
    contracts: tuple[Contract, ...] = list_field(on_change=once_stated(BREAKS_USERS))
    """The APIs and queues that are used, with their resilience settings."""
    events: tuple[Event, ...] = list_field(
        on_change=OnChange(added=Compared("new_event"), changed=BREAKS_USERS, removed=BREAKS_USERS)
    )
    """The events that are published."""
    topics: tuple[Topic, ...] = list_field(on_change=once_stated(BREAKS_USERS))
    """The topics and queues that carry events."""
    ordering: tuple[Ordering, ...] = list_field(on_change=HARMLESS)
    """Which messages are processed in order."""
    deduplication: Deduplication = Deduplication()
    """How duplicate messages are detected."""
    consistency: Consistency = Consistency()
    """How much the data of the two sides may differ."""
    saga: Saga = Saga()
    """How a transaction across several services is undone."""
    testing: Testing = Testing()
    """How both sides test the integration."""
    monitoring: Monitoring = Monitoring()
    """Metrics, tracing and alerts."""
    notes: tuple[Note, ...] = list_field(on_change=REMOVAL_FROM_TEXT)
    """Everything that has no field: scope, mappings, network rules, diagrams, open questions."""
    attachments: tuple[Attachment, ...] = list_field(on_change=REMOVAL_FROM_TEXT)
    """Pictures and other files."""
    answers: tuple[Answer, ...] = list_field(on_change=HARMLESS)
    """Where there is no value: none, not known, or the other party decides."""

    @property
    def has_only_files(self) -> bool:
        protocols = {contract.protocol for contract in self.contracts}
        return protocols == {"file"} and not self.topics and not self.events

    @property
    def unstated_types(self) -> list[str]:
        """The types that its calls and messages have, and that the field Type leaves out."""
        if self.overview.type in (None, "bidirectional"):
            return []
        has_content = {
            "synchronous": any(contract.traits.usual_type == "synchronous" for contract in self.contracts),
            "asynchronous": bool(self.events or self.topics),
        }
        return [kind for kind, is_present in has_content.items() if is_present and kind != self.overview.type]


SECTIONS: tuple[str, ...] = tuple(DesignRecord.model_fields)
FREE_SECTIONS = ("notes", "attachments", "answers")
"""Sections that every role signs. They have no hash while they are empty, as in records that were signed before they
existed.
"""
