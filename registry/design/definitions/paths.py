"""Paths with parameters in braces, such as /payments/{paymentId}."""

import re

PARAMETER = re.compile(r"\{([^}]+)\}")


def to_regex(path: str) -> str:
    """Return the regular expression for the path with any values."""
    # The split alternates between fixed text and the names of parameters.
    return "[^/]+".join(map(re.escape, PARAMETER.split(path)[::2]))
