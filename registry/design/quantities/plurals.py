"""A number with its noun."""


def format_count(number: int, singular: str, plural: str = "") -> str:
    """`1 row`, `1,200 rows`, `2 retries`."""
    plural = plural or f"{singular}s"
    return f"{number:,} {singular if number == 1 else plural}"
