"""Converts HTML to Markdown."""

import re
from typing import Any

from bs4 import BeautifulSoup, Tag
from markdownify import MarkdownConverter

from registry.formats.html_tables import list_rows

from .files import refuse

MAX_ELEMENTS = 200_000
NO_CONTENT = "script, style, noscript, template, nav, head, [role=navigation]"
_SPECIAL = re.compile(r"[\\`*<\[]|^(?:#|~(?=~~))|&(?=#?\w+;)", re.MULTILINE)
_LANGUAGE = re.compile(r"(?:language-|lang-|brush: ?)(\w+)|\b(mermaid)\b")


def convert_html(source: str | bytes) -> str:
    """Return the page without its scripts and menus. Raises InvalidRecord."""
    if (source.count(b"<") if isinstance(source, bytes) else source.count("<")) > 2 * MAX_ELEMENTS:
        refuse(f"has more than {MAX_ELEMENTS:,} elements", "Split the document.")
    try:
        # lxml supplies end tags that HTML lets authors omit. Without huge_tree, it would cut off large pictures.
        page = BeautifulSoup(source, "lxml", huge_tree=True)
        title = page.title.get_text(" ", strip=True) if page.title else ""
        for element in page.select(NO_CONTENT):
            element.extract()
        text = _Converter(heading_style="atx", bullets="-", code_language_callback=_find_language).convert_soup(page)
    except RecursionError:
        refuse("has elements that are nested too deeply", "Copy the text of the page, and paste it.")
    return f"# {title}\n\n{text}" if title and not page.h1 else text


def _find_language(block: Tag) -> str:
    elements = [block, *block.find_all("code", limit=1)]
    hints = " ".join(str(value) for element in elements for value in element.attrs.values())
    match = _LANGUAGE.search(hints)
    return match[1] or match[2] if match else ""


class _Converter(MarkdownConverter):
    """Keeps each cell in its column, and pictures wherever they are."""

    def escape(self, text: str, parent_tags: Any) -> str:
        return _SPECIAL.sub(r"\\\g<0>", text)

    def convert_img(self, element: Tag, text: str, parent_tags: Any) -> str:
        description = self.escape(" ".join(str(element.get("alt", "")).split()), parent_tags).replace("]", "\\]")
        address = re.sub(r"[\s()]", lambda match: f"%{ord(match[0]):02X}", str(element.get("src", "")))
        return f"![{description}]({address})" if address else description

    def convert_a(self, element: Tag, text: str, parent_tags: Any) -> str:
        """Links within the page have no target in a note. Wikis put one with a sign such as ¶ beside each heading."""
        if str(element.get("href", "")).startswith("#"):
            return text if any(map(str.isalnum, text)) else ""
        return str(super().convert_a(element, text, parent_tags))  # type: ignore[misc]

    def convert_hN(self, level: int, element: Tag, text: str, parent_tags: Any) -> str:
        return str(super().convert_hN(level, element, text, parent_tags)) if text.strip() else ""  # type: ignore[misc]

    def convert_td(self, element: Tag, text: str, parent_tags: Any) -> str:
        element["data-markdown"] = " ".join(text.split()).replace("|", "\\|")
        return ""

    convert_th = convert_td

    def convert_tr(self, element: Tag, text: str, parent_tags: Any) -> str:
        return ""

    def convert_table(self, element: Tag, text: str, parent_tags: Any) -> str:
        """`text` is what stands outside the cells, such as the caption."""
        rows = [[str(cell.get("data-markdown", "")) if cell else "" for cell in row] for row in list_rows(element)]
        if "table" in parent_tags or not rows:
            return f" {text} " + "; ".join(", ".join(filter(None, cells)) for cells in rows)
        head, *body = rows
        lines = (f"| {' | '.join(cells)} |" for cells in (head, ["---"] * len(head), *body))
        return f"\n\n{text.strip()}\n\n" + "\n".join(lines) + "\n\n"
