"""Writes the audit log and verifies its integrity."""

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from registry import origin, signing, streaming
from registry.models import ChainCheckpoint, ChainHead, Event, Integration, Person, System
from registry.record.documents import to_canonical_bytes
from registry.services.audit import webhook_queue

REGISTRY = "registry"
"""The chain of events that belong to no integration."""


def record(
    kind: str,
    *,
    by: Person | System | None,
    integration: Integration | None = None,
    subject: str,
    data: dict[str, Any] | None = None,
) -> Event:
    """Record one event. Call this in the transaction of the change, after all other writes except outgoing messages."""
    event = _build_event(kind, by=by, integration=integration, subject=subject, data=data)
    event.save(force_insert=True)
    webhook_queue.queue_deliveries(event, integration)
    return event


def record_many(kind: str, changes: Iterable[tuple[Integration, dict[str, Any]]], *, by: Person) -> None:
    """Record the same change to many integrations: one event in the chain of each, with a common request."""
    events = [
        _build_event(kind, by=by, integration=integration, subject=f"integration/{integration.slug}", data=data)
        for integration, data in changes
    ]
    Event.objects.bulk_create(events, batch_size=500)


def _build_event(
    kind: str, *, by: Person | System | None, integration: Integration | None, subject: str, data: dict[str, Any] | None
) -> Event:
    request_origin = origin.current.get()
    return Event(
        chain=integration.slug if integration else REGISTRY,
        actor=by if isinstance(by, Person) else None,
        actor_name=(by.name if by else "the registry")[:310],
        origin_ip=request_origin.ip[:45],
        request_id=request_origin.request_id[:100],
        kind=kind,
        subject=subject[:300],
        data=to_canonical_bytes(data or {}).decode(),
    )


@dataclass(frozen=True, slots=True)
class ChainProblem:
    """An inconsistency in the audit log."""

    chain: str
    sequence: int
    message: str


@dataclass(slots=True)
class VerificationResult:
    """The result of verifying the audit log."""

    events: int = 0
    chains: int = 0
    archived: int = 0
    faults: list[ChainProblem] = field(default_factory=list)

    @property
    def is_whole(self) -> bool:
        return not self.faults


def verify(*, chain: str = "") -> VerificationResult:
    """Verify the hashes of all events, or of those in one chain."""
    events = Event.objects.order_by("chain", "sequence")
    heads, checkpoints = ChainHead.objects.all(), ChainCheckpoint.objects.newest()
    if chain:
        events, heads = events.filter(chain=chain), heads.filter(chain=chain)
        checkpoints = checkpoints.filter(chain=chain)
    # Read the heads first: an event written during the check then comes after its head, instead of seeming to be
    # missing.
    ends = {head.chain: (head.sequence, head.hash) for head in heads}
    verification = VerificationResult(chains=len(ends))
    last_seen: dict[str, tuple[int, str]] = {}
    for checkpoint in checkpoints:
        last_seen[checkpoint.chain] = (checkpoint.sequence, checkpoint.hash)
        verification.archived += checkpoint.sequence
        if not is_signed(checkpoint):
            verification.faults.append(
                ChainProblem(checkpoint.chain, checkpoint.sequence, "is marked as archived without a valid signature")
            )
    for event in streaming.iterate(events):
        verification.events += 1
        verification.faults += _check_event(event, *last_seen.get(event.chain, (0, "")))
        last_seen[event.chain] = (event.sequence, event.hash)
        if ends.get(event.chain, (0, ""))[0] == event.sequence and ends[event.chain][1] != event.hash:
            verification.faults.append(
                ChainProblem(event.chain, event.sequence, "is not the last event recorded for this chain")
            )
    verification.faults += _check_chain_ends(ends, last_seen)
    return verification


def _check_event(event: Event, sequence: int, previous_hash: str) -> Iterator[ChainProblem]:
    if event.sequence != sequence + 1:
        missing = f"{sequence + 1}" if event.sequence == sequence + 2 else f"{sequence + 1} to {event.sequence - 1}"
        yield ChainProblem(event.chain, event.sequence, f"follows a gap: {missing} missing")
    elif event.previous_hash != previous_hash:
        yield ChainProblem(event.chain, event.sequence, "does not continue from the event before it")
    if compute_event_hash(event) != event.hash:
        yield ChainProblem(event.chain, event.sequence, "was changed after it was written")


def _check_chain_ends(
    ends: dict[str, tuple[int, str]], last_seen: dict[str, tuple[int, str]]
) -> Iterator[ChainProblem]:
    for chain, (sequence, _) in ends.items():
        last = last_seen.get(chain, (0, ""))[0]
        if last < sequence:
            yield ChainProblem(chain, sequence, f"is missing: the chain ends at {last} and should end at {sequence}")
    # Chains that were started during the check have a head by this point.
    new_chains = set(ChainHead.objects.filter(chain__in=last_seen.keys() - ends.keys()).values_list("chain", flat=True))
    for chain in last_seen.keys() - ends.keys() - new_chains:
        yield ChainProblem(chain, last_seen[chain][0], "belongs to a chain whose last event is not recorded")


def serialize(event: Event) -> bytes:
    """Serialize an event with exactly the texts from which its hash was computed."""
    event_fields = {
        "chain": event.chain,
        "sequence": str(event.sequence),
        "at": format_time(event.at),
        "actor": "" if event.actor_id is None else str(event.actor_id),
        "actor_name": event.actor_name,
        "origin_ip": event.origin_ip,
        "request_id": event.request_id,
        "kind": event.kind,
        "subject": event.subject,
        "data": event.data,
        "previous_hash": event.previous_hash,
        "hash": event.hash,
    }
    return to_canonical_bytes(event_fields) + b"\n"


def is_signed(checkpoint: ChainCheckpoint) -> bool:
    """Whether the registry made this checkpoint."""
    return signing.verify(checkpoint.statement, key_id=checkpoint.key_id, signature=checkpoint.signature)


def compute_event_hash(event: Event) -> str:
    """Compute the hash of an event from its fields. `hash_fields` does the same without Django."""
    return hash_fields(
        event.previous_hash,
        event.chain,
        str(event.sequence),
        format_time(event.at),
        "" if event.actor_id is None else str(event.actor_id),
        event.actor_name,
        event.origin_ip,
        event.request_id,
        event.kind,
        event.subject,
        event.data,
    )


def hash_fields(*fields: str) -> str:
    """Return the SHA-256 of the fields, each encoded as "<bytes>:<text>". The database computes the same (migration
    0002).
    """
    return hashlib.sha256(b"".join(_encode_with_lengths(fields))).hexdigest()


def format_time(at: datetime) -> str:
    """Format a time for the hash: in UTC, with microseconds."""
    return at.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _encode_with_lengths(fields: Iterable[str]) -> Iterator[bytes]:
    for text in fields:
        content = text.encode()
        yield f"{len(content)}:".encode() + content
