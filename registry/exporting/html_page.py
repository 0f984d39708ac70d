"""Exports a record as a single web page with styles and diagrams, without scripts. Also defines page margins."""

import re
from base64 import b64encode
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from markdown_it.token import Token

from registry.design.attached_files import DOWNLOAD, detect_media_type
from registry.design.note_markup import get_parser
from registry.design.record import DesignRecord
from registry.design.record.documents import hash_content

from .markdown import Cover, write_markdown
from .note_html import render_note
from .saga import render_saga_svg
from .svg_text import escape_xml
from .topology import render_topology_svg

SEAL = "Content hash of this version: "
"""By this line, an import recognizes the page."""
_END_OF_NOTE = re.compile(r"<!-- end of note (\d+)-\w+ -->")
CSS = Path(__file__).parent / "css"
POLICY = "default-src 'none'; img-src data:; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"


def write_html(record: DesignRecord, cover: Cover) -> str:
    """Return the whole document, with the text of the Markdown export and SVG diagrams."""
    record_hash = hash_content(record)
    title = f"{cover.name} {cover.version}"
    # The text of notes isn't escaped, so it only enters the page through the sanitiser.
    without_texts = tuple(note.model_copy(update={"text": None}) for note in record.notes)
    # The exporter escapes everything except its own <br> elements, so text cannot become markup. Tests verify this.
    markdown = write_markdown(record.model_copy(update={"notes": without_texts}), cover)
    tokens = get_parser(keeps_paths=False).parse(markdown)
    outline = _build_outline(tokens)
    names = cover.load_names(record)
    topology = render_topology_svg(record, system_names=names.systems, team_names=names.teams)
    _insert_diagrams(tokens, {"2": topology, "5.2": render_saga_svg(names.name_systems(record))})
    body = str(get_parser().renderer.render(tokens, get_parser().options, {}))
    body = body.replace("<table>", '<div class="table" tabindex="0"><table>').replace("</table>", "</table></div>")
    body = _insert_notes(body, record, cover.load_material(record).files) if record.notes else body
    first = body.index("<h2")
    style = _load_style() + build_page_css(cover.name, f"Version {cover.version} · {cover.status}", record_hash)
    return (
        f'<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n'
        f'<meta http-equiv="Content-Security-Policy" content="{POLICY}">\n'
        f'<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{escape_xml(title)}</title>\n<style>\n{style}</style>\n</head>\n<body>\n<main>\n"
        f'{body[:first]}<p class="seal">{SEAL}{record_hash}</p>\n{outline}{body[first:]}'
        f"</main>\n</body>\n</html>\n"
    )


def _insert_notes(body: str, record: DesignRecord, files: Mapping[str, bytes]) -> str:
    """Replace the marks at the end of notes by their text. Pictures are embedded."""
    addresses = {
        name: f"data:{media_type};base64,{b64encode(content).decode()}"
        for name, content in files.items()
        if (media_type := detect_media_type(content)) != DOWNLOAD
    }

    def render(mark: re.Match[str]) -> str:
        note = record.notes[int(mark[1]) - 1]
        level = 4 if note.section else 3
        return render_note(note.text or "", addresses, heading_level=5 if note.about else level)

    return _END_OF_NOTE.sub(render, body)


def build_page_css(name: str, version: str, record_hash: str) -> str:
    """Return CSS for the margins of printed pages, with the name, the version, the hash and the page number."""
    return (
        "@page {\n  margin: 20mm 16mm 18mm;\n"
        f"  @top-left {{ {_FACE} content: {_quote_css(name)}; }}\n"
        f"  @top-right {{ {_FACE} content: {_quote_css(version)}; }}\n"
        f"  @bottom-left {{ {_FACE} font-size: 6.5pt; content: {_quote_css('sha256 ' + record_hash)}; }}\n"
        f'  @bottom-right {{ {_FACE} content: counter(page) " of " counter(pages); }}\n'
        "}\n@page :first { @top-left { content: none; } @top-right { content: none; } }\n"
    )


_FACE = "font: 8pt system-ui, sans-serif; color: #4a515a; white-space: nowrap;"


def _quote_css(text: str) -> str:
    """Return text as a CSS string, with all characters escaped that could end the string."""
    return '"' + re.sub(r"[^A-Za-z0-9 .·-]", lambda match: f"\\{ord(match[0]):x} ", text) + '"'


@cache
def _load_style() -> str:
    return (CSS / "paper.css").read_text() + (CSS / "diagrams.css").read_text()


def _build_outline(tokens: list[Token]) -> str:
    """Return a list of the headings down to the third level, and give each heading an ID for links."""
    items: list[str] = []
    depth = 0
    for index, token in enumerate(tokens):
        level = int(token.tag[1]) if token.type == "heading_open" else 0
        if level not in (2, 3):
            continue
        token.attrSet("id", f"h{index}")
        if level == 3 and depth != 3:
            items.append("<ol>")
        elif level == 2 and depth == 3:
            items.append("</ol>")
        depth = level
        title = "".join(child.content for child in tokens[index + 1].children or ())
        items.append(f'<li><a href="#h{index}">{escape_xml(title)}</a>')
    ending = "</ol>" if depth == 3 else ""
    return f'<nav aria-label="Contents"><ol>{"".join(items)}{ending}</ol></nav>\n'


def _insert_diagrams(tokens: list[Token], pictures: dict[str, str]) -> None:
    """Replace Mermaid text with the SVG for its section's number, and keep captions together with their content."""
    number = ""
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            number = tokens[index + 1].content.split(" ")[0].rstrip(".")
        elif token.type == "fence" and token.info == "mermaid":
            token.type, token.content = "html_block", f'<div class="diagram" tabindex="0">{pictures[number]}</div>\n'
        elif token.type == "paragraph_open" and tokens[index + 1].content.endswith(":**"):
            token.attrSet("class", "caption")
