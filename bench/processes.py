"""The processor time and memory of a process with all its descendants, on Linux."""

import os
from collections import Counter
from contextlib import suppress
from pathlib import Path


def list_tree(root: int) -> list[int]:
    children: list[int] = []
    with suppress(OSError):
        for task in Path(f"/proc/{root}/task").iterdir():
            children += map(int, (task / "children").read_text().split())
    return [root, *(descendant for child in children for descendant in list_tree(child))]


def measure_seconds(root: int) -> float:
    """Return the processor time so far, including that of descendants which have ended."""
    ticks = 0
    for pid in list_tree(root):
        with suppress(OSError):
            ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def measure_megabytes(roots: dict[str, int]) -> Counter[str]:
    """Return the memory of each tree. A page that several processes share is divided among them (PSS)."""
    kilobytes: Counter[str] = Counter()
    for name, root in roots.items():
        for pid in list_tree(root):
            with suppress(OSError, IndexError):
                kilobytes[name] += int(Path(f"/proc/{pid}/smaps_rollup").read_text().split("\nPss:")[1].split()[0])
    return Counter({name: total // 1024 for name, total in kilobytes.items()})
