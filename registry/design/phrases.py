"""A number with its noun, and several words as a list."""

from collections.abc import Iterable


def format_count(number: int, singular: str, plural: str = "") -> str:
    """`1 row`, `1,200 rows`, `2 retries`."""
    plural = plural or f"{singular}s"
    return f"{number:,} {singular if number == 1 else plural}"


def join_words(words: Iterable[object], conjunction: str = "and") -> str:
    """`A`, `A and B`, `A, B and C`."""
    texts = [str(word) for word in words]
    if len(texts) < 2:
        return "".join(texts)
    return f"{', '.join(texts[:-1])} {conjunction} {texts[-1]}"
