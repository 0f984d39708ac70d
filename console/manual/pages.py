"""Turns a Markdown file of the manual into HTML, with the anchors that it has on GitHub."""

import functools
import posixpath
import re
from collections.abc import Sequence
from dataclasses import dataclass
from urllib.parse import unquote, urlsplit

from django.utils.html import format_html
from django.utils.safestring import SafeString
from markdown_it import MarkdownIt
from markdown_it.token import Token

from console.manual import files

_MARKDOWN = MarkdownIt("js-default")
_COMMENT = re.compile(r"^<!--.*?-->$", re.MULTILINE | re.DOTALL)
"""Marks a part of a page that a program writes. Other HTML is shown as text."""


@dataclass(frozen=True)
class Heading:
    text: str
    anchor: str


@dataclass(frozen=True)
class Page:
    title: str
    html: SafeString
    headings: list[Heading]
    """The page's second-level headings."""


@functools.cache
def render_page(path: str) -> Page:
    tokens = parse_page(path)
    headings = list[Heading]()
    title = section = ""
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            section = get_text(tokens[index + 1])
            title = title or section
            if token.tag == "h2":
                headings.append(Heading(section, str(token.attrs["id"])))
        if token.children:
            token.children = _rewrite_links(token.children, path)
        tokens[index] = _style_block(token, section)
    return Page(title, SafeString(_MARKDOWN.renderer.render(tokens, _MARKDOWN.options, {})), headings)


def parse_page(path: str) -> list[Token]:
    """Return the blocks of a page. Each heading has its anchor as `id`."""
    tokens = _MARKDOWN.parse(_COMMENT.sub("", files.read_bytes(path).decode()))
    anchors = set[str]()
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            anchor = _build_anchor(get_text(tokens[index + 1]), anchors)
            anchors.add(anchor)
            token.attrs["id"] = anchor
    return tokens


def get_text(line: Token) -> str:
    """Return the text of a heading, a paragraph or a cell without its markup."""
    return "".join(" " if part.type == "softbreak" else part.content for part in line.children or ())


def _build_anchor(heading: str, used_anchors: set[str]) -> str:
    anchor = stem = re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
    number = 0
    while anchor in used_anchors:
        number += 1
        anchor = f"{stem}-{number}"
    return anchor


def _style_block(token: Token, section: str) -> Token:
    """Give tables and code the console's look. They can scroll, so the keyboard has to reach them."""
    if token.type == "table_open":
        start = '<div class="table-wrap" tabindex="0" role="group" aria-label="Table: {}"><table class="table">'
        return _build_html(format_html(start, section))
    if token.type == "table_close":
        return _build_html("</table></div>")
    if token.type in ("fence", "code_block"):
        code = '<pre class="code" tabindex="0" role="group" aria-label="Code: {}"><code>{}</code></pre>'
        return _build_html(format_html(code, section, token.content))
    # The content security policy allows no inline styles.
    if token.attrs.pop("style", None) == "text-align:right":
        token.attrs["class"] = "number"
    return token


def _rewrite_links(parts: Sequence[Token], page_path: str) -> list[Token]:
    """Point links at the served files. A link to another file of the project becomes text that names the file."""
    new_parts = list[Token]()
    unserved_path = ""
    for part in parts:
        if part.type == "image":
            new_parts.append(_build_picture(part, page_path))
        elif part.type == "link_open" and (path := _resolve(str(part.attrs["href"]), page_path)):
            if url := files.find_url(path):
                _, separator, anchor = str(part.attrs["href"]).partition("#")
                part.attrs["href"] = url + separator + anchor
                new_parts.append(part)
            else:
                unserved_path = path
        elif part.type == "link_close" and unserved_path:
            new_parts.append(_build_html(_name_source_file(unserved_path, label=new_parts[-1:])))
            unserved_path = ""
        else:
            new_parts.append(part)
    return new_parts


def _name_source_file(path: str, *, label: Sequence[Token]) -> str:
    if any(part.content.rstrip("/") == path for part in label):
        return " (in the source code)"
    return format_html(" (<code>{}</code> in the source code)", path)


def _build_picture(image: Token, page_path: str) -> Token:
    """A screenshot is wider than the text, so it links to itself in full size."""
    url = files.find_url(_resolve(str(image.attrs["src"]), page_path))
    if url is None:
        return _build_html(format_html("{}", image.content))
    return _build_html(format_html('<a href="{0}"><img src="{0}" alt="{1}"></a>', url, image.content))


def _resolve(target: str, page_path: str) -> str:
    """Return the path in the project that a link leads to. It is empty for other sites, and within the page."""
    parts = urlsplit(target)
    if parts.scheme or parts.netloc or not parts.path:
        return ""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page_path), unquote(parts.path)))


def _build_html(html: str) -> Token:
    return Token("html_inline", "", 0, content=html)
