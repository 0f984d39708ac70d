"""Turns a pasted or imported cell into the text that someone would type into its control."""

import re
import unicodedata

from registry.design.fields.specs import Spec
from registry.document.fields.text import format_for_control
from registry.importers.documents.phrases import find_choice
from registry.importers.sheets import flags

_SHORT_CHOICES = {
    "retry": "retry_with_backoff",
    "donotretry": "escalate",
    "dontretry": "escalate",
    "logdonotretry": "escalate",
    "noretry": "escalate",
    "alertdonotretry": "alert_and_stop",
    "fixtherequest": "fix_request",
    "checktheresource": "check_resource",
    "happypath": "happy",
}


def normalize_label(label: str) -> str:
    """Normalize a label: ignore case, spaces, dashes, slashes and text in parentheses."""
    return re.sub(r"[\s_/-]+|\([^)]*\)", "", unicodedata.normalize("NFKC", label)).casefold()


def to_control_text(spec: Spec, cell: str) -> str | None:
    """Return a cell as text for its control, or None if it is not one of the control's choices."""
    if not cell:
        return ""
    if spec.kind == "choice":
        choices = dict(spec.choices)
        choice = find_choice(choices, cell) or _SHORT_CHOICES.get(re.sub("[,.'’]", "", normalize_label(cell)))
        return choice if choice in choices else None
    if spec.kind == "yesno":
        return format_for_control(spec, flags.WORDS.get(cell.casefold())) or None
    if spec.is_list:
        return re.sub(r"\s*\n\s*", ", ", cell)
    return cell if spec.kind == "prose" else " ".join(cell.split("\n"))


def join_lines(spec: Spec, text: str) -> str:
    """Put the text on one line if the control takes a line of text."""
    return " ".join(text.splitlines()) if spec.kind == "line" else text
