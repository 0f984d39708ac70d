"""Validates text from users and programs before it is stored."""

import re

from registry.design import secret_text
from registry.design.record.base import is_slug
from registry.design.record.characters import describe_hidden
from registry.design.record.findings import Problem
from registry.support import advice
from registry.support.errors import Invalid

MAX_LINE_LENGTH = 200
MAX_PROSE_LENGTH = 20_000
MAX_REMARK_LENGTH = 500
_UNPRINTABLE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff]")
_UNSTORABLE = re.compile("[\x00\ud800-\udfff]")


class Validator:
    """Validates several fields, and reports all problems together.

    Keys and passwords are masked, unless a text is `verbatim`: a credential, an address or a name that another server
    needs as it is, or a value of a record.
    """

    def __init__(self, *, verbatim: bool = False) -> None:
        self.verbatim = verbatim
        self.problems: list[Problem] = []

    def add_error(self, path: str, message: str, fix: str) -> None:
        self.problems.append(Problem(path, message, fix))

    def clean_line(
        self, path: str, value: str, *, max_length: int = MAX_LINE_LENGTH, required: bool = True, verbatim: bool = False
    ) -> str:
        """Validate a single line of text, and strip surrounding whitespace."""
        text = self.clean_text(path, value, max_length=max_length, required=required, verbatim=verbatim)
        if "\n" in text or "\t" in text:
            self.add_error(path, "must be one line", "Write it without line breaks.")
        elif hidden_characters := describe_hidden(text):
            self.add_error(path, f"holds {hidden_characters}", "Delete it, or type the text again.")
        return text

    def clean_text(
        self,
        path: str,
        value: str,
        *,
        max_length: int = MAX_PROSE_LENGTH,
        required: bool = True,
        verbatim: bool = False,
    ) -> str:
        """Validate text with any number of lines, and strip surrounding whitespace."""
        text = value.replace("\r\n", "\n").replace("\r", "\n").strip()
        if required and not text:
            self.add_error(path, "is missing", "Write a few words.")
        if len(text) > max_length:
            self.add_error(path, f"is longer than {max_length:,} characters", "Shorten it.")
        if _UNPRINTABLE.search(text):
            self.add_error(path, "contains a character that cannot be displayed", "Remove that character.")
        if verbatim or self.verbatim or len(text) > max_length:
            return text
        return mask_and_advise(text)[:max_length]

    def clean_slug(self, path: str, value: str, *, reserved: frozenset[str] = frozenset()) -> str:
        """Validate a name that is used in URLs."""
        text = value.strip()
        if not is_slug(text):
            self.add_error(
                path, "is not a valid name", "Use lower-case letters, digits, dots and hyphens, such as payments-api."
            )
        elif text in reserved:
            self.add_error(path, "is reserved", "Choose another name.")
        return text

    def raise_if_invalid(self) -> None:
        """Raise Invalid if there were any problems."""
        if self.problems:
            raise Invalid(self.problems)


def mask_and_advise(text: str) -> str:
    masked_text = secret_text.mask(text)
    if masked_text != text:
        advice.warn(advice.ROTATE_KEY)
    if secret_text.has_iban(masked_text):
        advice.warn(advice.IBAN)
    return masked_text


def clean_line(
    path: str, value: str, *, max_length: int = MAX_LINE_LENGTH, required: bool = True, verbatim: bool = False
) -> str:
    """Validate a line that is the only input. Raises Invalid."""
    validator = Validator()
    text = validator.clean_line(path, value, max_length=max_length, required=required, verbatim=verbatim)
    validator.raise_if_invalid()
    return text


def clean_text(
    path: str, value: str, *, max_length: int = MAX_PROSE_LENGTH, required: bool = True, verbatim: bool = False
) -> str:
    """Validate a text that is the only input. Raises Invalid."""
    validator = Validator()
    text = validator.clean_text(path, value, max_length=max_length, required=required, verbatim=verbatim)
    validator.raise_if_invalid()
    return text


def clean_remark(path: str, value: str, *, required: bool = False) -> str:
    """Validate the one-line note on an operation. Raises Invalid."""
    return clean_line(path, value, max_length=MAX_REMARK_LENGTH, required=required)


def normalize_like_browser(value: str) -> str:
    """Return the text as a browser submits it from an unchanged form: with normalized line breaks, and without
    unsupported characters.
    """
    return _UNSTORABLE.sub("\ufffd", value.replace("\r\n", "\n").replace("\r", "\n"))


def is_storable(value: str) -> bool:
    """Whether the text can be displayed and stored unchanged."""
    return not _UNSTORABLE.search(value)


def truncate(value: str, max_length: int) -> str:
    """Make any text fit for the database: replace unsupported characters, and limit the length."""
    return _UNSTORABLE.sub("\ufffd", value[:max_length])
