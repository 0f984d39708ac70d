"""What is signed must be what is read: no text holds characters that cannot be seen or that reorder others."""

from ...record import DesignRecord
from ...record.characters import describe_hidden
from ...record.findings import Severity
from ..base import RuleResults, Scope, rule


@rule("invisible-characters", Severity.ERROR, "Invisible characters", on=DesignRecord)
def check_invisible_characters(scope: Scope[DesignRecord]) -> RuleResults:
    """Some characters are invisible, and some change the order in which the text around them is displayed. Reviewers
    could sign something different from what they read, and two names that look the same could differ.

    Bad: "up to 5000 euro" with a hidden right-to-left override that really says 0005. Good: the same text, typed again.

    Delete the text around the place shown, and type it again. Pages show such a character as its number, such as
    U+202E.
    """
    for pointer, text in scope.texts:
        if description := describe_hidden(text):
            yield pointer, f"Contains {description}.", "Delete it, or type the text again."
