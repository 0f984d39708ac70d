"""Files that aren't text are refused with an explanation of what they are."""

import gzip
import io
import zipfile

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import MAX_FILE_SIZE, decode_text
from registry.importers.reading.encodings import ask_for_encoding


def build_zip(size: int) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("openapi.yaml", b"a" * size)
    return buffer.getvalue()


def get_error_message(content: bytes) -> str:
    with pytest.raises(InvalidRecord) as caught:
        decode_text(content)
    [problem] = caught.value.problems
    assert problem.fix
    return problem.message


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (b"", "is empty"),
        (b" \n\t", "is empty"),
        (gzip.compress(b"openapi: 3.1.0", mtime=0), "is a gzip archive, not text"),
        (build_zip(100), "is a zip archive, or an Office document, which is one, not text"),
        (b"%PDF-1.7\n%\xe2\xe3\xcf\xd3", "is a PDF, not text"),
        (b"\x89PNG\r\n\x1a\n\x00\x00", "is a picture, not text"),
        (b"\x7fELF\x02\x01\x01\x00", "is a program, not text"),
        (b"openapi: 3.1.0\ninfo: \xff", "line 2: is not UTF-8 text"),
        (b"a: 1\nb: \x00", "contains null bytes or other control characters, so it is not text"),
        ("a: 1\nb: \x00".encode("utf-16"), "line 2: contains null bytes, so it is not text"),
        (b"a" * (MAX_FILE_SIZE + 1), "is 25,000,001 bytes long; the limit is 25,000,000"),
    ],
)
def test_refusal_names_the_kind_of_binary_file(content: bytes, expected: str) -> None:
    assert get_error_message(content) == expected


@pytest.mark.long("importing")
@pytest.mark.large_input
def test_archive_is_never_unpacked() -> None:
    bomb = build_zip(200_000_000)
    assert "zip archive" in get_error_message(bomb)
    assert "gzip" in get_error_message(gzip.compress(b"a" * 50_000_000, mtime=0)[:1_000])


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-32"])
def test_unicode_text_is_decoded(encoding: str) -> None:
    assert decode_text("title: Größe\r\nb: 1\rc: 2".encode(encoding)) == "title: Größe\nb: 1\nc: 2"


WORDS = {
    "cp1252": "Système",
    "cp1250": "Účetnictví",
    "cp1251": "Бухгалтерия",
    "cp1253": "Λογιστήριο",
    "cp1254": "Müşteri",
    "cp932": "在庫管理",
    "gb18030": "库存系统",
    "cp850": "Løn",
}


@pytest.mark.parametrize(("encoding", "word"), WORDS.items())
def test_another_encoding_is_asked_for_and_never_guessed(encoding: str, word: str) -> None:
    text = f"Consumer,Provider\n{word},Shop\n"
    content = text.encode(encoding)

    question = ask_for_encoding([b"plain", content, b"\x89PNG\r\n\x1a\n\x00\x00"])

    assert question and question.choices[encoding].startswith(f"{word} · ") and question.proposal in question.choices
    assert get_error_message(content) == "line 2: is not UTF-8 text"
    assert decode_text(content, encoding) == text


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ("a: ~{ b ~} +AGE-", "ascii"),
        ("Système " + "plain " * 100_000 + "é", "utf-8"),
        ('<meta charset="iso-8859-2"><p>Účetnictví', "iso-8859-2"),
        ('<meta charset="iso-8859-1"><p>Système, 5 €', "cp1252"),
        ('<?xml version="1.0" encoding="windows-1251"?><p>Бухгалтерия</p>', "cp1251"),
    ],
    ids=lambda value: value[:30],
)
def test_a_file_that_states_its_encoding_needs_no_answer_and_ignores_one(text: str, encoding: str) -> None:
    assert ask_for_encoding([text.encode(encoding)]) is None
    assert decode_text(text.encode(encoding), "cp1253") == text


def test_one_letter_at_the_end_of_a_long_file_is_noticed() -> None:
    assert ask_for_encoding([b"plain\n" * 100_000 + "é".encode("cp1252")])


def test_an_encoding_that_is_none_is_refused() -> None:
    with pytest.raises(InvalidRecord, match="can't be read as hex"):
        decode_text(b"Syst\xe8me", "hex")
