"""A number with its noun."""


def counted(number: int, one: str, many: str = "") -> str:
    """`1 row`, `1,200 rows`, `2 retries`."""
    return f"{number:,} {one if number == 1 else many or f'{one}s'}"
