"""Templates read as sentences: no tag is split across lines with text hanging on either end."""

import re

import pytest

from server.places import PROJECT
from tests.source_modules import list_templates

TEMPLATE_SYNTAX = re.compile(r"\{%.*?%\}|\{\{.*?\}\}|\{#.*?#\}")
TAG = re.compile(r"</?(?P<name>[a-z][\w-]*)(?:\"[^\"]*\"|[^>\"])*>")
KEEPS_WHITE_SPACE = {"pre", "textarea"}
"""A line break beside these tags would be part of their content."""


def find_split_tags(source):
    """Return the lines where a tag begins that has several lines, and shares its first or last one with something."""
    source = TEMPLATE_SYNTAX.sub("x", source)
    lines = []
    for tag in TAG.finditer(source):
        if "\n" not in tag[0] or tag["name"] in KEEPS_WHITE_SPACE:
            continue
        before = source[: tag.start()].rpartition("\n")[2]
        after = source[tag.end() :].partition("\n")[0].removeprefix(f"</{tag['name']}>")
        if before.strip() or after.strip():
            lines.append(source.count("\n", 0, tag.start()) + 1)
    return lines


@pytest.mark.parametrize(
    ("source", "lines"),
    [
        ('See <a\n  href="x"\n>\n  this\n</a>', [1]),
        ('See\n<a href="{% url "x" %}"\n>this</a>.', [2]),
        ('See\n<a href="x">this</a>.', []),
        ('<a\n  href="x"\n>\n  Open\n</a>', []),
        ('<textarea\n  name="x"\n>text</textarea>', []),
    ],
)
def test_split_tags_are_recognized(source, lines):
    assert find_split_tags(source) == lines


def test_no_template_splits_a_tag_inside_a_sentence():
    """To mend one, put it on a line of its own, or name its address with `{% url … as … %}`."""
    split_tags = [
        f"{path.relative_to(PROJECT)}:{line}" for path in list_templates() for line in find_split_tags(path.read_text())
    ]

    assert split_tags == []


def test_each_cancel_link_discards_what_was_typed():
    """static/js/typed.js knows such a link by its attribute."""
    links = [
        link
        for path in list_templates()
        for link in re.findall(r"<a\s([^>]*)>\s*Cancel\s*</a>", TEMPLATE_SYNTAX.sub("x", path.read_text()))
    ]

    assert links
    assert [link for link in links if "data-discards" not in link] == []
