"""Converts a Word document to HTML. An element that has no rule becomes <word-NAME>, so that its loss is noticed."""

import base64
import re
from html import escape
from xml.etree.ElementTree import Element, ParseError

from defusedxml import DTDForbidden, ElementTree

from . import archives
from .files import MAX_FILE_SIZE, refuse
from .notation import decode_symbols, format_formula
from .word_styles import Properties, Styles, read_properties

MAIN_PART = "word/document.xml"
MAX_TEXT_SIZE = 12_000_000
"""The maximum size of the XML in bytes, which is enough for about 500 pages."""
APPENDICES = {"Footnotes and comments": "footnotes|endnotes|comments", "Page headers and footers": r"(head|foot)er\d*"}
PARAGRAPH_TAGS = {"title": "h1", "table of figures": "nav"} | {f"toc {level}": "nav" for level in range(1, 10)}
PARAGRAPH_TAGS |= dict.fromkeys(("code", "source code", "html preformatted", "preformatted text", "macro"), "pre")
RUN_TAGS = {"i": "i", "b": "b", "strike": "s", "dstrike": "s", "superscript": "sup", "subscript": "sub"}
CHARACTERS = {"tab": "\t", "ptab": "\t", "br": "<br>", "cr": "<br>", "noBreakHyphen": "-", "softHyphen": ""}
WRAPPERS = {"tbl": "<table>{}</table>", "del": "<word-del>{}</word-del>", "ins": "<word-ins>{}</word-ins>"}
ON = ("1", "true", "on")
_OFFSET = re.compile(r"(-?)(?:[3-9]|[1-9]\d|2[.p])")
"""At least three half points. Less only adjusts the line."""
_TYPED_MARKER = re.compile(r"([•☐☒]|[0-9]{1,9}\.)\t")
"""Before a hanging indent, it begins a list item. The registry's own export writes lists in this way."""
_WITHOUT_MEANING = re.compile(
    r".*(?:Pr|PrEx|Ref|Start|End|[sS]eparator)|tblGrid|background|proofErr|moveFrom|lastRen.*"
)
"""Formatting, bookmarks, page breaks, and the former place of moved text."""


def convert_word(content: bytes) -> str:
    """Return the document with its pictures as data URLs. Raises InvalidRecord."""
    parts = archives.unpack(content)
    if (size := sum(len(part) for name, part in parts.items() if name.endswith((".xml", ".rels")))) > MAX_TEXT_SIZE:
        refuse(f"has {size:,} bytes of text and formatting; the limit is {MAX_TEXT_SIZE:,}", "Split the document.")
    try:
        writer = _Writer(parts)
        page = writer.write_part(MAIN_PART)
        for title, pattern in APPENDICES.items():
            texts = (writer.write_part(name) for name in sorted(parts) if re.fullmatch(rf"word/({pattern})\.xml", name))
            appendix = "".join(dict.fromkeys(text for text in texts if re.search(r"<img|<word|>[^<]*[^<\s\d]", text)))
            page += f"<h2>{title}</h2>{appendix}" if appendix else ""
    except DTDForbidden:
        refuse("is a Word document with a document type definition", "Open it in Word, and save it again.")
    except ParseError, LookupError, ValueError, OverflowError, RecursionError:
        refuse("is a Word document that is damaged", "Open it in Word, and save it again.")
    # Word has no element around a list of up to nine levels, or around code, and divides formatted text at will.
    for _ in range(9):
        page = re.sub(r"</(ul|[bis]|su[bp]|word-(?:hidden|del|ins|prompt))><\1>", "", page)
    return page.replace("</pre><pre>", "\n").replace("</h1><h1>", " ")


