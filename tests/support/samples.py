"""A seeded sample of a file's tests. It only depends on their IDs, so every worker and every run draws the same."""

import hashlib
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass


@dataclass(frozen=True, kw_only=True)
class Sample:
    one_function_in: int = 1
    max_cases: int | None = None
    """Of each function that is drawn."""

    def draw(self, test_ids: Iterable[str]) -> set[str]:
        """Return at least one of the IDs."""
        cases = defaultdict(list)
        for test_id in sorted(test_ids, key=hash_name):
            cases[test_id.partition("[")[0]].append(test_id)
        count = max(1, round(len(cases) / self.one_function_in))
        drawn_ids = set()
        for function in sorted(cases, key=hash_name)[:count]:
            drawn_ids.update(cases[function][: self.max_cases])
        return drawn_ids


WHOLE = Sample()


def hash_name(name: str) -> bytes:
    return hashlib.sha256(name.encode()).digest()
