"""Converts record types to form controls, and typed text back to data. The code is the same for all sections."""

from .chapters import CHAPTER_OF_SECTION, CHAPTERS, Chapter
from .controls import Control, Field, Group, Items, ListMessage, build_element_id, walk, walk_with_labels
from .form import build_form, find_control, find_focus, locate_findings
from .form_actions import ActionResult, apply_action, fill_example
from .merged_changes import MergedText, merge_into_text
from .partial_save import restore_invalid_values
from .pasting import paste
from .specs import Kind, Spec, get_section_spec, get_specs, list_suggestion_kinds
from .text import (
    OPEN,
    ParsedSection,
    Text,
    drop_blank_items,
    parse_control,
    parse_text,
    read_posted_text,
    section_to_text,
)
