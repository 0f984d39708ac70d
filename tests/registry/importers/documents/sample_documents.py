"""Builds and imports design documents."""

import io

import docx

from registry.importers import Folder, ImportOptions, read_folder
from tests.attached_files import PNG

AGREEMENT = """\
# Pharmacy link

Signed by both hospitals.

## Scope

Refunds are **not** included.

### Open questions

| Code | Meaning |
| --- | --- |
| A1 | Urgent |

## Lab results

The lab answers within 2 seconds, or so we hope.

```mermaid
sequenceDiagram
  Ward->>Lab: order
```

## Invoices

Sent every night.
"""


def import_file(content, name, encoding="", **options):
    folder = Folder.from_upload(content.encode() if isinstance(content, str) else content, name, encoding)
    return read_folder(folder, None, ImportOptions(**options))


def map_notes(imported):
    return {note["title"]: note.get("text", "") for note in imported.document["notes"]}


def build_word():
    document = docx.Document()
    document.add_heading("Pharmacy link", 0)
    document.add_heading("Mapping", 1)
    document.add_paragraph("Codes differ by *ward*.")
    table = document.add_table(3, 2)
    for cell, text in zip(table._cells, ("Ours", "Theirs", "A1", "U|1", "", "U2"), strict=True):
        cell.text = text
    table.cell(1, 0).merge(table.cell(2, 0))
    document.add_picture(io.BytesIO(PNG))
    document.sections[0].footer.paragraphs[0].text = "Confidential"
    buffer = io.BytesIO()
    document.save(buffer)
    return buffer.getvalue()
