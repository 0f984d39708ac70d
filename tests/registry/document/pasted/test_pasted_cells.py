"""Pasted text is split into cells."""

from registry.document.pasted.cells import split_in_every_way


def test_a_cell_of_markdown_that_is_only_code_loses_its_marks():
    assert split_in_every_way("| `TYPE` | `X(2)` | `a` or `b` |")["bars"] == [["TYPE", "X(2)", "`a` or `b`"]]
