"""Formats the results as a table for the terminal and the documentation."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass

from bench.pages.measure import Costs

NOISE_MS = 5.0
"""Smaller differences are treated as noise, whatever their ratio is."""


@dataclass(frozen=True, slots=True)
class Line:
    """The result for one page: its queries and median times by size."""

    name: str
    queries: dict[int, list[int]]
    medians_ms: dict[int, float]

    @property
    def growth(self) -> float:
        """Return the ratio of the times at the largest and the smallest size, or 1 if the difference is noise."""
        first, *_, last = self.medians_ms.values()
        return last / first if last - first > NOISE_MS else min(last / first, 1.0)

    @property
    def has_more_queries(self) -> bool:
        """Return whether the page needs more queries in a larger registry."""
        first, *others = (max(counts) for counts in self.queries.values())
        return any(count > first for count in others)


def build_lines(costs: Costs) -> list[Line]:
    return [
        Line(
            name,
            {size: sorted(cost.queries) for size, cost in by_size.items()},
            {size: cost.median_ms for size, cost in by_size.items()},
        )
        for name, by_size in costs.items()
    ]


def format_table(page_lines: list[Line]) -> Iterator[str]:
    """Yield the lines of a Markdown table that is also readable in a terminal. The first line is the yardstick."""
    sizes = list(page_lines[0].medians_ms)
    steps = list(itertools.pairwise(sizes))
    heads = ["page", "queries", *(f"{size:,}" for size in sizes), *(f"×{later // earlier}" for earlier, later in steps)]
    heads.append("× bare")
    width = max(len(line.name) for line in page_lines)
    yield f"| {heads[0]:{width}} | {heads[1]:>9} | {' | '.join(f'{head:>8}' for head in heads[2:])} |"
    yield f"|{'-' * (width + 2)}|{'-' * 10}:|{'|'.join('-' * 9 + ':' for _ in heads[2:])}|"
    for line in page_lines:
        queries = " → ".join(dict.fromkeys("/".join(map(str, counts)) for counts in line.queries.values()))
        times = [f"{line.medians_ms[size]:8.1f}" for size in sizes]
        ratios = [f"{line.medians_ms[later] / line.medians_ms[earlier]:8.2f}" for earlier, later in steps]
        ratios.append(f"{line.medians_ms[sizes[-1]] / page_lines[0].medians_ms[sizes[-1]]:8.1f}")
        yield f"| {line.name:{width}} | {queries:>9} | {' | '.join(times + ratios)} |"