class _Writer:
    def __init__(self, parts: dict[str, bytes]) -> None:
        self.parts = parts
        self.styles = Styles(self.parse("word/styles.xml"), self.parse("word/numbering.xml"), self.parse(MAIN_PART))
        self.note_numbers: dict[str, dict[str, int]] = {"footnote": {}, "endnote": {}, "comment": {}}
        self.text_boxes = ""
        self.size_left = 2 * MAX_FILE_SIZE  # One picture can be shown any number of times.

    def parse(self, name: str) -> Element:
        """Return a part without namespaces, which differ between versions of the format."""
        root: Element = ElementTree.fromstring(self.parts.get(name, b"<none/>"), forbid_dtd=True)
        for element in root.iter():
            element.tag = element.tag.rpartition("}")[2]
            element.attrib = {key.rpartition("}")[2]: value for key, value in element.items()}
        # The runs of a prompt are marked, because its control may span cells, which have to stay.
        for control in root.iter("sdt"):
            for run in control.iter("r") if read_properties(control, "sdtPr").get("showingPlcHdr") in ON else ():
                run.set("is prompt", "1")
        return root

    def write_part(self, name: str) -> str:
        links = self.parse(f"{name.replace('/', '/_rels/')}.rels")
        self.targets = {link.get("Id"): link.get("Target", "") for link in links}
        return self.write_children(self.parse(name), {})

    def write_children(self, parent: Element, properties: Properties) -> str:
        return "".join(self.write(child, properties) for child in parent)

    def write(self, element: Element, properties: Properties) -> str:
        match name := element.tag:
            case _ if name in CHARACTERS or _WITHOUT_MEANING.fullmatch(name):
                return CHARACTERS.get(name, "")
            case "p":
                return self.write_paragraph(element)
            case "r":
                return self.write_run(element, properties)
            case "t" | "delText" | "sym":
                text = chr(int(element.attrib["char"], 16)) if name == "sym" else element.text
                return escape(decode_symbols(text or "", element.get("font") or properties.get("rFonts", "")))
            case "fldChar" | "instrText":
                return _write_field(element)
            case "drawing" | "pict" | "object":
                return self.write_drawing(element)
            case "AlternateContent":
                return self.write_children(element[-1], properties)
            case "oMath":
                return escape(_write_formula(element))
        return self.wrap(element, name, self.write_children(element, properties))

    def wrap(self, element: Element, name: str, content: str) -> str:
        if name in ("tr", "tc"):
            grid = read_properties(element, f"{name}Pr")
            gap = f'<td colspan="{int(grid["gridBefore"])}"></td>' if int(grid.get("gridBefore", 0)) else ""
            cell = f'<td colspan="{int(grid.get("gridSpan", 1))}">{content}</td>'
            return f"<tr>{gap}{content}</tr>" if name == "tr" else cell
        if name == "hyperlink" and (address := self.targets.get(element.get("id"))):
            address += f"#{element.get('anchor', '')}".removesuffix("#")
            return f'<a href="{escape(address)}">{content}</a>'
        if name == "fldSimple" and (address := _find_field_link(element.get("instr", ""))):
            return f'<a href="{escape(address)}">{content}</a>'
        if (kind := name.removesuffix("Reference")) in self.note_numbers and not element.get("type"):
            numbers = self.note_numbers[kind]
            label = f"[{kind} {numbers.setdefault(element.attrib['id'], len(numbers) + 1)}]"
            return f"<p>{label} {escape(element.get('author', ''))}</p>{content}" if content else label
        is_known = content or len(element) or "PAGE" in element.get("instr", "")
        return WRAPPERS.get(name, "{}").format(content) if is_known else f"<word-{name}></word-{name}>"

    def write_paragraph(self, paragraph: Element) -> str:
        own = read_properties(paragraph, "pPr", "pPr/numPr")
        properties = self.styles.resolve(own.get("pStyle", "")) | own
        mark = properties | read_properties(paragraph, "pPr/rPr")
        label = None if mark.keys() & {"del", "moveFrom"} or mark.get("vanish") in ON else self.styles.count(properties)
        content = self.write_children(paragraph, properties)
        boxes, self.text_boxes = self.text_boxes, ""
        level = int(properties.get("outlineLvl", 9))
        tag = PARAGRAPH_TAGS.get(properties["name"].lower(), f"h{min(level + 2, 6)}" if level < 9 else "p")
        depth = int(properties.get("ilvl", 0)) + 1
        indent = paragraph.find("pPr/ind[@left][@hanging]")
        if label is None and tag == "p" and indent is not None and (marker := _TYPED_MARKER.match(content)):
            label, content = marker[1].strip("•"), content[marker.end() :]
            depth = _count_indents(indent)
        if label is not None and tag == "p":
            return f'{"<ul>" * depth}<li data-label="{escape(label)}">{content}</li>{"</ul>" * depth}{boxes}'
        content = re.sub(r"^(?:  )+", lambda indent: "\xa0" * len(indent[0]), content) if tag == "p" else content
        return f"<{tag}>{escape(f'{label} ') if label else ''}{content}</{tag}>{boxes}"

    def write_run(self, run: Element, inherited: Properties) -> str:
        own = read_properties(run, "rPr")
        # Bold text marks a chosen option, which a bold style of the whole paragraph doesn't.
        properties = inherited | {"b": "0", "i": "0", "position": "0"} | self.styles.resolve(own.get("rStyle", ""))
        properties |= own
        if (offset := _OFFSET.match(properties["position"])) and "script" not in properties.get("vertAlign", ""):
            properties["vertAlign"] = "subscript" if offset[1] else "superscript"
        content = self.write_children(run, properties)
        for name, tag in RUN_TAGS.items():
            if (properties.get(name) in ON or name == properties.get("vertAlign")) and run.find("t") is not None:
                content = f"<{tag}>{content}</{tag}>"
        prompt_wrapper = "word-prompt" if run.get("is prompt") else ""
        wrapper = "word-hidden" if properties.get("vanish") in ON else prompt_wrapper
        return f"<{wrapper}>{content}</{wrapper}>" if wrapper and content else content

    def write_drawing(self, drawing: Element) -> str:
        """Pictures and the text of text boxes are kept. Shapes, charts and embedded files are not."""
        for box in drawing.findall(".//txbxContent"):
            self.text_boxes += self.write_children(box, {})
            box.clear()
        description = escape("".join(part.get("descr", "") for part in drawing.iter("docPr")))
        pictures = []
        for picture in (*drawing.iter("blip"), *drawing.iter("imagedata")):
            target = self.targets.get(picture.get("embed") or picture.get("id") or picture.get("link"), "")
            if self.size_left > 0 and (content := self.parts.get(f"word/{target.removeprefix('/word/')}")):
                target = f"data:image/{target.rpartition('.')[2].lower()};base64,{base64.b64encode(content).decode()}"
            self.size_left -= len(target)
            pictures += [f'<img alt="{description}" src="{escape(target)}">'] if self.size_left > 0 else []
        is_picture = len(pictures) == 1 and drawing.tag != "object" and drawing.find(".//group") is None
        return "".join(pictures) + ("" if is_picture else f'<word-drawing title="{description}"></word-drawing>')


