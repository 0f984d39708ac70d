"""Parses the project's modules."""

import ast

from server.places import PROJECT


def iter_modules(*folders):
    for folder in folders:
        for path in sorted((PROJECT / folder).rglob("*.py")):
            if "node_modules" in path.parts:
                continue
            yield path.relative_to(PROJECT).as_posix(), ast.parse(path.read_text())


def list_templates():
    return sorted([*PROJECT.glob("templates/**/*.html"), *PROJECT.glob("registry/document/templates/**/*.html")])
