"""Verifies that no event of the audit log was changed or removed."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from registry.access import withholding
from registry.audit.events import compute_event_hash
from registry.models import ChainCheckpoint, ChainHead, Event
from registry.support import signing, streaming


@dataclass(frozen=True, slots=True)
class ChainProblem:
    """An inconsistency in the audit log."""

    chain: str
    sequence: int
    message: str


@dataclass(slots=True)
class VerificationResult:
    events: int = 0
    chains: int = 0
    archived: int = 0
    faults: list[ChainProblem] = field(default_factory=list)

    @property
    def is_intact(self) -> bool:
        return not self.faults


@withholding.read_originals(are_shown=False)
def verify(*, chain: str = "") -> VerificationResult:
    """Verify the hashes of all events, or of those in one chain."""
    events = Event.objects.order_by("chain", "sequence")
    heads, checkpoints = ChainHead.objects.all(), ChainCheckpoint.objects.newest()
    if chain:
        events, heads = events.filter(chain=chain), heads.filter(chain=chain)
        checkpoints = checkpoints.filter(chain=chain)
    # Read the heads first: an event written during the check then comes after its head, instead of seeming to be
    # missing.
    # `ends` and `last_seen` have a sequence number and a hash for each chain.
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


def is_signed(checkpoint: ChainCheckpoint) -> bool:
    """Whether the registry made this checkpoint."""
    return signing.verify(checkpoint.statement, key_id=checkpoint.key_id, signature=checkpoint.signature)
