"""Files that aren't text are refused with an explanation of what they are."""

import gzip
import io
import zipfile

import pytest

from registry.design.record.findings import InvalidRecord
from registry.formats.importers import MAX_FILE_SIZE, decode_text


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
        (b"openapi: 3.1.0\ninfo: \xff", "line 2, column 7: is not UTF-8 text"),
        ("openapi: 3.1.0".encode("utf-16-le"), "line 1: contains null bytes, so it is not text"),
        (b"a: 1\nb: \x00", "line 2: contains null bytes, so it is not text"),
        (b"a" * (MAX_FILE_SIZE + 1), "is 25,000,001 bytes long; the limit is 25,000,000"),
    ],
)
def test_refusal_names_the_kind_of_binary_file(content: bytes, expected: str) -> None:
    assert get_error_message(content) == expected


@pytest.mark.slow
@pytest.mark.large_input
def test_archive_is_never_unpacked() -> None:
    bomb = build_zip(200_000_000)
    assert "zip archive" in get_error_message(bomb)
    assert "gzip" in get_error_message(gzip.compress(b"a" * 50_000_000, mtime=0)[:1_000])


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_utf8_and_utf16_text_is_decoded(encoding: str) -> None:
    assert decode_text("title: Größe\r\nb: 1\rc: 2".encode(encoding)) == "title: Größe\nb: 1\nc: 2"
