"""Imports a design document. What is understood fills fields, and all other text becomes notes."""

import functools
import itertools
import posixpath
import re
from collections.abc import Collection, Sequence
from dataclasses import replace

from registry.design.record.base import is_slug
from registry.exporting.html_page import SEAL
from registry.exporting.markdown import EXPORT_MARK

from ..base import Importer, ImportOptions, ImportResult
from ..coercion import to_slug
from ..reading.files import MAX_FILE_SIZE, refuse
from . import blanks, chapters, exported_words, leftovers, pictures, remaining_text
from .blocks import Block, Heading, Pair, Text, split_blocks, strip_markdown, to_plain_text
from .comments import mask_comments
from .continued_values import join_continued_values
from .copied_text import find_copied_blocks
from .document_builder import NOTHING
from .headings import find_place, parse_bare_heading, place_by_number
from .labeled_values import find_labeled_settings, find_pairs
from .markdown import MarkdownReader
from .parsed_values import ExplicitItem
from .phrases import parse_system
from .printed_document import PrintedReader, is_printed
from .spaced_rows import list_system_names
from .suggestions import find_suggestions

MAX_LENGTH = 2_000_000
MAX_LINES = 60_000
MAX_BLOCKS = 60_000
MAX_HEADINGS_OF_PLAIN_TEXT = 2
MAX_WORDS_OF_NAME = 4
ROLES = frozenset(("consumer", "provider"))
ENDINGS = (".md", ".markdown")
_GENERATED_DIAGRAM = re.compile(
    r'\n## 2\. Integration Topology Diagram\n\n```mermaid\nflowchart LR\n(?:```|    subgraph .*\n {8}[A-Z]1\[+")'
)
_TEMPLATE_HEADING = re.compile(
    r"^[#*\s]{0,12}(?:Integration Design\b"
    r"|(?:\d{1,2}\\?[.)]\s+)?(?:Integration\s+Overview|Service\s+Contracts|Event-Driven\s+Integrations)\b)",
    re.MULTILINE,
)


