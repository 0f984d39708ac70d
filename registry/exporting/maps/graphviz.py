"""Runs Graphviz in a child process to lay out boxes and lines. It only receives sizes and numbers, but no names."""

import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

TIMEOUT_SECONDS = 10.0
CHILD = Path(__file__).with_name("dot.py")
Point = tuple[float, float]


class LayoutError(Exception):
    """Graphviz failed, or found no layout in time."""


class LayoutTimeout(LayoutError):
    """Graphviz found no layout in time."""


@dataclass(frozen=True, slots=True)
class Layout:
    """The centers of boxes, and lines as Bézier curves with the arrow's tip at the end."""

    size: Point
    nodes: dict[str, Point]
    lines: dict[str, list[Point]]

    @classmethod
    def read(cls, output: dict[str, Any]) -> Layout:
        """Read a result of `arrange`, which may come from the cache."""
        lines = {key: [(x, y) for x, y in curve] for key, curve in output["lines"].items()}
        nodes = {key: (x, y) for key, (x, y) in output["nodes"].items()}
        width, height = output["size"]
        return cls((width, height), nodes, lines)


def arrange(request: str, *, timeout: float = TIMEOUT_SECONDS) -> dict[str, Any]:
    """Calculate the layout for JSON with `nodes` (id, width, height) and `lines` (id, start, end, kind)."""
    command = [sys.executable, "-I", str(CHILD)]
    try:
        process = subprocess.run(command, input=request, capture_output=True, text=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired as error:
        raise LayoutTimeout(f"took more than {timeout} s") from error
    if process.returncode:
        raise LayoutError(f"ended with {process.returncode}: {process.stderr[-500:]}")
    output: dict[str, Any] = json.loads(process.stdout)
    return output
