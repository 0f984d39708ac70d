"""Two contracts for import-linter: packages are entered through their doors, and no files import each other."""

import re
from fnmatch import fnmatchcase
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Any

from grimp import ImportGraph
from importlinter import Contract, ContractCheck, output

FEATURE_LAYERS = ("registry", "console", "api")
USERS_OF_ALL = ("admin", "apps", "demo", "management", "tasks")
"""Django's and Celery's ways in. Like a feature's own pages, they may import all of it."""
WITHOUT_DOOR = ("management", "migrations", "services")


class ListedFaults(Contract):
    def list_faults(self, graph: ImportGraph) -> list[str]:
        raise NotImplementedError

    def check(self, graph: ImportGraph, verbose: bool, **options: Any) -> ContractCheck:
        faults = self.list_faults(graph)
        return ContractCheck(kept=not faults, metadata={"faults": faults})

    def render_broken_contract(self, check: ContractCheck) -> None:
        for fault in check.metadata["faults"]:
            output.print_error(fault)


class Doors(ListedFaults):
    def list_faults(self, graph: ImportGraph) -> list[str]:
        faults = []
        for package in sorted(graph.find_children("registry")):
            readme = Path(*package.split("."), "README.md")
            if readme.parent.is_dir() and readme.parent.name not in WITHOUT_DOOR:
                faults += check_door(graph, package, readme)
        return faults


class NoCircles(ListedFaults):
    def list_faults(self, graph: ImportGraph) -> list[str]:
        imports = {module: graph.find_modules_directly_imported_by(module) - {module} for module in graph.modules}
        try:
            TopologicalSorter(imports).prepare()
        except CycleError as error:
            return [" is imported by ".join(error.args[1])]
        return []


def check_door(graph: ImportGraph, package: str, readme: Path) -> list[str]:
    if not readme.exists():
        return [f"{readme} is missing."]
    entries = parse_entries(readme.read_text())
    faults = []
    used_entries = set()
    for module in sorted({package, *graph.find_descendants(package)}):
        name = module.removeprefix(package).lstrip(".") or "__init__"
        importers = graph.find_modules_that_directly_import(module)
        strangers = sorted(importer for importer in importers if is_stranger(importer, package))
        matching_entries = {entry for entry in entries if fnmatchcase(name, entry)}
        if strangers:
            used_entries |= matching_entries
        if strangers and not matching_entries:
            faults.append(f"{strangers[0]} imports {module}, which {readme} doesn't list as an entry module.")
    for entry in sorted(entries - used_entries):
        faults.append(f"{readme} lists the entry module {entry}, which no other feature imports.")
    return faults


def parse_entries(readme: str) -> set[str]:
    """Return the names in the first column of the table under "Entry modules". They may have `*`."""
    section = readme.partition("\n## Entry modules\n")[2].partition("\n## ")[0]
    entries = set()
    for first_cell in re.findall(r"(?m)^\|([^|]*)\|", section):
        entries.update(re.findall(r"`([^`]+)`", first_cell))
    return entries


def is_stranger(importer: str, package: str) -> bool:
    layer, _, rest = importer.partition(".")
    feature = rest.partition(".")[0]
    if layer not in FEATURE_LAYERS or (layer == "registry" and feature in USERS_OF_ALL):
        return False
    return package != f"registry.{feature}"
