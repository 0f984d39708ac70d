"""The content of the document: a cover, the page's chapters, and the signatures."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import date

from registry.design.record import DesignRecord, labels
from registry.design.record.characters import reveal_hidden
from registry.design.record.documents import hash_content

from ..base import CannotExport
from ..markdown import Cover, SignatureRow
from . import pictures
from .blocks import Block, build_heading, build_pairs, build_paragraph, build_table, to_cell
from .layout import lay_out

MAX_LINES = 20_000


@dataclass(frozen=True, slots=True)
class Document:
    """The cover, and the blocks that follow the table of contents."""

    title: str
    organisation: str
    logo: Block | None
    facts: Block
    header: str
    footer: str
    blocks: list[Block]


def build_document(record: DesignRecord, cover: Cover) -> Document:
    """Raises CannotExport if the document is too long."""
    assert cover.write_chapters is not None
    material = cover.load_material(record)
    systems = cover.load_names(record).systems
    blocks = [
        *cover.write_chapters(record, material.files, cover.load_type_names(), cover.slug),
        *_write_approval(cover),
    ]
    if sum(len(block.rows) + block.text.count("\n") for block in blocks) > MAX_LINES:
        raise CannotExport(f"The document has more than {MAX_LINES:,} lines.", "Export it as a web page.")
    [facts] = build_pairs(
        [
            *((labels.format_choice(role), _name_parties(record, role, systems)) for role in ("consumer", "provider")),
            ("Project", record.overview.project or ""),
            ("Version", f"{cover.version}, {cover.status.lower()}"),
            ("Date", _format_date(cover.date)),
            ("Author", cover.author),
        ]
    )
    return Document(
        title=reveal_hidden(cover.name),
        organisation=reveal_hidden(material.organisation),
        logo=pictures.build_picture(material.logo, "Logo") if material.logo else None,
        facts=facts,
        header=f"Version {cover.version} · {cover.status}",
        footer=f"Content hash {hash_content(record)}",
        blocks=lay_out(blocks),
    )


def _name_parties(record: DesignRecord, role: str, system_names: Mapping[str, str]) -> str:
    slugs = [party.system for party in record.parties if party.role == role and party.system]
    return ", ".join(system_names.get(slug, slug) for slug in slugs)


def _write_approval(cover: Cover) -> Iterator[Block]:
    yield build_heading(1, "History and approval")
    history = [(row.version, _format_date(row.date), row.author, row.changes) for row in cover.history]
    yield from _write_texts(("Version", "Date", "Author", "Changes"), history)
    yield from _write_signatures(cover.signatures)
    if not any(row.name for row in cover.signatures):
        yield build_paragraph("No one has signed this version.")
    if cover.full_approval:
        yield build_paragraph(cover.full_approval.caption, is_caption=True)
        yield from _write_signatures(cover.full_approval.signatures)
    if cover.readers:
        yield build_paragraph(f"Also read by: {', '.join(cover.readers)}")


def _write_signatures(signatures: Iterable[SignatureRow]) -> Iterator[Block]:
    rows = [(row.role, row.name, _format_date(row.date), row.meaning) for row in signatures if row.name]
    return _write_texts(("Role", "Signed by", "Date (UTC)", "Meaning"), rows)


def _write_texts(head: Iterable[str], rows: Iterable[Iterable[str | None]]) -> Iterator[Block]:
    return build_table(list(map(to_cell, head)), [[to_cell(text or "") for text in row] for row in rows])


def _format_date(text: str) -> str:
    """Write 2026-01-02, with or without a time, as 2 January 2026."""
    if not text:
        return ""
    day = date.fromisoformat(text[:10])
    return f"{day.day} {day:%B %Y}"
