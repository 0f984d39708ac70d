"""Describes the machine of a benchmark, so that results can be compared."""

import os
import platform
from pathlib import Path


def describe() -> str:
    """Return the processor, cores, memory, operating system and Python version."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    parts = [
        _describe_processor(),
        f"{cores} cores",
        _describe_memory(),
        platform.system(),
        f"Python {platform.python_version()}",
    ]
    return ", ".join(part for part in parts if part)


def _describe_processor() -> str:
    return _read_field("/proc/cpuinfo", "model name") or platform.processor() or platform.machine()


def _describe_memory() -> str:
    kilobytes = _read_field("/proc/meminfo", "MemTotal").removesuffix(" kB")
    return f"{int(kilobytes) / 1_048_576:.0f} GB" if kilobytes else ""


def _read_field(file: str, name: str) -> str:
    path = Path(file)
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return next((line.partition(":")[2].strip() for line in lines if line.startswith(name)), "")