def read(source: str, options: ImportOptions) -> ImportResult:
    """Raises InvalidRecord if the document is too long, or has no text."""
    text, embedded = pictures.take_embedded_pictures(re.sub("\r\n?", "\n", source))
    if len(text) > MAX_LENGTH or text.count("\n") > MAX_LINES:
        message = f"line 1, column 1: is longer than {MAX_LENGTH:,} characters or {MAX_LINES:,} lines"
        refuse(message, "Import the document of one integration.")
    if not text.strip():
        refuse("contains no text", "Choose a document with content.")
    lines = text.split("\n")
    exported_notes = sorted(leftovers.take_exported_notes(lines), key=lambda note: note[0])
    is_marked = EXPORT_MARK in lines
    if is_marked:
        lines[lines.index(EXPORT_MARK)] = ""
    is_export = is_marked or _is_earlier_export(text)
    blocks = split_lines(lines)
    written_lines = list(lines)
    is_own = is_export or f"\n{SEAL}" in text
    plain_lines = exported_words.find_plain_lines(lines, blocks) if is_own else {}
    if plain_lines:
        lines = [plain_lines.get(number, line) for number, line in enumerate(lines, 1)]
        blocks = split_lines(lines)
    is_template = chapters.follows_template(_list_headings(blocks, with_bare=True), _list_headings(blocks))
    is_template = is_template or is_printed(lines)
    name = chapters.find_name(mask_comments(text[:10_000]).split("\n"), _list_headings(blocks, with_bare=is_template))
    is_plain = not _list_headings(blocks) and not re.search(r"^\s*(?:```|\|)", text, re.MULTILINE)
    if not is_template and len(_list_headings(blocks)) <= MAX_HEADINGS_OF_PLAIN_TEXT:
        text_lines = {block.line for block in blocks if isinstance(block, Text | Pair)}
        lines = list(chapters.mark_bare_headings(lines, text_lines))
        blocks = split_lines(lines)
    headings = _list_headings(blocks, with_bare=is_template)
    parts = chapters.list_chapters(headings, len(lines))
    excluded = chapters.find_excluded_lines(parts, len(lines), only=options.only, without=options.without)
    blank_sections = list(blanks.find_untouched_sections(headings, lines)) if is_template and not is_export else []
    excluded.update(*blank_sections)
    selected = [block for block in blocks if block.line not in excluded]
    labeled = {setting.line: setting.heading.line for setting in find_labeled_settings(selected)}
    reader = _read_fields(lines, selected, labeled.values(), options, is_template=is_template, is_export=is_export)
    for number in plain_lines.keys() - (reader.taken_lines - reader.left_lines):
        # What fills no field becomes a note as it was written.
        if plain_lines[number]:
            lines[number - 1] = written_lines[number - 1]
    for blank in blank_sections:
        title = to_plain_text(lines[blank.start - 1].lstrip("# "))
        reader.report.note_left_out((blank.start, ""), f"This section is not filled in: {title[:200]}")
    if is_marked:
        reader.generated_lines |= reader.diagram_lines
        for line in reader.generated_lines:
            reader.report.note_taken((line, ""), "", "The registry writes the cover, history and diagrams itself.")
    is_cover_blank = all(blanks.is_template_text(lines[line - 1]) for line in reader.generated_lines)
    if is_marked or is_cover_blank:
        excluded |= reader.generated_lines
    for _, line, section, about, heading, note_text in exported_notes:
        if line not in excluded:
            reader.add_note(
                line, ExplicitItem(title=_parse_title(heading), section=section, about=about, text=note_text)
            )
    settings = remaining_text.add_notes(reader, selected, excluded, is_plain=is_plain)
    _report_text_settings(reader, labeled.keys() - excluded - reader.generated_lines)
    _add_labeled_parties(reader, selected)
    files = pictures.attach_files(reader.document, embedded, options.file, reader.report)
    if options.only:
        reader.report.note_skipped((), "The text outside the selected headings is not imported.")
    imported = reader.finish(chapters.count_words(parts, lines))
    title = imported.title or name
    if len(options.only) == 1:
        title = options.only[0]
    contract, *others = imported.document.get("contracts") or [{"name": to_slug(title) or "api"}]
    # With several contracts, it isn't known which one a line is about.
    suggestions = () if others else find_suggestions(selected, reader.taken_lines, contract.get("name"))
    party_lines = {line for line, field, _ in reader.values_by_line if field in ("system", "consumer", "provider")}
    party_text = "|".join(to_plain_text(lines[line - 1]).rstrip(".。") for line in party_lines)
    phrases = re.split(r"[|:：→⇒]|[-=]>", party_text)
    names = [strip_markdown(phrase) for phrase in phrases]
    slugs = set(filter(is_slug, names))
    spellings = {slug: name for name in names if (slug := parse_system(name)) and slug not in slugs}
    title = title or _name_by_file(options)
    imported = replace(imported, setting_blocks=settings)
    return replace(imported, attachments=files, title=title, suggestions=suggestions, spellings=spellings)


def _report_text_settings(reader: MarkdownReader, labeled_lines: set[int]) -> None:
    """Report the labelled settings that filled no field, and that aren't reported yet."""
    live_lines = {live.line for live in reader.live_values}
    unread_lines = labeled_lines - live_lines - (reader.taken_lines - reader.left_lines)
    for line in sorted(unread_lines.difference(note.line for note in reader.report.left_out)):
        reader.report.note_left_out((line, ""), "This setting stands under no heading of the template for it.")


def _add_labeled_parties(reader: MarkdownReader, blocks: Sequence[Block]) -> None:
    """Without a table of parties, take `Consumer: …` and `Provider: …` from below the title or the overview."""
    pairs = []
    for heading, pair in find_pairs(blocks, ROLES.__contains__):
        if not heading.line or heading == reader.title or find_place(heading.title) == "overview":
            pairs.append(pair)
    systems = {pair.label.lower(): parse_system(strip_markdown(pair.value)) for pair in pairs}
    are_names = all(systems.values()) and all(len(pair.value.split()) <= MAX_WORDS_OF_NAME for pair in pairs)
    if reader.document.get("parties") or len(pairs) != len(ROLES) or systems.keys() != ROLES or not are_names:
        return
    reader.document["parties"] = [{"role": role, "system": system} for role, system in systems.items()]
    for pair in pairs:
        reader.values_by_line.append((pair.line, "system", systems[pair.label.lower()]))
        reader.note_taken(pair.line, "parties", f"{pair.label}: {strip_markdown(pair.value)}")


