"""Renders the Markdown of notes as HTML that is safe in any page."""

import html
import re
from collections.abc import Callable, Mapping
from urllib.parse import unquote

import nh3

from registry.design.attached_files import PICTURE_ENDINGS, to_attachment_name
from registry.design.note_markup import ATTRIBUTES, TAGS, get_parser, list_undrawn_words, parse_note

MERMAID_CLASS = "language-mermaid"
_WEB_ADDRESS = re.compile(r"https?://|mailto:", re.IGNORECASE)
_SCHEMES = {"http", "https", "mailto", "data"}
_LINK_IN_CONSOLE = re.compile(r"(/integrations/[a-z0-9-]+/design/|(?=#))(?:#(.*))?")
_PICTURE = re.compile(r"""<img\s(?:"[^"]*+"|'[^']*+'|[^"'<>])*+>""", re.IGNORECASE)
_TAG = re.compile(r"<[^>]*>")
_HEADING_WITH_TEXT = re.compile(r"<(h[1-6])>(.*?)</\1>", re.DOTALL)
_HEADING = re.compile(r"<(/?)h([1-6])>")
_TASK = re.compile(r'<li class="task( checked)?">')


def render_note(text: str, addresses: Mapping[str, str], *, heading_level: int, is_in_console: bool = False) -> str:
    """Return the HTML, with headings from `heading_level` on. `addresses` has the URL of each attachment by name.

    Links to headings and to other records only lead somewhere in the console.
    """
    tokens = parse_note(text)
    for token in tokens:
        # The sanitiser lets no input through, so a class carries the tick past it.
        if "checked" in token.meta:
            token.attrSet("class", "task checked" if token.meta.pop("checked") else "task")
    unsafe_html = get_parser().renderer.render(tokens, get_parser().options, {})
    safe_html = nh3.clean(
        _PICTURE.sub(lambda tag: _link_unknown_picture(tag[0], addresses), unsafe_html),
        tags=TAGS,
        attributes=ATTRIBUTES | {"a": {"href", "id", "name"}} if is_in_console else ATTRIBUTES,
        allowed_classes={"code": {MERMAID_CLASS}, "li": {"task", "checked"}},
        attribute_filter=_build_attribute_filter(addresses, is_in_console=is_in_console),
        url_schemes=_SCHEMES,
    )
    safe_html = _TASK.sub(r'<li class="task"><input type="checkbox" disabled\1 aria-label="Done"> ', safe_html)
    if words := list_undrawn_words(text):
        safe_html += f"<p><em>Also in the source of this text:</em> {html.escape(' '.join(words))}</p>"
    levels = sorted({level for _, level in _HEADING.findall(safe_html)})
    safe_html = _HEADING.sub(lambda tag: f"<{tag[1]}h{min(heading_level + levels.index(tag[2]), 6)}>", safe_html)
    if is_in_console:
        safe_html = _HEADING_WITH_TEXT.sub(_add_anchor, safe_html)
    # What scrolls sideways has to be reachable by keyboard.
    safe_html = safe_html.replace("<table>", '<div class="table-wrap" tabindex="0"><table class="table">')
    return safe_html.replace("</table>", "</table></div>").replace("<pre>", '<pre class="code" tabindex="0">')


def build_anchor(heading: str) -> str:
    """Return the ID of a heading, from its text or from a link to it. Wikis only agree on letters and digits."""
    return "heading-" + "".join(filter(str.isalnum, heading.casefold()))


def _add_anchor(heading: re.Match[str]) -> str:
    anchor = build_anchor(html.unescape(_TAG.sub("", heading[2])))
    return f'<{heading[1]} id="{anchor}">{heading[2]}</{heading[1]}>'


def _link_unknown_picture(tag: str, addresses: Mapping[str, str]) -> str:
    """The sanitiser would drop a picture that is no attachment."""
    attributes = {}

    def collect_attribute(tag: str, attribute: str, value: str) -> None:
        attributes[attribute] = value

    nh3.clean(tag, tags={"img"}, attributes=ATTRIBUTES, attribute_filter=collect_attribute, url_schemes=_SCHEMES)
    source = attributes.get("src", "")
    if _find_picture(source, addresses):
        return tag
    label = html.escape(f"Picture: {attributes.get('alt') or to_attachment_name(source) or source[:100]}")
    return f'<a href="{html.escape(source)}">[{label}]</a>'


def _find_picture(reference: str, addresses: Mapping[str, str]) -> str | None:
    name = to_attachment_name(reference)
    return addresses.get(name) if name.lower().endswith(PICTURE_ENDINGS) else None


def _build_attribute_filter(
    addresses: Mapping[str, str], *, is_in_console: bool
) -> Callable[[str, str, str], str | None]:
    def filter_attribute(tag: str, attribute: str, value: str) -> str | None:
        if attribute == "src":
            return _find_picture(value, addresses)
        if attribute in ("id", "name"):
            return build_anchor(value)
        if attribute == "href" and is_in_console and (link := _LINK_IN_CONSOLE.fullmatch(value)):
            return f"{link[1]}#{build_anchor(unquote(link[2]))}" if link[2] else value
        if attribute == "href" and not _WEB_ADDRESS.match(value):
            address = addresses.get(to_attachment_name(value), "")
            return address if address.startswith("/") else None
        # No attribute contains a tag, so that tags can be replaced as text afterwards.
        return value.replace("<", "‹").replace(">", "›")

    return filter_attribute
