"""Imports files of other tools as partial design records, and reports what was imported and what was not. No I/O."""

from .base import Description, Group, Imported, Importer, ImportOptions, Kind, Note, Role, Sides
from .cloudevents import owner
from .files import MAX_FILE_SIZE, text_in
from .folders import Folder
from .many_files import read_folder
from .merging import Merged, merge
from .one_file import IMPORTERS, label, read
from .system_guesses import guessed_sides, with_sides

__all__ = [
    "IMPORTERS",
    "MAX_FILE_SIZE",
    "Description",
    "Folder",
    "Group",
    "ImportOptions",
    "Imported",
    "Importer",
    "Kind",
    "Merged",
    "Note",
    "Role",
    "Sides",
    "guessed_sides",
    "label",
    "merge",
    "owner",
    "read",
    "read_folder",
    "text_in",
    "with_sides",
]
