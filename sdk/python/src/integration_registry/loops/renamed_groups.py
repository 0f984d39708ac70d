"""Keeps a renamed group from processing each message of its topics again."""

from ..consumers.messages import Message
from .running import PAUSE_S, Loop, StartRefused, log


def refuse_renamed_group(loop: Loop, group: str, topic: str, advice: str) -> None:
    """Judge a group that has no position, and whose topic has messages. Raises StartRefused."""
    if wait_for_other_groups(loop, group, topic):
        raise StartRefused(
            f"the group {group} has no offsets, and the table {loop.database.table} only has IDs of other groups, so "
            f"each message of {topic} would be processed again. If the group was renamed, {advice}. "
            "If it is new, set is_new_group"
        )


def wait_for_other_groups(loop: Loop, group: str, topic: str) -> bool:
    """Return whether the table only has IDs of other groups."""
    first_message = Message(topic, None)
    while not loop.stopping.is_set():
        try:
            has_only_other_groups = loop.database.has_only_other_groups(group)
        except Exception as error:
            log.warning("the messages of %s wait for the database: %s", topic, error)
            loop.waits.postpone(first_message, "database")
            loop.database.disconnect()
            loop.stopping.wait(PAUSE_S)
        else:
            loop.waits.end(first_message)
            return has_only_other_groups
    return False
