"""The console's modules are grouped by subject, and ARCHITECTURE.md names each group."""

import re

from server.places import PROJECT

CONSOLE = PROJECT / "console"
MAX_LOOSE_MODULES = 14


def list_packages(folder):
    return {path.parent.name for path in folder.glob("*/__init__.py")}


def test_few_modules_are_outside_packages():
    assert len(list(CONSOLE.glob("[!_]*.py"))) <= MAX_LOOSE_MODULES


def test_the_architecture_names_every_package():
    names = set(re.findall(r"(\w+)[/`]", (PROJECT / "ARCHITECTURE.md").read_text()))

    assert list_packages(CONSOLE) - names == set()


def test_every_folder_of_tests_mirrors_a_package():
    assert list_packages(PROJECT / "tests/console") - list_packages(CONSOLE) == set()
