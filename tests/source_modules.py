"""Parses the project's modules."""

import ast

from server.places import PROJECT

WRITING_FEATURES = tuple(
    f"registry/{name}"
    for name in (
        *("accounts", "audit", "authoring", "background", "catalog", "change_sets", "dead_letters", "file_deliveries"),
        *("importing", "monitoring", "notifications", "operations", "releases", "reorganising", "review", "set_up"),
        *("signing", "withholding"),
    )
)
"""The packages whose functions check rights, write, and record events."""
PARTS_WITHOUT_DJANGO = (
    "registry/dead_letters/brokers/",
    "registry/importing/remote_files/",
    "registry/monitoring/probes/",
    "registry/monitoring/rendering/",
    "registry/releases/dialects/",
    "registry/review/evidence_files/",
)


def list_service_files():
    paths = [path for folder in WRITING_FEATURES for path in sorted((PROJECT / folder).rglob("*.py"))]
    return [path for path in paths if not path.relative_to(PROJECT).as_posix().startswith(PARTS_WITHOUT_DJANGO)]


def iter_modules(*folders):
    for folder in folders:
        for path in sorted((PROJECT / folder).rglob("*.py")):
            if "node_modules" in path.parts:
                continue
            yield path.relative_to(PROJECT).as_posix(), ast.parse(path.read_text())


def list_templates():
    return sorted([*PROJECT.glob("templates/**/*.html"), *PROJECT.glob("registry/document/templates/**/*.html")])
