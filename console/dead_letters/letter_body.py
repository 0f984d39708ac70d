"""The body of a message, highlighted, with a link at each masked value that reveals it in its place."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString

from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, MaskedPayload
from registry.document.text import highlight, visible_text

_KEY = re.compile(r' *("(?:[^"\\]|\\.)*"): ')


@dataclass(frozen=True, slots=True)
class Reveals:
    """The masked values of a message that the user may reveal, and the one that they have chosen."""

    urls: dict[str, str] = field(default_factory=dict)
    """By path: the address that asks for a reason."""
    chosen_path: str = ""
    value: str | None = None
    """The chosen value, once it is revealed."""

    @property
    def is_in_body(self) -> bool:
        return self.chosen_path.startswith(masking.BODY)

    def draw(self, path: str) -> SafeString:
        """Return the revealed value, or the link that reveals it.

        The link's word comes from CSS, so that a copied body stays valid.
        """
        if path == self.chosen_path and self.value is not None:
            return format_html(
                '<mark class="revealed" tabindex="-1" data-takes-focus>{}</mark>', visible_text.make_visible(self.value)
            )
        if path not in self.urls:
            return SafeString()
        label = f"Reveal {visible_text.replace_with_code_points(path)}"
        return format_html(
            '<a class="reveal" href="{0}" aria-label="{1}" title="{1}" data-in-pane></a>', self.urls[path], label
        )


@dataclass(frozen=True, slots=True)
class Body:
    html: SafeString
    """The body up to the line of the chosen value, below which the form for the reason stands."""
    rest: SafeString
    unplaced: list[tuple[str, SafeString]]
    """The masked values that have no line, because the body is cut: each path with its link."""


def build(content: MaskedPayload, reveals: Reveals) -> Body:
    text = content.readable or content.body
    html = highlight.highlight_code(text, "") if content.form == "json" else escape(text)
    lines = visible_text.add_badges(html).split("\n")
    paths = [path for path in reveals.urls if not path.startswith(masking.HEADER)]
    line_numbers = _locate(paths, content) if paths else {}
    for path, (number, is_whole_value) in line_numbers.items():
        before, dots, after = lines[number].rpartition(HIDDEN)
        if is_whole_value and path == reveals.chosen_path and reveals.value is not None:
            lines[number] = before + reveals.draw(path) + after
        else:
            lines[number] = before + dots + after + reveals.draw(path)
    end = line_numbers[reveals.chosen_path][0] + 1 if reveals.chosen_path in line_numbers else len(lines)
    unplaced = [(path, reveals.draw(path)) for path in paths if path not in line_numbers]
    return Body(SafeString("\n".join(lines[:end])), SafeString("\n".join(lines[end:])), unplaced)


def _locate(paths: list[str], content: MaskedPayload) -> dict[str, tuple[int, bool]]:
    """Return the line of each path, and whether its value is all of that line's, and not a part of a text."""
    lines = content.body.split("\n")
    if content.form != "json":
        number = next((number for number, line in enumerate(lines) if HIDDEN in line), None)
        return {masking.BODY: (number, content.body == HIDDEN)} if masking.BODY in paths and number is not None else {}
    numbers = {path: number for number, path in _list_masked_lines(content.body)}
    places = {}
    for path in paths:
        holder = path
        while holder and holder not in numbers:
            holder = holder.rpartition("/")[0]
        if holder:
            has_only_dots = lines[numbers[holder]].removesuffix(",").endswith(f' "{HIDDEN}"')
            places[path] = numbers[holder], holder == path and has_only_dots
    return places


def _list_masked_lines(body: str) -> Iterator[tuple[int, str]]:
    """Yield the number and the path of each line of indented JSON whose value has dots."""
    steps: list[str | int] = []
    for number, line in enumerate(body.split("\n")):
        value = line.strip().removesuffix(",")
        if value in ("}", "]"):
            steps.pop()
            continue
        if key := _KEY.match(line):
            steps[-1], value = json.loads(key[1], strict=False), line[key.end() :]
        elif steps and isinstance(steps[-1], int):
            steps[-1] += 1
        if value in ("{", "["):
            steps.append("" if value == "{" else -1)
        elif HIDDEN in value:
            yield number, masking.format_path(steps)
