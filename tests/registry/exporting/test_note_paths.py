"""A path reads as it was typed, however it came into a note."""

import html

import pytest
from bs4 import BeautifulSoup

from registry.document.pasted.rich_text import read_prose
from registry.exporting.markdown.cells import escape
from registry.exporting.note_html import render_note

PATHS = [
    r"\\fs01\clearing\_out",
    r"\\fs01\_out",
    r"\\10.0.0.7\c$\#archive\*.csv",
    r"\\fs01.example.com\Shared Files\_in\{date}_a_.txt",
    r"\\?\C:\data\.hidden",
    r"C:\_work\__init__\my_file.txt",
    r"C:\Program Files (x86)\Bank\(old)\!new",
    r"D:\in\<date>\_done",
    r"D:\in\[year]\_done",
    "D:\\Übergabe\\",
    r"%APPDATA%\.bank\-x",
    r"..\_out\~tmp",
    r"inbound\2027\_done",
]


def read(markdown):
    return BeautifulSoup(render_note(markdown, {}, heading_level=1), "html.parser").get_text().strip()


@pytest.mark.parametrize("path", PATHS)
def test_a_path_stays_as_typed(path):
    for frame in ("{}", "`{}`", "- {}", "| {} |\n| - |", "**{}**", "[{}](https://example.com)"):
        assert read(frame.format(path)) == path
    assert read(f"Use {path} *today*, or {path}\nlater.") == f"Use {path} today, or {path}\nlater."
    assert read(escape(path)) == path
    assert read(read_prose(f"<p>{html.escape(path)}</p>").markdown) == path


def test_other_backslashes_still_escape():
    assert read(r"\*a\* snake\_case \\d\+ C:\temp and \_b\_") == r"*a* snake_case \d+ C:\temp and _b_"
