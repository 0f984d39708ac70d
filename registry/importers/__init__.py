"""Imports files of other tools as partial design records, and reports what was imported and what was not. No I/O."""

from .base import Description, Group, Importer, ImportOptions, ImportResult, Kind, Note, Role, Sides
from .many_files import read_folder
from .merging import MergeResult, merge
from .one_file import IMPORTERS, get_label, read
from .reading.encodings import EncodingQuestion
from .reading.files import MAX_FILE_SIZE, decode_text
from .reading.folders import Folder
from .system_guesses import apply_sides, guess_sides
