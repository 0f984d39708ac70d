"""The console's modules are grouped by subject, and ARCHITECTURE.md names each group."""

import re

from server.places import PROJECT

CONSOLE = PROJECT / "console"
MAX_LOOSE_MODULES = 14


def list_packages(folder):
    return {path.parent.name for path in folder.glob("*/__init__.py")}


def test_few_modules_are_outside_packages():
    assert len(list(CONSOLE.glob("[!_]*.py"))) <= MAX_LOOSE_MODULES


def test_each_package_is_a_feature_or_is_named_in_the_readme():
    shared_names = set(re.findall(r"(?m)^\| `(\w+)/`", (CONSOLE / "README.md").read_text()))

    assert list_packages(CONSOLE) - list_packages(PROJECT / "registry") == shared_names


def test_every_folder_of_tests_mirrors_a_package():
    assert list_packages(PROJECT / "tests/console") - list_packages(CONSOLE) == set()
