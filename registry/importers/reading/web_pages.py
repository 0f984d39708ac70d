"""Converts HTML to Markdown, and lists what doesn't come through."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from bs4 import BeautifulSoup, ParserRejectedMarkup, Tag
from markdownify import MarkdownConverter

from registry.support.html_tables import list_rows, read_number

from . import confluence
from .files import refuse
from .layout_tables import unwrap_layout_tables
from .notation import decode_symbols, format_formula, format_number

MAX_ELEMENTS, MAX_LOSSES, MAX_RULES = 200_000, 200, 1_000
NO_CONTENT = "script, style, head, nav, [role=navigation], #breadcrumbs, .toc-macro, annotation, mspace, .katex-html"
UNSEEN = {"word-del": "A tracked deletion", "word-prompt": "The prompt of an empty field", "word-hidden": "Hidden text"}
LOSSES = UNSEEN | {"word-drawing": "A shape, chart or embedded file", "span": "An icon"}
LIST_STYLES = {"lower-alpha": "a", "upper-alpha": "A", "lower-roman": "i", "upper-roman": "I"}
EMOTICONS = {"(tick)": "✓", "(error)": "✗"}
INDEXES = {"^": str.maketrans("0123456789+-−", "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻"), "_": str.maketrans("0123456789+-−", "₀₁₂₃₄₅₆₇₈₉₊₋₋")}
_WITHOUT_MEANING = re.compile(
    r"\[document\]|html|body|main|section|article|header|footer|aside|div|span|center|font|form|label|button|figure"
    r"|o:p|p|h\d|[uod]l|li|d[td]|t[rdh]|t(?:able|head|body|foot)|col\w*|w?br|[abisu]|em|strong|su[bp]|pre|code|meta|link"
)
"""Elements that mean nothing when they are empty."""
_QUANTITY = re.compile(r"[0-9].{0,30}")
_SPECIAL = re.compile(r"[\\`*<\[]|^[#>]|(?<![^\W_])_|~(?=~)|&(?=#?\w+;)", re.MULTILINE)
_HIDDEN = re.compile(r";(?:display:none|visibility:(?:hidden|collapse)|opacity:[0.]+[;!]|color:transparent)")
_RAISED = re.compile(r";(?:vertical-align:(?:super|top|text-top|[0.]*[1-9])|top:-|bottom:[0.]*[1-9])")
_LOWERED = re.compile(r";(?:vertical-align:(?:sub|bottom|text-bottom|-)|bottom:-|top:[0.]*[1-9])")
_MEANINGFUL = re.compile(f"{_HIDDEN.pattern}|{_RAISED.pattern}|{_LOWERED.pattern}|line-through|font-size|dings|symbol")
_NAME = re.compile(r"[.#]?[\w-]++|\[[\w=-]++\]")
_NO_RULE = re.compile(r"(?s)['\"]|/\*.*?(?:\*/|$)|@media(?! screen ?\{)[^{]{0,200}\{(?:[^{}]*+\{[^{}]*+\})*+")
_CHANGED = re.compile("⟦(?:.{0,200}?⟧(?![,⟧])|.{0,200})")
_ONLY_BOX = re.compile(r"\A([☐☑☒])\s+(?=\S)(?![^\n]*[☐☑☒])")
"""It makes a list item a task. Several boxes in a line are options."""
_LANGUAGE = re.compile(r"(?:language-|lang-|brush: ?)(\w+)|\b(mermaid)\b")


def convert_stored_page(markup: str) -> tuple[str, list[str]]:
    """Convert the storage format of Confluence. Raises InvalidRecord."""
    with _refuse_unreadable(markup):
        page, losses = confluence.convert_storage(markup)
    return convert_html(page, losses)


@contextmanager
def _refuse_unreadable(source: str) -> Iterator[None]:
    if source.count("<") > 2 * MAX_ELEMENTS:
        refuse(f"has more than {MAX_ELEMENTS:,} elements", "Split the document.")
    try:
        yield
    except RecursionError:
        refuse("has elements that are nested too deeply", "Copy the text of the page, and paste it.")
    except ParserRejectedMarkup:
        refuse("is a page that is damaged", "Copy the text of the page, and paste it.")


def convert_html(source: str, earlier_losses: Sequence[str] = ()) -> tuple[str, list[str]]:
    """Return the page without its scripts and menus, and a sentence for each loss. Raises InvalidRecord."""
    with _refuse_unreadable(source):
        # lxml supplies end tags that HTML lets authors omit. Without huge_tree, it would cut off large pictures.
        page = BeautifulSoup(source, "lxml", huge_tree=True)
        title = " ".join(page.title.get_text().split()) if page.title else ""
        confluence.simplify_export(page)
        unwrap_layout_tables(page)
        converter = _Converter(page)
        text = converter.convert_soup(page).replace("\r", "").replace("\x00", "")
    symbols = [f"A symbol is not recognized: “{place}”" for place in re.findall("[\ufffd\ue000-\uf8ff].{0,40}", text)]
    formulas = [f"A formula has no plain spelling, and is changed: “{part}”" for part in _CHANGED.findall(text)]
    losses = list(dict.fromkeys([*earlier_losses, *converter.losses, *symbols, *formulas]))
    losses[MAX_LOSSES:] = ["Further losses are not listed."] if len(losses) > MAX_LOSSES else []
    return f"# {title}\n\n{text}" if title and not page.h1 else text, losses


def _find_language(block: Tag) -> str:
    elements = [block, *block.find_all("code", limit=1)]
    hints = " ".join(str(value) for element in elements for value in element.attrs.values())
    match = _LANGUAGE.search(hints)
    if match is None:
        return ""
    return match[1] or match[2]


def _find_index_sign(node: Tag, style: str) -> str:
    """Return `^` for a superscript, `_` for a subscript, or "".

    CSS offsets are also used for layout, so they only count for text that directly follows a word or number.
    """
    sign = "_" if _LOWERED.search(style) else ""
    if _RAISED.search(style):
        sign = "^"
    if sign and "align:su" not in style:
        before = node.previous_sibling.text[-1:] if node.previous_sibling else ""
        sign = sign if node.name in ("span", "font", "small", "b", "i") and re.match(r"[\w)]", before) else ""
    return {"sup": "^", "sub": "_"}.get(node.name, sign)


def _list_cell_texts(table: Tag) -> list[list[str]]:
    """A number in a merged cell holds for each of its rows and columns, such as staging and production."""
    grid = list_rows(table)
    rows = [[""] * len(cells) for cells in grid]
    for top, cells in enumerate(grid):
        for left, cell in enumerate(cells):
            if cell is None:
                continue
            text = rows[top][left] = str(cell.get("data-markdown", ""))
            if not left or not _QUANTITY.fullmatch(text):
                continue
            for row in rows[top : top + read_number(cell, "rowspan")]:
                for column in range(left, min(left + read_number(cell, "colspan"), len(row))):
                    row[column] = text
    return rows


class _Converter(MarkdownConverter):
    """Keeps each cell in its column, and pictures wherever they are."""

    convert_s = convert_del = convert_tr = None
    convert_summary = convert_header = convert_footer = convert_aside = MarkdownConverter.convert_div  # type: ignore[attr-defined]

    def __init__(self, page: BeautifulSoup) -> None:
        # Wrapping without a width turns the line ends of the source into spaces.
        super().__init__(heading_style="atx", code_language_callback=_find_language, wrap=True, wrap_width=None)
        self.losses: list[str] = []
        self.markers: dict[int, str] = {}
        """By depth, the marker of the last list item."""
        self.skipped = set(map(id, page.select(NO_CONTENT)))
        self.rules: list[tuple[set[str], set[str], str]] = []
        """Each CSS rule as the names that an element needs, those that its ancestors need, and the declarations."""
        sheets = "".join(sheet.get_text() for sheet in page.select("style:not([media=print])"))
        for selectors, declarations in re.findall(r"(?<![^{};])([^{};]*+)\{([^{}]*+)", _NO_RULE.sub("", sheets)):
            settings = (f";{setting[:60]};" for setting in "".join(declarations.lower().split()).split(";"))
            style = "".join(filter(_MEANINGFUL.search, settings))[:300]
            for selector in map(str.strip, selectors.split(",")) if style else ():
                # Only the names of the element and of those around it count, because a full match can take very long.
                *outer, own = re.split(r"[\s>]+", selector)
                if len(self.rules) < MAX_RULES and re.fullmatch(rf"(?:{_NAME.pattern}|[\s>*]){{1,20}}", selector):
                    self.rules.append((set(_NAME.findall(own)), set(_NAME.findall(" ".join(outer))), style))
                elif not re.search(":(?::|before|after|hover)", selector) and re.search("none|hidden|through", style):
                    self.losses[:] = [f"Some rules that may hide or strike text are not read: “{selector[:200]}”"]
        self.outer_names = {name for _, outer, _ in self.rules for name in outer if name[0] in ".#["}

    def process_tag(self, node: Tag, parent_tags: Any = None) -> str:
        """Whatever yields no text, or has an address that isn't in its text, is a loss, whichever element it is."""
        if id(node) in self.skipped:
            return ""
        classes = node.get_attribute_list("class")
        names = {node.name, f"#{node.get('id')}", *(f".{name}" for name in classes)}
        names.update(*((f"[{name}]", f"[{name}={setting}]") for name, setting in node.attrs.items()))
        styles = [style for own, outer, style in self.rules if own <= names and outer <= parent_tags]
        style = "".join(f"{''.join(styles[-20:])};{node.get('style', '')};".lower().split())
        # Some pages hide their body until a script has run.
        is_hidden = node.name not in ("html", "body") and (node.has_attr("hidden") or _HIDDEN.search(style))
        is_dropped = is_hidden or node.name in ("svg", "template", "noscript", "mphantom", *UNSEEN)
        first_loss = len(self.losses)
        text = "" if is_dropped else self.convert_element(node, style, parent_tags | (names & self.outer_names))
        address = "" if node.name == "img" else str(node.get("src") or node.get("data") or "")
        is_icon = node.name in ("span", "i", "div") and re.search(r"icon|\bfa-|check", " ".join(classes))
        has_meaning = is_icon or not _WITHOUT_MEANING.fullmatch(node.name) or (is_dropped and node.text.strip())
        if address not in text or (has_meaning and not text):
            name = "Hidden text" if is_hidden else LOSSES.get(node.name)
            quote = " ".join((address or node.text or str(node.get("title") or " ".join(classes))).split())[:300]
            loss = f"{name or f'The element <{node.name}>'} is not imported"
            self.losses[first_loss:] = [f"{loss}: “{quote}”" if quote else f"{loss}."]
        elif node.name in ("word-ins", "ins") and text.strip():
            self.losses.append(f"A tracked insertion is read as if it was accepted: “{node.text.strip()[:200]}”")
        return text

    def convert_element(self, node: Tag, style: str, parent_tags: set[str]) -> str:
        if "math" in parent_tags:
            operands = [self.process_tag(child, parent_tags) for child in node.find_all(recursive=False)]
            name = "stack" if re.fullmatch(r"[0.]+\D*", str(node.get("linethickness"))) else node.name
            formula = format_formula(name, operands or [node.text.strip()])
            return self.escape(formula, ()) if node.parent and node.parent.name == "math" else formula
        box = re.search(r"checkbox-(on|off)\b|aria-checked': '(true|false)", str(node.attrs))
        if box and not node.text.strip() and not node.input:
            return "☒ " if box[1] == "on" or box[2] == "true" else "☐ "
        if (font := re.search(r"family:\W?(w\w+dings\d?|symbol)\b", style)) and node.text.strip():
            return decode_symbols(node.text.strip(), font[1])
        # This is passed down to each text, because Markdown can't strike several paragraphs or cells at once.
        struck = {"struck"} if node.name in ("s", "del", "strike") or "line-through" in style else set()
        tags = (parent_tags - {"_inline"}) | struck
        # So is a size of zero, which inner elements can replace.
        for size in re.findall(r";font(?:-size)?:([0.]+(?![\d.])|[\d.]+(?:p[xt]|rem))", style):
            tags = tags - {"sizeless"} if size.strip("0.") else tags | {"sizeless"}
        text = str(super().process_tag(node, tags))  # type: ignore[misc]
        if not (sign := _find_index_sign(node, style)):
            return text
        if re.fullmatch(r"[-+−\d\s]*", text):
            return text.translate(INDEXES[sign])
        # Footnote marks, ® and the end of 1st need no sign.
        return text if re.fullmatch(r"\W*|\W*\[.*|st|nd|rd|th", text.strip()) else f"{sign}({text})"

    def process_text(self, node: Any, parent_tags: Any = None) -> str:
        text = str(super().process_text(node, parent_tags))  # type: ignore[misc]
        if text.strip() and "sizeless" in parent_tags:
            self.losses.append(f"Hidden text is not imported: “{node.strip()[:300]}”")
            return ""
        if text.strip() and "li" not in parent_tags:
            self.markers.clear()
        return text.replace(text.strip(), f"~~{text.strip()}~~") if "struck" in parent_tags and text.strip() else text

    def escape(self, text: str, parent_tags: Any) -> str:
        return _SPECIAL.sub(r"\\\g<0>", text)

    def convert_input(self, element: Tag, text: str, parent_tags: Any) -> str:
        if (kind := str(element.get("type", "text")).lower()) in ("checkbox", "radio"):
            return "☒ " if element.has_attr("checked") else "☐ "
        return "" if kind in ("hidden", "password") else self.escape(str(element.get("value", "")), ())

    def convert_select(self, element: Tag, text: str, parent_tags: Any) -> str:
        return self.escape(", ".join(option.text for option in element.select("option[selected]")), ())

    def convert_img(self, element: Tag, text: str, parent_tags: Any) -> str:
        description = self.escape(" ".join(str(element.get("alt", "")).split()), parent_tags).replace("]", "\\]")
        address = re.sub(r"[\s()]", lambda match: f"%{ord(match[0]):02X}", str(element.get("src", "")))
        return EMOTICONS.get(description) or (f"![{description}]({address})" if address else description)

    def convert_a(self, element: Tag, text: str, parent_tags: Any) -> str:
        """Links within the page have no target in a note. Wikis put one with a sign such as ¶ beside each heading."""
        if str(element.get("href", "")).startswith("#"):
            return "" if text.strip() in ("¶", "§", "\\#", "🔗", "↑", "↩", "↩︎") else text
        return str(super().convert_a(element, text, parent_tags))  # type: ignore[misc]

    def convert_hN(self, level: int, element: Tag, text: str, parent_tags: Any) -> str:
        marks = "" if "table" in parent_tags else "#" * min(level, 6)
        title = " ".join(re.sub(r"(?<!\\)\*\*", "", text).split())
        return f"\n\n{marks} {title}\n\n" if title else ""

    def convert_li(self, element: Tag, text: str, parent_tags: Any) -> str:
        """The next number and the last marker are kept, so that an item needn't count those before it."""
        parent: Any = element.parent
        if parent.has_attr("reversed") and not parent.has_attr("start"):
            parent["start"] = str(len(parent.find_all("li", recursive=False)))
        number = read_number(element, "value", read_number(parent, "start"))
        parent["start"] = str(number - 1 if parent.has_attr("reversed") else number + 1)
        depth = len(element.find_parents(("ul", "ol")))
        styles = (letter for name, letter in LIST_STYLES.items() if name in parent.get("style", ""))
        label = f"{format_number(number, next(styles, parent.get('type', '')))}." if parent.name == "ol" else ""
        if "inline-task-list" in parent.get_attribute_list("class"):
            label = "☒" if "checked" in element.get_attribute_list("class") else "☐"
        label, marker, previous = str(element.get("data-label", label)), "-", self.markers.get(depth, "-")
        if re.fullmatch(r"[0-9]{1,9}[.)]", label):
            # Markdown ignores all numbers but the first, unless another sign behind the number starts a new list.
            is_next = previous[:-1] == str(int(label[:-1]) - 1)
            sign = previous[-1] if is_next else {".": ")", ")": "."}.get(previous[-1], label[-1])
            marker, label = label[:-1] + sign, ""
        self.markers = {level: self.markers.get(level, "-") for level in range(depth)} | {depth: marker}
        content = f"{self.escape(label, ())} {text.strip()}".strip()
        content = _ONLY_BOX.sub(lambda box: "[ ] " if box[1] == "☐" else "[x] ", content)
        content = textwrap.indent(content, " " * (len(marker) + 1)).strip()
        return f"{marker} {content}\n" if content or marker != "-" else "\n"

    def convert_list(self, element: Tag, text: str, parent_tags: Any) -> str:
        """Word and some editors put an inner list beside its item. Only a list from 1 may follow text directly."""
        marker = self.markers.get(len(element.find_parents(("ul", "ol"))), "-")
        items = textwrap.indent(text, " " * (len(marker) + 1) if element.css.match(":is(ul, ol) > *") else "")
        is_tight = parent_tags & {"ul", "ol"} and text.startswith(("- ", "1. ", "1) "))
        return f"\n{items}" if is_tight else f"\n\n{items}\n"

    convert_ul = convert_ol = convert_list

    def convert_pre(self, element: Tag, text: str, parent_tags: Any) -> str:
        if "table" in parent_tags:
            return f"\n{self.escape(text, ())}\n"
        fenced = str(super().convert_pre(element, text, parent_tags))  # type: ignore[misc]
        more_ticks = "`" * (max(map(len, re.findall("`{3,}", text)), default=2) - 2)
        return fenced and f"\n\n{more_ticks}{fenced.strip()}{more_ticks}\n\n"

    def convert_td(self, element: Tag, text: str, parent_tags: Any) -> str:
        lines = (line.rstrip() for line in text.strip(" \n").split("\n") if line.strip())
        cell = "<br>".join(re.sub("^  +", lambda indent: "\xa0" * len(indent[0]), line) for line in lines)
        element["data-markdown"] = re.sub(r"\\?\|", r"\\|", cell)
        return ""

    convert_th = convert_td

    def convert_table(self, element: Tag, text: str, parent_tags: Any) -> str:
        """`text` is what stands outside the cells, such as the caption."""
        rows = _list_cell_texts(element)
        if "table" in parent_tags or not rows:
            return "\n".join((f"\n{text}", *(" | ".join(cells) for cells in rows), ""))
        head, *body = rows
        lines = (f"| {' | '.join(cells)} |" for cells in (head, ["---"] * len(head), *body))
        return f"\n\n{text.strip()}\n\n" + "\n".join(lines) + "\n\n"
