"""Writes SVG. The width of text is estimated without a font, which is sufficient to lay out diagrams on the server."""

import functools
import html
import re
from dataclasses import dataclass, replace
from xml.sax.saxutils import escape

# Widths in thousandths of the font size. They are rather large estimates for a common sans-serif font.
_NARROW = dict.fromkeys("ijl.,:;'|!`", 300) | dict.fromkeys("frtI()[]{}-/ ·", 400)
_WIDE = dict.fromkeys("mwMW@%…→—", 930) | dict.fromkeys("ABCDEFGHKNOPQRSUVXYZ&#", 720) | {"_": 560}
_WIDTHS = _NARROW | _WIDE
_OTHER_LATIN = 590
_OTHER = 1_050
_BOLD = 1.12


@functools.lru_cache(maxsize=4_096)
def measure_width(text: str, size: float, *, bold: bool = False) -> float:
    """Return the width of one line of `text` in pixels at font size `size`."""
    thousandths = sum(_WIDTHS.get(character, _OTHER_LATIN if character < "\u2000" else _OTHER) for character in text)
    return thousandths * size / 1_000 * (_BOLD if bold else 1)


def truncate_to_width(text: str, max_width: float, size: float, *, bold: bool = False) -> str:
    """Return `text`, cut off with an ellipsis if it is wider than `max_width` pixels."""
    if measure_width(text, size, bold=bold) <= max_width:
        return text
    prefix = text
    while prefix and measure_width(prefix + "…", size, bold=bold) > max_width:
        prefix = prefix[:-1]
    return prefix.rstrip(" .-_·") + "…"


@dataclass(frozen=True, slots=True)
class Text:
    """One line of text, with its CSS class and its font size."""

    text: str
    css: str
    size: float
    bold: bool = False

    @property
    def width(self) -> float:
        return measure_width(self.text, self.size, bold=self.bold)

    def wrap(self, max_width: float) -> list[Text]:
        """Break the line after spaces, dots, hyphens and the like. A single word may remain too wide."""
        if self.width <= max_width:
            return [self]
        lines = [""]
        for word in re.split("(?<=[ ./_-])(?=.)", self.text):
            if lines[-1] and measure_width((lines[-1] + word).rstrip(), self.size, bold=self.bold) > max_width:
                lines.append("")
            lines[-1] += word
        return [replace(self, text=line.rstrip()) for line in lines]

    def render_at(self, x: float, y: float, max_width: float = float("inf"), anchor: str = "middle") -> str:
        """Return this line as SVG with its baseline at `y`. Text that is cut off has the full text as a tooltip."""
        label = truncate_to_width(self.text, max_width, self.size, bold=self.bold)
        title = f"<title>{escape_xml(self.text)}</title>" if label != self.text else ""
        weight = ' font-weight="600"' if self.bold else ""
        place = f'{format_attributes(x=x, y=y)} text-anchor="{anchor}" font-size="{format_coord(self.size)}"'
        return f'<text class="{self.css}" {place}{weight}>{title}{escape_xml(label)}</text>'


def list_truncated_labels(svg: str) -> list[str]:
    """Return the full text of each line that `Text.render_at` has cut off, once."""
    tooltips = re.findall("<text [^>]*><title>([^<]*)", svg)
    return list(dict.fromkeys(map(html.unescape, tooltips)))


def escape_xml(text: str) -> str:
    return escape(text, {'"': "&quot;"})


def format_coord(value: float) -> str:
    """Format a coordinate without unnecessary digits."""
    return f"{value:.1f}".rstrip("0").rstrip(".")


def format_coords(*values: float) -> str:
    return " ".join(map(format_coord, values))


def format_attributes(**values: float) -> str:
    return " ".join(f'{name}="{format_coord(value)}"' for name, value in values.items())


def render_svg(css: str, size: tuple[float, float], title: str, description: str, body: str) -> str:
    """Return a complete SVG with a title and a description."""
    width, height = format_coord(size[0]), format_coord(size[1])
    place = f'viewBox="0 0 {width} {height}" width="{width}" height="{height}"'
    start = f'<svg xmlns="http://www.w3.org/2000/svg" class="{css}" role="img" {place} fill="currentColor">'
    return f"{start}<title>{escape_xml(title)}</title><desc>{escape_xml(description)}</desc>{body}</svg>"


def render_rect(css: str, x: float, y: float, width: float, height: float, *, radius: float) -> str:
    place = format_attributes(x=x, y=y, width=width, height=height, rx=radius)
    return f'<rect class="{css}" {place} fill="none" stroke="currentColor"/>'


def render_path(data: str, css: str) -> str:
    """Return an SVG path, which has the color of the text if there is no stylesheet."""
    return f'<path class="{css}" d="{data}" fill="none" stroke="currentColor"/>'
