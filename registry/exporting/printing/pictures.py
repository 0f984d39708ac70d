"""Prepares attached pictures and diagrams for a page."""

import html
import io
import json
import re
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from functools import cache

from PIL import Image, ImageOps

from registry.design.attached_files import DOWNLOAD, SVG, detect_media_type
from registry.design.record.characters import reveal_hidden

from ..html_page import CSS
from ..svg_text import list_truncated_labels
from .blocks import PORTRAIT_MM, SIDEWAYS_MM, Block, build_code, build_paragraph
from .typesetting import TypesettingError, compile_source

MM_PER_PIXEL = 25.4 / 96
MIN_PORTRAIT_SCALE = 0.75
"""A diagram that would be smaller than this gets a sideways page, if it is larger there."""
MIN_FLAT_SCALE = 0.55
"""The same for a diagram that would fill less than half of that page."""
MAX_PIXELS = 2_200
MAX_DRAWING_SECONDS, MAX_DRAWING_BYTES = 20, 1 << 30
FONT = "text{font-family:'Libertinus Serif' !important}"
_SVG_PAGE = (
    b"#set page(width: auto, height: auto, margin: 0pt)\n"
    b'#context { let picture = image.with(bytes(sys.inputs.svg), format: "svg")\n'
    b"let size = measure(picture())\n"
    b"if size.width > size.height { picture(width: 25cm) } else { picture(height: 25cm) } }"
)
_DRAW_MERMAID = """
import contextlib, json, resource, sys
for limit, amount in zip((resource.RLIMIT_CPU, resource.RLIMIT_AS), map(int, sys.argv[1:])):
    with contextlib.suppress(ValueError):  # macOS has no limit on memory.
        resource.setrlimit(limit, (amount, amount))
import mmdr
for source in json.load(sys.stdin):
    try:
        print(json.dumps(mmdr.render(source).svg()), flush=True)
    except BaseException:  # A panic in Rust is no Exception.
        print('""', flush=True)
"""
_VIEW_BOX = re.compile(r'viewBox="[-\d.]+ [-\d.]+ ([\d.]+) ([\d.]+)"')


def build_picture(content: bytes, description: str) -> Block | None:
    """Return an attached picture as PNG or JPEG, or None if it can't be read."""
    media_type = detect_media_type(content)
    if media_type == DOWNLOAD:
        return None
    try:
        raster = render_png(content.decode(errors="replace")) if media_type == SVG else content
        with Image.open(io.BytesIO(raster)) as original:
            picture = ImageOps.exif_transpose(original).convert("RGB" if media_type == "image/jpeg" else "RGBA")
    except OSError, ValueError, TypesettingError:
        return None
    size = _fit(picture.width * MM_PER_PIXEL, picture.height * MM_PER_PIXEL, PORTRAIT_MM)
    picture.thumbnail((MAX_PIXELS, MAX_PIXELS))
    buffer = io.BytesIO()
    picture.save(buffer, "JPEG" if picture.mode == "RGB" else "PNG", quality=90)
    return Block("picture", description, picture=buffer.getvalue(), size=size)


def build_generated_diagram(svg: str) -> Block:
    """Paper has no tooltips, so the labels that are cut off stand in full below the diagram."""
    description = " ".join(html.unescape(text) for text in re.findall("<desc>(.*?)</desc>", svg))
    styled_svg = reveal_hidden(svg).replace(">", f"><style>{_build_style()}</style>", 1)
    diagram = _build_diagram(styled_svg, reveal_hidden(description))
    if labels := list_truncated_labels(styled_svg):
        return replace(diagram, legend="\n".join(["Shortened above:", *labels]))
    return diagram


def draw_mermaid(sources: Sequence[str]) -> dict[str, Block]:
    """Return the diagrams that were drawn, by their text. Another process draws, with limits on time and memory."""
    if not sources:
        return {}
    command = [sys.executable, "-I", "-c", _DRAW_MERMAID, str(MAX_DRAWING_SECONDS), str(MAX_DRAWING_BYTES)]
    try:
        output = subprocess.run(
            command, input=json.dumps(sources).encode(), capture_output=True, timeout=MAX_DRAWING_SECONDS, check=False
        ).stdout
    except subprocess.TimeoutExpired as timeout:
        output = timeout.stdout or b""
    drawings = zip(sources, map(json.loads, output.split(b"\n")[:-1]), strict=False)
    return {
        source: _build_diagram(svg.replace("</style>", f"{FONT}</style>", 1), source)
        for source, svg in drawings
        if _VIEW_BOX.search(svg)
    }


def write_as_text(diagram: str) -> list[Block]:
    return [build_paragraph("This diagram could not be drawn. Its text:", is_caption=True), build_code(diagram)]


def render_png(svg: str) -> bytes:
    """Raises TypesettingError."""
    return compile_source(_SVG_PAGE, {}, sys_inputs={"svg": svg}, format="png", ppi=200)


def _build_diagram(svg: str, description: str) -> Block:
    view_box = _VIEW_BOX.search(svg)
    assert view_box is not None
    width, height = (max(float(pixels), 1) * MM_PER_PIXEL for pixels in view_box.groups())
    portrait, sideways = _fit(width, height, PORTRAIT_MM), _fit(width, height, SIDEWAYS_MM)
    min_scale = MIN_FLAT_SCALE if sideways[1] < SIDEWAYS_MM[1] / 2 else MIN_PORTRAIT_SCALE
    is_sideways = portrait[0] < min_scale * width and sideways[0] > 1.15 * portrait[0]
    size = sideways if is_sideways else portrait
    return Block("picture", description, picture=svg.encode(), size=size, is_sideways=is_sideways)


def _fit(width: float, height: float, room: tuple[int, int]) -> tuple[float, float]:
    scale = min(1, room[0] / width, room[1] / height)
    return width * scale, height * scale


@cache
def _build_style() -> str:
    """Return the light theme of diagrams without CSS variables, which only browsers support."""
    colors = dict(re.findall(r"(--[\w-]+): light-dark\((#\w+)", (CSS / "paper.css").read_text()))
    css = (CSS / "diagrams.css").read_text()
    colors |= {name: colors[source] for name, source in re.findall(r"(--d-\w+): var\((--[\w-]+)\)", css)}
    rules = "".join(re.findall(r"^\.(?:topo-|saga[- ]\.?\w)[^}]*}", css, re.MULTILINE))
    return re.sub(r"var\((--[\w-]+)\)", lambda match: colors[match[1]], rules) + FONT
