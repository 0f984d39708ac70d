"""Tools of other projects, which read what the registry writes."""

import atexit
import json
import select
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests.programs import find_program

HERE = Path(__file__).parent
TOO_LONG_S = 300


@dataclass(frozen=True, slots=True)
class Parsed:
    """The result of Mermaid's parser: an error, or the texts in the diagram."""

    problem: str
    texts: tuple[str, ...]


def mermaid(texts: dict[str, str]) -> dict[str, Parsed]:
    """Parse each text with Mermaid's own parser. Skip the test if it isn't installed."""
    parser = _mermaid_parser()
    assert parser.stdin and parser.stdout
    print(json.dumps(texts), file=parser.stdin, flush=True)
    if not select.select([parser.stdout], [], [], TOO_LONG_S)[0]:
        parser.kill()
        _mermaid_parser.cache_clear()
        pytest.fail(f"Mermaid's parser didn't answer within {TOO_LONG_S} s.")
    line = parser.stdout.readline()
    assert line, "Mermaid's parser has ended"
    answers = json.loads(line)
    return {name: Parsed(each["problem"], tuple(each["texts"])) for name, each in answers.items()}


@cache
def _mermaid_parser() -> "subprocess.Popen[str]":
    """Start one parser for all tests of this process, because it takes seconds to load. It ends with its input."""
    command = [_node("mermaid"), "mermaid.mjs"]
    parser = subprocess.Popen(command, cwd=HERE, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
    atexit.register(parser.communicate, timeout=10)
    return parser


def cloud_config(options: dict[str, Any]) -> dict[str, Any]:
    """Return what the official Spring Cloud Config client for Node.js reads with these options."""
    return _answer("cloud-config-client", "cloud-config.mjs", options)


def opossum(options: dict[str, Any]) -> dict[str, Any]:
    """Create an opossum circuit breaker with these options. Return its state, and after how many failures it opened."""
    return _answer("opossum", "opossum.mjs", options)


def export_errors(files: dict[str, dict[str, Any]]) -> dict[str, str]:
    """Return what the libraries of AsyncAPI, Backstage and CloudEvents refuse in these files."""
    return _answer("@asyncapi/parser", "exports.mjs", files)


def node_statuses(dialect: str, text: str, calls: list[tuple[str, str]]) -> list[int]:
    """Make calls with a library for Node.js and the file that was written for it."""
    return list(_answer(dialect, "modules.mjs", {"dialect": dialect, "text": text, "calls": calls})["statuses"])


def _answer(package: str, script: str, asked: dict[str, Any]) -> dict[str, Any]:
    done = subprocess.run(
        [_node(package), "--expose-gc", script],
        cwd=HERE,
        input=json.dumps(asked),
        capture_output=True,
        text=True,
        timeout=TOO_LONG_S,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    answered: dict[str, Any] = json.loads(done.stdout)
    return answered


def _node(package: str) -> str:
    node = find_program("node")
    if not (HERE / "node_modules" / package).is_dir():
        pytest.skip("tools for Node.js: npm ci --prefix tests/tools")
    return node
