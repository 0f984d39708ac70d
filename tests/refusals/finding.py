"""Finds the statements that refuse something."""

import ast
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from tests.source_modules import PARTS_WITHOUT_DJANGO, WRITING_FEATURES

FOLDERS = (*WRITING_FEATURES, "registry/access")
GUARD = re.compile(r"_?(require|refuse)(_|$)")
"""The name of a function that raises a refusal for its caller."""
CHECK = re.compile(r"(^|_)(may|check|refusal|obstacle|objection|caution)(_|$)")
"""The name of a function that returns its refusal."""


@dataclass(frozen=True)
class Refusal:
    file: str
    lines: range
    is_guard: bool
    """Whether it calls a guard. Such a line also runs when all is well, so it only counts once the guard refuses."""
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.lines.start}: {self.text[:100]}"


def list_refusals(project: Path) -> Iterator[Refusal]:
    for folder in FOLDERS:
        for path in sorted((project / folder).rglob("*.py")):
            file = path.relative_to(project).as_posix()
            if not file.startswith(PARTS_WITHOUT_DJANGO):
                yield from find_refusals(ast.parse(path.read_text("utf-8")), file)


def find_refusals(node: ast.AST, file: str, function_name: str = "") -> Iterator[Refusal]:
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        function_name = node.name
    if function_name and isinstance(node, ast.stmt | ast.expr):
        is_guard = bool(GUARD.match(get_called_name(node)))
        if is_guard or is_refusal(node, function_name):
            lines = range(node.lineno, (node.end_lineno or node.lineno) + 1)
            yield Refusal(file, lines, is_guard, ast.unparse(node))
            return
    for child in ast.iter_child_nodes(node):
        yield from find_refusals(child, file, function_name)


def is_refusal(node: ast.AST, function_name: str) -> bool:
    if isinstance(node, ast.Raise):
        return node.exc is not None
    if isinstance(node, ast.Return | ast.Yield) and node.value and CHECK.search(function_name):
        return is_objection(node.value)
    return get_called_name(node).endswith(("add_error", "Problem"))


def is_objection(answer: ast.expr) -> bool:
    match answer:
        case ast.Constant(False) | ast.JoinedStr():
            return True
        case ast.Constant(str(text)):
            return " " in text
        case ast.Name(name):
            return name.isupper()
        case ast.IfExp(_, first, second):
            return is_objection(first) or is_objection(second)
    texts = [str(part.value) for part in ast.walk(answer) if isinstance(part, ast.Constant)]
    return "passed" not in texts and any(text.endswith(".") for text in texts)


def get_called_name(node: ast.AST) -> str:
    match node:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name
    return ""
