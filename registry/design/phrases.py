"""The small jobs of wording: counts, lists, shortened texts and first letters."""

from collections.abc import Iterable, Sequence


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


def keep_first(texts: Sequence[str], limit: int, rest: str = "{} more", *, total: int | None = None) -> list[str]:
    """`["A", "B", "3 more"]`. `rest` words the number of the others. Give the `total` if not all texts are loaded."""
    first_texts = list(texts[:limit])
    other_count = (len(texts) if total is None else total) - len(first_texts)
    if other_count > 0:
        first_texts.append(rest.format(f"{other_count:,}"))
    return first_texts


def join_first(names: Sequence[str], limit: int, *, total: int | None = None) -> str:
    """`A, B`, or `A, B and 3 more`."""
    phrases = keep_first(names, limit, total=total)
    if len(phrases) > len(names[:limit]):
        return join_words(phrases)
    return ", ".join(phrases)


def shorten_text(text: str, max_length: int) -> str:
    """A text that is too long ends with `…`, which counts for the length."""
    if len(text) <= max_length:
        return text
    return f"{text[: max_length - 1]}…"


def upper_first(text: str) -> str:
    """Unlike `str.capitalize`, this leaves the other letters as they are."""
    return text[:1].upper() + text[1:]


def lower_first(text: str) -> str:
    return text[:1].lower() + text[1:]
