"""Warns of masks that may be misspelt. Each function returns "" if there is nothing to say."""

from registry.access import permissions
from registry.dead_letters.content import mask_check
from registry.design.phrases import join_words
from registry.models import DeadLetterSource, Person


def describe_names(names: list[str], place: str = "the latest messages") -> str:
    if not names:
        return ""
    quoted_names = join_words(f"“{name}”" for name in names)
    return f"Not found in {place}: {quoted_names}. A misspelt mask hides nothing."


def describe_unmatched(source: DeadLetterSource, by: Person) -> str:
    """Warn of masks that name no field or header of the latest messages."""
    if not source.masked or not permissions.may_read_messages(by, source.pk):
        return ""
    return describe_names(mask_check.check_latest(source) or [])


def describe_unchecked(source: DeadLetterSource, old_masks: list[str], by: Person) -> str:
    """Warn if masks were added that couldn't be compared with any message."""
    if set(source.masked) <= set(old_masks):
        return ""
    if not permissions.may_read_messages(by, source.pk):
        reason = "you can't read the messages. Ask a lead of the team to open one"
    elif mask_check.check_latest(source) is None:
        reason = "there is no message to read"
    else:
        return ""
    return f"The spelling of the new masks wasn't checked, because {reason}."
