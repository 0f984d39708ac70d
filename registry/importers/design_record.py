"""Imports a design record in YAML or JSON."""

from typing import Any

from registry.design.record import SECTIONS

from .base import Importer, ImportOptions, ImportResult, accept_nothing
from .reading.files import refuse
from .reading.source import read_source
from .report import ImportReport


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a design record. Raises InvalidRecord if the text contains none of its sections."""
    source = read_source(text)
    report = ImportReport(source.get_line)
    document: dict[str, Any] = {}
    title = ""
    value = source.value if isinstance(source.value, dict) else {}
    for name, section in value.items():
        if name in SECTIONS:
            document[name] = section
            report.note_taken((name,), name, "Unchanged.")
        elif name == "name" and isinstance(section, str):
            title = section.strip()[:200]
            report.note_taken((name,), "", f"The name of the integration: {title}")
        elif name != "base":
            report.note_left_out((name,), f"{name[:100]} is not a section of a design record.")
    if not document:
        fix = f"Write sections such as {', '.join(SECTIONS[:3])}."
        refuse("line 1, column 1: contains no section of a design record", fix)
    return report.finish("record", document, title=title)


DESIGN_RECORD = Importer(
    "record", "Design record (YAML or JSON)", accept_nothing, read, tuple((section,) for section in SECTIONS)
)
