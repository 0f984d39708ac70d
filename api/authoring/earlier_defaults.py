"""The options whose default depends on the switch *Defaults of 0.6.0* (ADR 44)."""

from api.openapi_decorators import query_parameter
from registry.models import Compatibility

BASE_URL_CHOICES = ("compare", "ignore")
BASE_URLS = query_parameter(
    "base_urls",
    "With `compare`, another path in a base URL is breaking. Default: ignore, unless the defaults of 0.6.0 are on",
    BASE_URL_CHOICES,
)
GUESS_SIDES = query_parameter(
    "guess_sides",
    "Whether the sides follow a column that seems to name protocols, and stay open for an unknown protocol. "
    "Default: false, unless the defaults of 0.6.0 are on",
    ("true", "false"),
)


def should_compare_base_urls(choice: str | None) -> bool:
    if choice:
        return choice == "compare"
    return Compatibility.has_defaults_of_0_6()


def should_guess_sides(choice: str) -> bool:
    if choice:
        return choice == "true"
    return Compatibility.has_defaults_of_0_6()