def _name_by_file(options: ImportOptions) -> str:
    """Return the file's name without its ending. Pasted text has no file, or only a placeholder without an ending."""
    stem, ending = posixpath.splitext(posixpath.basename(options.file.path if options.file else ""))
    return stem.strip()[:200] if ending else ""


def split_lines(lines: Sequence[str]) -> list[Block]:
    text = mask_comments("\n".join(lines))
    find_extra = functools.partial(find_copied_blocks, system_names=list_system_names(text))
    blocks = list(itertools.islice(split_blocks(text, find_extra), MAX_BLOCKS + 1))
    if len(blocks) > MAX_BLOCKS:
        message = f"line {blocks[-1].line}, column 1: more than {MAX_BLOCKS:,} headings, values and paragraphs"
        refuse(message, "Import the document of one integration.")
    return blocks


def _list_headings(blocks: Sequence[Block], *, with_bare: bool = False) -> list[Heading]:
    headings = []
    for block in blocks:
        if isinstance(block, Heading):
            headings.append(block)
        elif with_bare and isinstance(block, Text):
            headings += filter(None, [parse_bare_heading(block.line, strip_markdown(block.text))])
    return headings


def _read_fields(
    lines: Sequence[str],
    blocks: Sequence[Block],
    setting_headings: Collection[int],
    options: ImportOptions,
    *,
    is_template: bool,
    is_export: bool,
) -> MarkdownReader:
    """Return a reader that has read the blocks. If lines proved doubtful, it is a second one that skips them."""

    def read_blocks(chosen: Sequence[Block], only_name: str = "", doubtful: Collection[int] = ()) -> MarkdownReader:
        reworded = place_by_number(headings) if is_template else {}
        reader = reader_class(
            lines, reworded, chapters.find_title(headings), is_template=is_template, is_export=is_export
        )
        reader.options = options
        reader.name = chapters.find_front_matter_title(lines) or reader.name
        reader.only_contract = {"name": only_name, "policy": {}} if only_name else {}
        reader.setting_headings.update(setting_headings)
        reader.doubtful_lines.update(doubtful)
        for block in chosen:
            reader.read_block(block)
        return reader

    reader_class = PrintedReader if is_printed(lines) else MarkdownReader
    headings = _list_headings(blocks)
    outline = read_blocks(_list_headings(blocks, with_bare=is_template))
    names = [contract["name"] for contract in outline.document.get("contracts", ())] or [to_slug(outline.name) or "api"]
    is_certain = len(names) == 1 and not outline.offered_names and (outline.contract_level or options.has_only_contract)
    only_name = names[0] if is_certain else ""
    joined_blocks = list(join_continued_values(blocks))
    reader = read_blocks(joined_blocks, only_name)
    return read_blocks(joined_blocks, only_name, reader.doubtful_lines) if reader.doubtful_lines else reader


def _parse_title(heading: str) -> str | None:
    title = heading.lstrip("#")
    return None if NOTHING.fullmatch(title) else strip_markdown(title)


def _is_earlier_export(text: str) -> bool:
    """Exports up to 0.5.0 have no mark. They are read as literally as then, but keep their diagrams."""
    return _GENERATED_DIAGRAM.search(text) is not None


def _accepts(filename: str, head: str) -> bool:
    return filename.lower().endswith(ENDINGS) or _TEMPLATE_HEADING.search(head) is not None


# Embedded pictures are a third larger than their files.
MARKDOWN = Importer(
    "markdown", "Design document (Markdown, Word, HTML or text)", _accepts, read, max_length=2 * MAX_FILE_SIZE
)
