"""Diagrams with awkward names."""

from typing import Any

from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from tests.strategies import PIECES

MANY = settings(database=None, phases=[Phase.explicit, Phase.generate])


def collect_examples(strategy: st.SearchStrategy[Any], run_settings: settings = MANY) -> list[Any]:
    """Return all values that a strategy generates, so that one Node.js process can parse all of them."""
    values: list[Any] = []

    @run_settings
    @given(strategy)
    def collect(value: Any) -> None:
        values.append(value)

    collect()
    return values


NAMES = st.lists(st.sampled_from(PIECES), min_size=1, max_size=4).map("".join) | st.text(
    st.characters(exclude_categories=["Cs", "Cc"]), min_size=1, max_size=12
)
NAMES = NAMES.map(str.strip).filter(str.strip)
