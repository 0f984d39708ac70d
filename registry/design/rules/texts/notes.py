"""Notes, attachments, and the fields that an organisation defines."""

from ... import attached_files
from ...note_markup import list_link_targets, list_undrawn_words
from ...record import DesignRecord
from ...record.answers import Answer
from ...record.documents import has_value, is_empty_place
from ...record.findings import Severity
from ...record.notes import Attachment, Note
from ...record.overview import Overview
from ...record.pointers import format_key_step
from ..base import About, RuleResults, Scope, rule


@rule("picture-missing", Severity.WARNING, "A picture that is not attached", on=Note)
def check_picture_missing(scope: Scope[Note]) -> RuleResults:
    """Notes only show attached pictures, because signatures cover those. A picture at a web address is shown as a link.

    Example: ![Flow](images/flow.png) without an attachment called flow.png.

    Attach the picture under that name, or remove it from the note.
    """
    attached_names = {attachment.name for attachment in scope.record.attachments}
    references = [target for tag, target in list_link_targets(scope.part.text or "") if tag == "img"]
    for name in dict.fromkeys(map(attached_files.to_attachment_name, references)):
        if name and name not in attached_names:
            yield "text", f"The picture {name[:100]} is not attached.", "Attach it, or remove it from the note."


@rule("note-text-hidden", Severity.HINT, "Text that a note doesn't show", on=Note)
def check_note_text_hidden(scope: Scope[Note]) -> RuleResults:
    """Markdown drops the cells beyond a table's columns, and link definitions that nothing uses. They are still signed.

    Example: a cell with Deposit|Wager in the last column shows only Deposit.

    Put a backslash before a | in a cell. Use the link, or remove it.
    """
    if words := list_undrawn_words(scope.part.text or ""):
        message = f"This text is signed, but Markdown doesn't display it: {' '.join(words)[:200]}"
        yield "text", message, "Write \\| for a | in a cell, and use or remove link definitions."


@rule("answer-misplaced", Severity.HINT, "An answer without its blank", on=Answer)
def check_answer_misplaced(scope: Scope[Answer]) -> RuleResults:
    """An answer stands in place of an empty value or block. Where there is a value, that value counts.

    Example: a file renames a contract, and its answers still have the old name.

    Correct what the answer is about, or delete it.
    """
    about = scope.part.about
    if not about or not (is_empty_place(scope.record, about) or has_value(scope.record, about)):
        yield "about", "The record has no such place.", "Correct the place, or delete the answer."


@rule("attachment-missing", Severity.ERROR, "An attachment without content", on=Attachment)
def check_attachment_missing(scope: Scope[Attachment]) -> RuleResults:
    """A record only holds the name and the hash of a file. Reviewers can't read a file that was never uploaded.

    Example: a record from another registry, imported as YAML without its files.

    Attach the file, or remove it from the list.
    """
    attachment = scope.part
    sizes = scope.catalog.attachment_sizes if scope.catalog else None
    if attachment.name is None:
        yield "name", "The attachment has no name.", "Name it."
    if attachment.sha256 is None or (sizes is not None and attachment.sha256 not in sizes):
        yield "sha256", About(attachment.name or "The file", "has not been uploaded."), "Attach the file, or remove it."


@rule("attachments-too-large", Severity.ERROR, "Attachments above the limit", on=DesignRecord)
def check_attachments_too_large(scope: Scope[DesignRecord]) -> RuleResults:
    """The attachments of a record can have 50 MB together, because exports and evidence contain all of them.

    Example: six files of 9 MB.

    Remove some, and link to them instead.
    """
    sizes = (scope.catalog and scope.catalog.attachment_sizes) or {}
    total = sum(sizes.get(attachment.sha256 or "", 0) for attachment in scope.part.attachments)
    if total > attached_files.MAX_TOTAL_SIZE:
        message = f"The attachments have {total:,} bytes; the limit is {attached_files.MAX_TOTAL_SIZE:,}."
        yield "attachments", message, "Remove some, and link to them instead."


@rule("custom-field-invalid", Severity.ERROR, "A custom field is missing or invalid", on=Overview)
def check_custom_field_invalid(scope: Scope[Overview]) -> RuleResults:
    """Administrators define fields of their own, each with a type. Lists and house rules rely on that type.

    Bad: soon, in a field for a date. Good: 2027-03-31.

    Correct the value. The page Custom fields lists the types and choices.
    """
    values = scope.part.custom_values
    for field in scope.catalog.custom_fields if scope.catalog else ():
        if field.slug not in values:
            if field.is_required:
                yield "custom_fields", About(field.name, "is not stated."), field.fix
        elif problem := field.find_problem(values[field.slug]):
            yield f"custom_fields{format_key_step(field.slug)}.value", f"{field.name} {problem}.", field.fix


@rule("custom-field-unknown", Severity.HINT, "An unknown custom field", on=Overview)
def check_custom_field_unknown(scope: Scope[Overview]) -> RuleResults:
    """A value of a field that isn't defined is kept and signed, but not checked, and lists don't offer it.

    Example: an administrator has deleted the field.

    Empty the value, or ask an administrator to define the field.
    """
    if scope.catalog is None:
        return
    defined_slugs = {field.slug for field in scope.catalog.custom_fields}
    for slug in scope.part.custom_values:
        if slug not in defined_slugs:
            message = About(slug, "is not defined.")
            yield f"custom_fields{format_key_step(slug)}", message, "Clear it, or define the field."
