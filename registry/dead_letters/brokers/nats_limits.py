"""Tells from the settings and the state of a NATS stream which messages a new one would push out."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .hazards import NO_HAZARD, Answer, Hazard
from .nats_subjects import reads

MAX_OVERHEAD = 64
"""A stream counts at most so many bytes for a message, beside its subject, headers and body."""


@dataclass(frozen=True, slots=True)
class Limits:
    """The limits at which a stream deletes its oldest messages. 0 is no limit."""

    name: str
    messages: int
    size: int
    per_subject: int
    is_work_queue: bool

    @classmethod
    def parse(cls, config: Mapping[str, Any]) -> Limits:
        deletes_oldest = config["discard"] != "new"
        return cls(
            name=config["name"],
            messages=max(0, config["max_msgs"]) if deletes_oldest else 0,
            size=max(0, config["max_bytes"]) if deletes_oldest else 0,
            per_subject=0 if config.get("discard_new_per_subject") else max(0, config["max_msgs_per_subject"]),
            is_work_queue=config["retention"] == "workqueue",
        )

    def assess_removal(self) -> Hazard:
        if self.messages or self.size or self.per_subject:
            return Hazard(Answer.YES, f"At its limit, {self.name} deletes its oldest messages.")
        return NO_HAZARD

    def assess_replacement(self) -> Hazard:
        if not self.per_subject:
            return NO_HAZARD
        if self.per_subject == 1 or self.name.startswith("KV_"):
            return Hazard(Answer.YES, f"{self.name} keeps the latest value of each subject.")
        reason = f"{self.name} keeps the last {self.per_subject:,} messages of each subject, which may be its values."
        return Hazard(Answer.UNKNOWN, reason)

    def name_waiting_consumer(self, consumers: Sequence[Mapping[str, Any]], subject: str, sequence: int) -> str:
        """Return who still waits for this stored message, or "" if nobody does."""
        readers = [consumer for consumer in consumers if reads(consumer["config"], subject)]
        if self.is_work_queue and not readers:
            return "its next consumer"
        for reader in readers:
            if reader["num_ack_pending"]:
                is_waiting = sequence > reader["ack_floor"]["stream_seq"]
            else:
                is_waiting = bool(reader["num_pending"]) and sequence > reader["delivered"]["stream_seq"]
            if is_waiting:
                return str(reader["name"])
        return ""
