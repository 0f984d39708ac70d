"""Tells whether a Redis consumer group has read its way past an entry, or may have been put there.

A group keeps no trace of being moved or recreated. Only the server counts those commands, for all streams together.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .receipts import SentMessage, parse_run, write_run

MOVING_COMMANDS = ("xgroup|setid", "xgroup|destroy", "xgroup")
"""Redis 6 counts all subcommands together."""


@dataclass(frozen=True, slots=True)
class GroupState:
    run: str
    """The server's replication ID, which changes with a restart or a failover, also on a server without replicas."""
    move_count: int
    """How many of the MOVING_COMMANDS the server has run since it started."""
    delivered_ids: Mapping[str, tuple[int, int]]
    """The last entry that each group of the stream has passed."""

    def record(self) -> str:
        return write_run(self.run, {"moves": self.move_count, "groups": list(self.delivered_ids)})

    def is_same_run(self, message: SentMessage) -> bool:
        return parse_run(message.broker_run)[0] == self.run

    def find_skip(self, group: str, message: SentMessage) -> str:
        """Return why the group may have skipped the entry, or ""."""
        _, counts = parse_run(message.broker_run)
        if not counts:
            return ""
        if group not in counts["groups"]:
            return "The group was created after it was sent."
        # A server counts from its start.
        if self.move_count != (counts["moves"] if self.is_same_run(message) else 0):
            return "A group on this server was moved or deleted since it was sent, and Redis doesn't say which."
        return ""


def count_moves(command_counts: Mapping[str, Any]) -> int:
    """Count the commands that succeeded, in the section `commandstats` of INFO."""
    counts = [command_counts.get(f"cmdstat_{command}", {}) for command in MOVING_COMMANDS]
    return sum(count.get("calls", 0) - count.get("failed_calls", 0) for count in counts)
