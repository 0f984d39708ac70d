"""Makes invisible characters in external text visible, such as terminal control codes and text direction marks."""

import itertools
import re
import unicodedata

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString, mark_safe

MAX_BADGES = 2_000
MAX_LISTED = 8
MAX_POSITIONS = 5
_INVISIBLE = re.compile(
    "[\x00-\x08\x0b-\x1f\x7f-\x9f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ud800-\udfff\ufeff"
    "\ufff9-\ufffd\u034f\u115f\u1160\u3164\uffa0\U000e0000-\U000e007f]"
)


def make_visible(text: str) -> SafeString:
    """Return the text escaped, with a badge for each invisible or control character. After many badges, only dots are
    shown.
    """
    return add_badges(escape(text))


def add_badges(html: SafeString) -> SafeString:
    """Do the same for escaped text. The HTML elements in it must not contain such characters."""
    parts: list[str] = []
    end = 0
    for match in itertools.islice(_INVISIBLE.finditer(html), MAX_BADGES):
        parts += [html[end : match.start()], _render_badge(match[0])]
        end = match.end()
    parts.append(_INVISIBLE.sub("·", html[end:]))
    return mark_safe("".join(parts))  # noqa: S308 - it was escaped, and the badges are


def describe_invisible(text: str) -> SafeString:
    """List the invisible characters in a text and their positions, or return an empty string.

    Used for form fields, which cannot show badges.
    """
    positions: dict[str, list[int]] = {}
    for match in itertools.islice(_INVISIBLE.finditer(text), MAX_BADGES):
        positions.setdefault(match[0], []).append(match.start())
    descriptions = [
        _describe_character(text, character, indexes)
        for character, indexes in itertools.islice(positions.items(), MAX_LISTED)
    ]
    suffix = format_html(", and others") if len(positions) > MAX_LISTED else ""
    return format_html("Contains {}{}.", mark_safe(", ".join(descriptions)), suffix) if descriptions else SafeString()  # noqa: S308


def replace_with_code_points(text: str) -> str:
    """Replace invisible characters with their code points, for places that cannot show badges."""
    return _INVISIBLE.sub(lambda match: f"⟨{_format_code_point(match[0])}⟩", text)


def _describe_character(text: str, character: str, positions: list[int]) -> SafeString:
    unit, numbers = "character", [index + 1 for index in positions]
    if "\n" in text.strip("\n"):
        unit, numbers = (
            "line",
            list(dict.fromkeys(text.count("\n", 0, index) + 1 for index in positions[:MAX_POSITIONS])),
        )
    number_list = ", ".join(f"{number:,}" for number in numbers[:MAX_POSITIONS])
    suffix = f" and {len(positions) - MAX_POSITIONS:,} more times" if len(positions) > MAX_POSITIONS else ""
    location = f"{unit}{'s' if len(numbers) > 1 else ''} {number_list}{suffix}"
    return format_html(
        "<code>{}</code> ({}) at {}", _format_code_point(character), _get_character_name(character), location
    )


def _render_badge(character: str) -> SafeString:
    return format_html(
        '<span class="odd" title="{}">{}</span>', _get_character_name(character), _format_code_point(character)
    )


def _format_code_point(character: str) -> str:
    return f"U+{ord(character):04X}"


def _get_character_name(character: str) -> str:
    if character == "\ufffd":
        return "an invalid byte"
    if "\ud800" <= character <= "\udfff":
        return "half a character"
    return unicodedata.name(character, "control").lower()
