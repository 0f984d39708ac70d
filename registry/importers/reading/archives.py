"""Packs files into a zip archive, and unpacks one in memory within limits."""

import io
import posixpath
import unicodedata
import zipfile
import zlib
from collections.abc import Iterable

from registry.support.zip_files import write_zip

from .files import MAX_FILE_SIZE, refuse

MAX_FILES = 5_000
MAX_PATH_LENGTH = 300
MAX_ARCHIVE_SIZE = MAX_FILE_SIZE + MAX_FILES * 1_000
"""Leaves room for the headers that `pack` adds."""
CLUTTER = frozenset({"__MACOSX", ".DS_Store", "Thumbs.db", "desktop.ini", ".git", "node_modules"})
ERRORS = (zipfile.BadZipFile, zlib.error, EOFError, OSError, ValueError, RuntimeError, OverflowError)


def is_zip(content: bytes) -> bool:
    return content.startswith(b"PK\x03\x04")


def is_clutter(path: str) -> bool:
    """Whether an operating system or a tool added the file to a folder."""
    return any(step in CLUTTER or step.startswith("._") for step in path.split("/"))


def clean_path(path: str) -> str:
    """Return a relative path with forward slashes that stays inside its folder."""
    printable = "".join(filter(str.isprintable, unicodedata.normalize("NFC", path))).replace("\\", "/")
    return posixpath.normpath("/" + printable[-MAX_PATH_LENGTH:].lstrip("/")).lstrip("/")


def pack(files: Iterable[tuple[str, bytes]]) -> bytes:
    """Return an archive. The same files always give the same bytes."""
    return write_zip(sorted(_index_by_path(files).items()), zipfile.ZIP_STORED)


def unpack(content: bytes) -> dict[str, bytes]:
    """Return the files of an archive by path. Raises InvalidRecord."""
    if len(content) > MAX_ARCHIVE_SIZE:
        refuse(f"is {len(content):,} bytes long; the limit is {MAX_FILE_SIZE:,}", "Leave out what is not needed.")
    try:
        archive = zipfile.ZipFile(io.BytesIO(content))
    except ERRORS:
        refuse("is a zip archive that is damaged or incomplete", "Create or download it again.")
    with archive:
        files = (member for member in archive.infolist() if not member.filename.endswith(("/", "\\")))
        members = [member for member in files if not is_clutter(member.filename.replace("\\", "/"))]
        if len(members) > MAX_FILES:
            refuse(f"contains {len(members):,} files; the limit is {MAX_FILES:,}", "Leave out what is not needed.")
        if (size := sum(member.file_size for member in members)) > MAX_FILE_SIZE:
            refuse(f"has {size:,} bytes when unpacked; the limit is {MAX_FILE_SIZE:,}", "Leave out what is not needed.")
        return _index_by_path((_decode_name(member), _read_member(archive, member)) for member in members)


def _decode_name(member: zipfile.ZipInfo) -> str:
    """macOS writes names in UTF-8 without saying so."""
    try:
        return member.filename.encode("cp437").decode()
    except UnicodeError:
        return member.filename


def _read_member(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> bytes:
    name = clean_path(member.filename)
    if member.flag_bits & 1:
        refuse("is protected by a password", "Create the archive without one.", name)
    # Other methods unpack without a limit, whatever size the archive states.
    if member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
        refuse("is compressed with an unsupported method", "Create the archive with Deflate.", name)
    try:
        with archive.open(member) as file:
            return file.read(member.file_size + 1)
    except ERRORS:
        refuse("is damaged", "Create or download the archive again.", name)


def _index_by_path(files: Iterable[tuple[str, bytes]]) -> dict[str, bytes]:
    by_path: dict[str, bytes] = {}
    for name, content in files:
        path = clean_path(name) or "file"
        if by_path.setdefault(path, content) != content:
            refuse("is the name of two different files", "Import their folder, or rename one.", path)
    return by_path
