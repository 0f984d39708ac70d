"""Runs Graphviz in a child process to lay out boxes and lines. It only receives sizes and numbers, but no names."""

import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

__all__ = ["Layout", "NotArranged", "TimedOut", "arrange"]

SECONDS = 10.0
CHILD = Path(__file__).with_name("dot.py")
Point = tuple[float, float]


class NotArranged(Exception):
    """Graphviz failed, or found no layout in time."""


class TimedOut(NotArranged):
    """Graphviz found no layout in time."""


@dataclass(frozen=True, slots=True)
class Layout:
    """The layout: the centers of boxes, the corners of groups, and lines as Bézier curves with the arrow's tip at the
    end.
    """

    size: Point
    nodes: dict[str, Point]
    groups: dict[str, tuple[float, float, float, float]]
    lines: dict[str, list[Point]]

    @classmethod
    def read(cls, answer: dict[str, Any]) -> "Layout":
        """Read a result of `arrange`, which may come from the cache."""
        lines = {key: [(x, y) for x, y in curve] for key, curve in answer["lines"].items()}
        nodes = {key: (x, y) for key, (x, y) in answer["nodes"].items()}
        groups = {key: (a, b, c, d) for key, (a, b, c, d) in answer["groups"].items()}
        width, height = answer["size"]
        return cls((width, height), nodes, groups, lines)


def arrange(question: str, *, seconds: float = SECONDS) -> dict[str, Any]:
    """Calculate the layout for JSON with `nodes` (id, width, height, group), `lines` (id, start, end) and `groups`."""
    command = [sys.executable, "-I", str(CHILD)]
    try:
        done = subprocess.run(command, input=question, capture_output=True, text=True, timeout=seconds, check=False)
    except subprocess.TimeoutExpired as error:
        raise TimedOut(f"took more than {seconds} s") from error
    if done.returncode:
        raise NotArranged(f"ended with {done.returncode}: {done.stderr[-500:]}")
    answer: dict[str, Any] = json.loads(done.stdout)
    return answer
