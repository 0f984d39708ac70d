"""The records of the demo, and a short way to export them."""

from functools import cache

from registry import exporting
from registry.demo import files
from registry.design.record import documents
from registry.document.printing.chapters import write_chapters
from registry.exporting.markdown import Cover

COVER = Cover("Orders", "1.0", "2026-01-02", "Ann", "Approved", slug="orders", write_chapters=write_chapters)


@cache
def load_demo():
    return {story.slug: documents.parse(story.steps[-1].document) for story in files.load_stories()}


def export(name, record, contract=""):
    record = documents.parse(record) if isinstance(record, dict) else record
    exporter = exporting.find(name)
    assert exporter
    return exporting.File(exporter, contract).write(record, COVER)


def export_demo(name):
    exports = {slug: text for slug, record in load_demo().items() if (text := export(name, record))}
    assert exports
    return exports