def _count_indents(indent: Element) -> int:
    left, step = indent.attrib["left"], indent.attrib["hanging"]
    if not (left.isdecimal() and step.isdecimal() and int(step)):
        return 1
    return min(max(round(int(left) / int(step)), 1), 9)


def _write_field(element: Element) -> str:
    """The result of a field is ordinary text, except for links and the controls of old forms."""
    control = read_properties(element, "ffData/checkBox", "ffData/ddList")
    if choices := element.findall(".//listEntry"):
        return escape(choices[int(control.get("result", control.get("default", 0)))].attrib["val"])
    if element.find("ffData/checkBox") is not None:
        return "☒" if control.get("checked", control.get("default")) in ON else "☐"
    if address := _find_field_link(element.text or ""):
        return f'<a href="{escape(address)}">'
    return "</a>" if element.get("fldCharType") == "end" else ""


def _find_field_link(instruction: str) -> str:
    link = re.search(r'(?:https?://|mailto:)[^"\s]+', instruction)
    if link is None:
        return ""
    if anchor := re.search(r'\\l "([^"]+)"', instruction):
        return f"{link[0]}#{anchor[1]}"
    return link[0]


def _write_formula(element: Element) -> str:
    if element.tag in ("r", "del"):
        return element.findtext("t", "")
    operands = [_write_formula(child) for child in element if not _WITHOUT_MEANING.fullmatch(child.tag)]
    signs = read_properties(element, f"{element.tag}Pr")
    if element.tag == "d":
        return signs.get("begChr", "(") + signs.get("sepChr", "|").join(operands) + signs.get("endChr", ")")
    name = "stack" if signs.get("type") == "noBar" else element.tag.lower()
    return signs.get("chr", "∫" if name == "nary" else "") + format_formula(name, operands)
