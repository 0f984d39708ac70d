"""Files that are imported together, and how one finds another."""

import posixpath
import unicodedata
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from urllib.parse import unquote

from registry.design.record import characters
from registry.design.record.findings import InvalidRecord

from . import archives, conversion
from .files import decode_text, refuse


class Folder:
    """Files by path. `fetch` returns further files when they are first needed, or None if they don't exist."""

    def __init__(
        self, files: Mapping[str, bytes], fetch: Callable[[str], bytes | None] | None = None, *, main: str | None = None
    ) -> None:
        self.files = dict(files)
        self.main = next(iter(files)) if len(files) == 1 else main
        """The file to start from, if there is no choice."""
        self.is_upload = False
        self.encoding = ""
        """That of the files which are neither Unicode nor declare their own."""
        self.archive_name: str | None = ""
        """The name of the archive that the files came in. Empty without an archive, and None if it has no name."""
        self._fetch = fetch
        self._absent: set[str] = set()
        self._by_name: dict[str, list[str]] = defaultdict(list)
        for path in files:
            self._by_name[posixpath.basename(path).casefold()].append(path)

    @classmethod
    def from_upload(cls, content: bytes, filename: str, encoding: str = "") -> Folder:
        """Return the files of a zip archive, or else a folder with this one file."""
        is_archive = archives.is_zip(content) and not conversion.is_word(content)
        files = archives.unpack(content) if is_archive else {archives.clean_path(filename): content}
        if "[Content_Types].xml" in files or "META-INF/manifest.xml" in files:
            fix = "Save a document as .docx. Import a sheet of systems and integrations under Systems → Import."
            refuse("is an Office document, but not one of Word", fix)
        folder = cls(files)
        folder.is_upload = True
        folder.encoding = encoding
        folder.archive_name = ""
        if is_archive:
            folder.archive_name = filename or None
        return folder

    def has(self, path: str) -> bool:
        if self._fetch and path not in self.files and path not in self._absent and archives.clean_path(path) == path:
            content = self._fetch(path)
            if content is None:
                self._absent.add(path)
            else:
                self.files[path] = content
        return path in self.files

    def find_by_name(self, path: str) -> str | None:
        """Return the only file with the same name. Files that are chosen together arrive without their folders."""
        paths = self._by_name.get(posixpath.basename(path).casefold(), [])
        return paths[0] if len(paths) == 1 else None

    def is_converted(self, path: str) -> bool:
        """Whether this is an uploaded Word document or web page, which is read as Markdown."""
        return self.is_upload and conversion.is_convertible(self.files[path], path)

    def read_text(self, path: str) -> str:
        with in_file(path):
            return self.decode(path)

    def decode(self, path: str) -> str:
        if self.is_converted(path):
            return conversion.convert(self.files[path], self.encoding)[0]
        return decode_text(self.files[path], self.encoding)


@dataclass(slots=True)
class MainFile:
    """The file that an import starts from, and the files that it has needed so far."""

    folder: Folder
    path: str
    used: set[str] = field(default_factory=set)
    attached: set[str] = field(default_factory=set)
    guesses: dict[str, str] = field(default_factory=dict)
    """References that only matched by file name, with the file that was used."""
    missing: list[tuple[str, int | None, str]] = field(default_factory=list)
    """References to files that don't exist: the referring file, its line, and the reference."""
    missing_documentation: list[tuple[str, int | None, str]] = field(default_factory=list)
    """The same for prose and code samples, without which the API is still complete."""

    def find(self, reference: str, origin: str, *, from_any_parent: bool = False) -> str | None:
        """Return the file that a reference in the file `origin` leads to."""
        requested = unicodedata.normalize("NFC", unquote(reference)).replace("\\", "/")
        steps = origin.split("/")[:-1]
        depths = range(len(steps) + 1) if from_any_parent else [len(steps)]
        paths = (posixpath.normpath(posixpath.join(*steps[:n], requested)) for n in depths if "://" not in requested)
        if path := next(filter(self.folder.has, paths), None):
            return path
        namesake = self.folder.find_by_name(requested)
        if namesake is None or namesake == origin:
            return None
        self.guesses[reference] = namesake
        return namesake

    def read_text(self, path: str) -> str:
        """Return the text of a file, which thereby becomes part of the description."""
        self.used.add(path)
        return characters.remove_hidden(self.folder.read_text(path))


def get_stem(path: str) -> str:
    return posixpath.splitext(posixpath.basename(path))[0]


@contextmanager
def in_file(path: str) -> Iterator[None]:
    """Name the file in problems that have no place yet."""
    try:
        yield
    except InvalidRecord as error:
        raise InvalidRecord([replace(problem, path=problem.path or path) for problem in error.problems]) from None
