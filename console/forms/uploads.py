"""Receives uploaded files in memory with their folders, up to the limits of an import."""

from typing import Any

from django.core.files.uploadedfile import SimpleUploadedFile
from django.core.files.uploadhandler import FileUploadHandler, SkipFile, StopUpload
from django.http.multipartparser import MultiPartParser

from console.requests import PageRequest
from registry.authoring import uploads
from registry.design.record.findings import Problem
from registry.importers import MAX_FILE_SIZE
from registry.importers.reading import archives
from registry.support.errors import Invalid

_EXCEEDED = "console.exceeded_upload_limit"


class BoundedUploadHandler(FileUploadHandler):
    """Parses forms with files. It replaces Django's parser, which drops the folders from their names."""

    def handle_raw_input(
        self, input_data: Any, META: Any, content_length: int, boundary: Any, encoding: str | None = None
    ) -> Any:
        return _ParserWithFolders(META, input_data, [_Receiver(self.request)], encoding).parse()


class _ParserWithFolders(MultiPartParser):
    def sanitize_file_name(self, file_name: str) -> str | None:
        return archives.clean_path(file_name) or None


class _File(SimpleUploadedFile):
    path = ""


class _Receiver(FileUploadHandler):
    """Discards the rest of a request that exceeds a limit, and remembers why."""

    count = size = 0

    def new_file(self, *arguments: Any, **options: Any) -> None:
        super().new_file(*arguments, **options)
        self.received = bytearray()
        self.count += 1
        if self.count > archives.MAX_FILES:
            self.stop(f"is one of more than {archives.MAX_FILES:,} files")
        if archives.is_clutter(self.file_name or ""):
            raise SkipFile

    def receive_data_chunk(self, raw_data: bytes, start: int) -> None:
        self.received += raw_data
        self.size += len(raw_data)
        if self.size > MAX_FILE_SIZE:
            self.stop(f"is larger than {MAX_FILE_SIZE:,} bytes" + (" with the other files" if self.count > 1 else ""))

    def file_complete(self, file_size: int) -> SimpleUploadedFile:
        file = _File("file", bytes(self.received))
        file.path = self.file_name or "file"
        return file

    def stop(self, message: str) -> None:
        if self.request is not None:
            self.request.META[_EXCEEDED] = Problem(self.file_name or "", message, "Leave out what is not needed.")
        raise StopUpload


def has_upload(request: PageRequest) -> bool:
    """Whether a file was sent, even one that was too large to be received."""
    return bool(request.FILES) or _EXCEEDED in request.META


def read_files(request: PageRequest) -> list[tuple[str, bytes]]:
    """Return the path and content of each uploaded file. Raises Invalid."""
    files = [(file.path, file.open().read()) for file in request.FILES.getlist("file") if isinstance(file, _File)]
    if _EXCEEDED in request.META:
        raise Invalid([request.META[_EXCEEDED]])
    return files


def read_upload(request: PageRequest) -> tuple[str, bytes] | None:
    """Return the name and content of the uploaded file, or of a zip archive of several. Raises Invalid."""
    return join_files(read_files(request))


def join_files(files: list[tuple[str, bytes]]) -> tuple[str, bytes] | None:
    if len(files) < 2:
        return files[0] if files else None
    folders = {path.partition("/")[0] for path, _ in files}
    with uploads.convert_errors():
        return folders.pop() if len(folders) == 1 else f"{len(files):,} files", archives.pack(files)
