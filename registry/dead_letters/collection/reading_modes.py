"""The ways to read a source, and their side effects on it."""

from registry.dead_letters.brokers import BROKERS
from registry.models import DeadLetterSource

Mode = DeadLetterSource.Mode
RISKS = {
    Mode.COUNTS: "Messages are not read. Their number and age come from the broker's statistics.",
    Mode.CURSOR: "Messages are copied and stay in the broker. The registry warns you if the broker"
    " dropped any before they were copied.",
}


def list_modes(source: DeadLetterSource) -> tuple[str, ...]:
    """Return the supported reading modes, ordered by the risk for the source."""
    return tuple(map(Mode, BROKERS[source.broker.kind].list_modes(source.place_kind)))


def describe_risk(source: DeadLetterSource, mode: str) -> str:
    """Describe the side effects of a reading mode on the source."""
    description = BROKERS[source.broker.kind]
    if mode == Mode.CONSUME:
        return f"{description.consume_risk} {description.consume_notes.get(source.place_kind, '')}".strip()
    notes = description.counting_notes if mode == Mode.COUNTS else {}
    return f"{RISKS[Mode(mode)]} {notes.get(source.place_kind, notes.get('', ''))}".strip()
