"""Works out what Word doesn't store with the text: inherited formatting, levels of headings, and automatic numbers."""

import functools
import re
from xml.etree.ElementTree import Element

from .notation import decode_symbols, format_number

NUMBER_STYLES = {"lowerLetter": "a", "upperLetter": "A", "lowerRoman": "i", "upperRoman": "I", "decimalZero": "01"}
_HEADING = re.compile(r"(?:heading|überschrift|titre|t[ií]t[uo]lo|kop|заголовок|标题|見出し) ?([1-9])$", re.IGNORECASE)
Properties = dict[str, str]


def read_properties(element: Element | None, *paths: str) -> Properties:
    """Return the values below these paths by name. That of a font is its name, and a switch without a value is on."""
    children = (child for path in paths if element is not None for child in element.iterfind(f"{path}/*"))
    return {child.tag: child.get("val", child.get("ascii", "1")) for child in children}


class Styles:
    """The styles and lists of a document. It counts the paragraphs that it is asked about."""

    def __init__(self, styles: Element, numbering: Element, document: Element) -> None:
        self._styles = {style.get("styleId"): style for style in styles.iter("style")}
        self._lists = {definition.get("numId"): definition for definition in numbering.iter("num")}
        self._schemes = {scheme.get("abstractNumId"): scheme for scheme in numbering.iter("abstractNum")}
        # The field for the table of contents names further styles of headings. With \c, it lists figures.
        fields = "".join(field.text or "" for field in document.iter("instrText"))
        self._contents = ",".join(re.findall(r'\\t "([^"]{1,999})"(?! *\\c)', fields)[:9])
        self._counters: dict[str, dict[int, int]] = {}
        self.resolve, self._find_list = functools.cache(self._resolve), functools.cache(self._read_list)

    def count(self, paragraph: Properties) -> str | None:
        """Return the number of the next paragraph as Word shows it, "" for a plain bullet, or None outside of lists."""
        scheme_id, levels = self._find_list(paragraph.get("numId", ""))
        depth = int(paragraph.get("ilvl", 0))
        if not scheme_id or not 0 <= depth < len(levels):
            return None
        # Lists with the same scheme continue each other, unless one begins with a start of its own.
        counters = self._counters.setdefault(scheme_id, {})
        if start := levels[depth].pop("startOverride", None):
            counters[depth] = int(start) - 1
        label = levels[depth].get("lvlText", "")[:200]
        # This level counts on, the outer ones keep their numbers, and the inner ones usually restart.
        for number, level in enumerate(levels):
            if number <= depth:
                is_counted = number in counters
                counters[number] = counters[number] + (number == depth) if is_counted else int(level.get("start", 0))
                style = "" if "isLgl" in levels[depth] else NUMBER_STYLES.get(level.get("numFmt", ""), "")
                label = label.replace(f"%{number + 1}", format_number(counters[number], style))
            elif depth < int(level.get("lvlRestart", number)):
                counters.pop(number, None)
        if levels[depth].get("numFmt") == "bullet":
            return re.sub("[^☐☑☒✓✔✗✘]", "", decode_symbols(label, levels[depth].get("rFonts", "")))
        return label.strip() or None

    def _resolve(self, style_id: str) -> Properties:
        """Return the properties of a style, with those that it inherits."""
        # Removing the style ends a circle of styles that are based on each other.
        own = read_properties(self._styles.pop(style_id, None), ".", "pPr", "pPr/numPr", "rPr")
        name = own.setdefault("name", style_id)
        heading = _HEADING.search(name) or re.search(rf"(?:^|[,;]) ?{re.escape(name)}[,;] ?([1-9])", self._contents)
        level = {"outlineLvl": str(int(heading[1]) - 1)} if heading else {}
        return (self.resolve(own["basedOn"]) if "basedOn" in own else {}) | own | level

    def _read_list(self, list_id: str) -> tuple[str, list[Properties]]:
        """Return the ID of a list's scheme, and its nine levels."""
        scheme_id = read_properties(self._lists.get(list_id), ".").get("abstractNumId", "")
        if link := read_properties(self._schemes.get(scheme_id), ".").get("numStyleLink"):
            scheme_id = self._find_list(self.resolve(link).get("numId", ""))[0]
        levels = []
        for number in range(9):
            level, override = f"lvl[@ilvl='{number}']", f"lvlOverride[@ilvl='{number}']"
            inherited = read_properties(self._schemes.get(scheme_id), level, f"{level}/rPr")
            levels.append(inherited | read_properties(self._lists.get(list_id), override, f"{override}/lvl"))
        return scheme_id, levels
