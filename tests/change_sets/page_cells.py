"""Reads the tables of a change set's pages."""

from tests.change_sets.steps import open_page
from tests.console.browsing import form


def list_cells(person):
    return {name: value for name, value in form(open_page(person), "preview").items() if name.startswith("value-")}
