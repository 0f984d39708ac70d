"""Asks for the encoding of files that don't state one. A few words are too little to detect it with certainty."""

import itertools
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass

import chardet

from .files import find_own_encoding

ENCODINGS = {
    "cp1252": "Western European (Windows-1252)",
    "cp1250": "Central European (Windows-1250)",
    "cp1251": "Cyrillic (Windows-1251)",
    "cp1253": "Greek (Windows-1253)",
    "cp1254": "Turkish (Windows-1254)",
    "cp1255": "Hebrew (Windows-1255)",
    "cp1256": "Arabic (Windows-1256)",
    "cp1257": "Baltic (Windows-1257)",
    "cp1258": "Vietnamese (Windows-1258)",
    "cp874": "Thai (Windows-874)",
    "cp932": "Japanese (Shift JIS)",
    "euc_jp": "Japanese (EUC-JP)",
    "gb18030": "Simplified Chinese (GB 18030)",
    "big5hkscs": "Traditional Chinese (Big5)",
    "cp949": "Korean (Windows-949)",
    "koi8-r": "Cyrillic (KOI8-R)",
    "iso8859-2": "Central European (ISO 8859-2)",
    "iso8859-15": "Western European (ISO 8859-15)",
    "cp850": "Western European (MS-DOS)",
    "mac-roman": "Western European (Macintosh)",
}
"""The choices of a preview, by Python's names."""
SAMPLE_WORDS = 4
_FOREIGN_LINE = re.compile(rb"^[^\n\x80-\xff]*+[\x80-\xff].*", re.MULTILINE)
_WORD = re.compile(r"[A-Za-z\x80-\U0010ffff]{1,30}")


@dataclass(frozen=True, slots=True)
class EncodingQuestion:
    proposal: str
    choices: dict[str, str]
    """By encoding, its name with some words of the files as it reads them."""


def ask_for_encoding(contents: Iterable[bytes]) -> EncodingQuestion | None:
    """Return None if each file is ASCII or Unicode, declares its encoding, or is no text."""
    unknown = b"\n".join(content for content in contents if find_own_encoding(content) == "")
    if not unknown:
        return None
    sample = b"\n".join(match[0] for match in itertools.islice(_FOREIGN_LINE.finditer(unknown), SAMPLE_WORDS))
    choices = {}
    for encoding, label in ENCODINGS.items():
        with suppress(UnicodeDecodeError):
            words = (match[0] for match in _WORD.finditer(sample.decode(encoding)) if not match[0].isascii())
            choices[encoding] = f"{', '.join(dict.fromkeys(itertools.islice(words, SAMPLE_WORDS)))} · {label}"
    detected = chardet.detect(
        unknown, max_bytes=len(unknown), encoding_era=chardet.EncodingEra.MODERN_WEB, compat_names=False
    )
    proposal = detected["encoding"]
    return EncodingQuestion(proposal if proposal in choices else next(iter(choices)), choices)
