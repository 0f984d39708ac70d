"""Imports many systems and integrations at once, from spreadsheets and Backstage catalogs."""

from collections.abc import Mapping, Sequence

from registry.design.custom_values import Definition

from ..many_documents import is_document
from ..reading import archives
from ..reading.files import refuse
from ..reading.folders import Folder, in_file
from . import backstage, rows, tables
from .assignments import ENCODING, Assignments
from .editors import Editor
from .model import FilePosition, Names, NewIntegration, SheetContents

SHEETS = (".csv", ".tsv", ".xlsx", ".xlsm", ".xls", ".ods")
CATALOGS = (".yaml", ".yml", ".json")


def read(
    content: bytes,
    filename: str,
    systems: Mapping[str, str],
    teams: Mapping[str, str],
    custom_fields: Mapping[str, Sequence[Definition]],
    answers: Mapping[str, str],
    editor: Editor,
) -> SheetContents:
    """Read a file or zip archive. `systems` and `teams` are the known names by slug. Raises InvalidRecord."""
    contents = SheetContents(Names(systems), Names(teams), custom_fields, Assignments(answers), editor)
    files = archives.unpack(content) if archives.is_zip(content) else {}
    folder = Folder(files if files and not tables.is_workbook(files) else {filename: content})
    folder.encoding = answers.get(ENCODING, "")
    catalogs = []
    all_tables = list[tables.Table]()
    for path, file_content in sorted(folder.files.items()):
        is_alone = path == folder.main
        name = path.lower()
        if (is_alone or name.endswith(CATALOGS)) and backstage.is_catalog(file_content):
            catalogs.append(path)
        elif name.endswith(SHEETS) or (is_alone and not name.endswith(CATALOGS)):
            with in_file(path):
                all_tables += tables.read_tables(file_content, path, folder.encoding, contents)
    for path in sorted(folder.files) if all_tables else ():
        if path != folder.main and is_document(folder, path):
            text = "Pages aren't read from a spreadsheet's folder or archive. Import them under New integration."
            contents.note(FilePosition(path), text)
    rows.read(all_tables, contents)
    backstage.read(folder, catalogs, contents)
    has_cells = any(question.samples for question in contents.assignments.questions.values())
    if not (contents.systems or contents.teams or has_cells):
        for text, places in list(contents.notes.items())[-1:]:
            refuse(f"{places[0].position or 'line 1'}: no row or entity can be imported", text, places[0].file)
        fix = "Choose a sheet with rows below its header, or a catalog-info.yaml."
        refuse("contains no systems or integrations", fix)
    return contents
