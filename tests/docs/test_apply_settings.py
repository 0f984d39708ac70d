"""The tables of the page on REST say what sdk/contract/repeats.json and the SDK say."""

import re

from integration_registry.settings import Breaker, Retry
from sdk_contract.repeats import TABLE

from server.places import PROJECT

PAGE = (PROJECT / "docs/services/rest.md").read_text("utf-8").partition("## Apply the settings")[2]
WORDS = {True: "yes", False: "no", None: "absent"}


def read_table(number):
    table = re.findall(r"(?:^\|.*\n)+", PAGE.replace("`", ""), re.MULTILINE)[number]
    heading, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines())
    return heading, rows


def format_row(row, columns):
    cells = [", ".join(WORDS.get(choice, choice) for choice in row.get(column, [])) for column in columns]
    return [*cells, WORDS[row["repeated"]]]


def test_the_retried_statuses_are_those_of_the_contract():
    assert read_table(0)[1] == [format_row(row, ["action", "listed"]) for row in TABLE["statuses"]]


def test_the_repeated_calls_are_those_of_the_contract():
    columns = list(TABLE["columns"])
    assert read_table(1) == ([*columns, "repeated"], [format_row(row, columns) for row in TABLE["calls"]])


def test_absent_values_are_those_of_the_sdk():
    _, delays, jitter, *breaker_rows = read_table(2)[1]
    assert (delays[1], jitter[1]) == (", ".join(map(str, Retry().delays_ms)), Retry().jitter)
    for names, numbers in breaker_rows:
        assert ", ".join(str(getattr(Breaker(), name)) for name in names.split(", ")) == numbers
