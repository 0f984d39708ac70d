"""python -m bench.documents: how the time to import and print a design document grows with its length."""

import io
import sys
import time
from collections.abc import Callable
from functools import partial

import docx

from registry.design.record import DesignRecord, documents
from registry.formats import exporters
from registry.formats.exporters.markdown import Cover
from registry.formats.importers import Folder, read_folder

CHAPTER_COUNTS = (15, 150)
MAX_RATIO = 15
PARAGRAPH = "The ward sends each order to the laboratory, which answers on the same day. " * 8
COVER = Cover("Laboratory", "1.0", "2027-01-01", "Author", "Draft")


def main() -> int:
    measure(1)
    short, long = map(measure, CHAPTER_COUNTS)
    ratios = {step: long[step] / short[step] for step in short}
    print("| step | time at ten times the length |\n|---|---:|")
    for step, ratio in ratios.items():
        print(f"| {step} | {ratio:.1f} |")
    return int(max(ratios.values()) > MAX_RATIO)


def measure(chapter_count: int) -> dict[str, float]:
    word = build_word(chapter_count)
    seconds = {"import Word": measure_seconds(partial(import_file, word, "a.docx"))}
    record = import_file(word, "a.docx")
    files = {name: partial(export, name, record) for name in ("markdown", "html", "pdf", "docx")}
    seconds |= {f"export {name}": measure_seconds(write) for name, write in files.items()}
    return seconds | {"import Markdown": measure_seconds(partial(import_file, files["markdown"](), "a.md"))}


def measure_seconds(run: Callable[[], object]) -> float:
    started = time.process_time()
    run()
    return time.process_time() - started


def import_file(content: bytes, name: str) -> DesignRecord:
    return documents.parse(read_folder(Folder.from_upload(content, name)).document)


def export(name: str, record: DesignRecord) -> bytes:
    exporter = exporters.find(name)
    assert exporter is not None
    content = exporters.File(exporter).write(record, COVER)
    assert content is not None
    return content.encode() if isinstance(content, str) else content


def build_word(chapter_count: int) -> bytes:
    document = docx.Document()
    for number in range(chapter_count):
        document.add_heading(f"Chapter {number}", 1)
        for _ in range(5):
            document.add_paragraph(PARAGRAPH)
        for row in document.add_table(8, 3).rows:
            for cell in row.cells:
                cell.text = f"Code {number}"
    buffer = io.BytesIO()
    document.save(buffer)
    return buffer.getvalue()


if __name__ == "__main__":
    sys.exit(main())
