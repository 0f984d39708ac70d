"""Shows the invisible characters in rendered HTML by their code points, so that no text can hide any."""

import re

from registry.design.record.characters import is_plain, reveal_hidden

_PIECES = re.compile(r"(?:<textarea\b|<script\b).*?(?:</textarea>|</script>)|<[^>]*>", re.DOTALL | re.IGNORECASE)
"""Matches everything that is not displayed text. The values of form fields must stay unchanged."""
_SPOKEN_ATTRIBUTES = re.compile(r"""(\s(?:title|aria-label|alt)=)("[^"]*"|'[^']*')""", re.IGNORECASE)


def reveal_invisible(html: str) -> str:
    """Make characters visible in the text of HTML and in attributes that are read aloud, but not in the values of
    fields.
    """
    if is_plain(html):
        return html
    parts = list[str]()
    end = 0
    for piece in _PIECES.finditer(html):
        parts += [
            reveal_hidden(html[end : piece.start()]),
            _SPOKEN_ATTRIBUTES.sub(lambda match: reveal_hidden(match[0]), piece[0]),
        ]
        end = piece.end()
    return "".join([*parts, reveal_hidden(html[end:])])
