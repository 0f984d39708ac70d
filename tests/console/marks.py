"""Reads the parts of a page, such as marked rows and figures, from its HTML alone."""

from typing import NamedTuple

from bs4 import BeautifulSoup


class Figure(NamedTuple):
    value: str
    mark: str
    note: str
    """Its signed level and its detail."""


def select(page, selector):
    return BeautifulSoup(page.content, "lxml").select(selector)


def read_visible(element):
    """Leave out what only screen readers get."""
    words = []
    for string in element.strings:
        if not string.find_parent(class_="visually-hidden"):
            words += string.split()
    return " ".join(words)


def read(page, selector):
    return [read_visible(element) for element in select(page, selector)]


def read_rows(page, state):
    return read(page, f"li[data-state={state}]")


def read_figures(page):
    figures = {}
    for cell in select(page, "[data-figure]"):
        mark = cell.select_one(".mark")
        figures[cell["data-figure"]] = Figure(
            read_visible(cell.select_one(".row-link")),
            mark["class"][-1].removeprefix("is-") if mark else "",
            read_visible(cell.select_one("p.meta")),
        )
    return figures
