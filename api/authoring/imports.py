"""Import of files from other tools. A pipeline can check the result before it saves anything."""

from django.http import HttpRequest
from drf_spectacular.types import OpenApiTypes
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.authoring import shapes
from api.endpoints import Endpoint, said
from api.openapi_decorators import described, query
from api.problems import Refused
from registry.errors import Invalid
from registry.importers import IMPORTERS, MAX_FILE_SIZE, ImportOptions, Note
from registry.services.authoring import uploads

FORMATS = tuple(each.name for each in IMPORTERS)
FORMS = ("multipart/form-data", "application/x-www-form-urlencoded", "")
"""Content types of forms, whose body isn't the file itself."""
TYPES = (
    "application/octet-stream",
    "application/yaml",
    "application/json",
    "text/plain",
    "text/markdown",
    "application/zip",
)
FILENAME = query("filename", "The file's name. Its extension helps to detect the format.")
MAIN = query("main", "For a zip archive: the file to start from. Default: all descriptions in it")
PARAMETERS = (
    FILENAME,
    MAIN,
    query("as", "The file's format. Default: detected automatically", FORMATS),
    query("only", "Tags, path prefixes or channels to import, separated by commas. Default: all"),
)


class Import(Endpoint):
    """Import a file."""

    @described(
        shapes.ImportedFile,
        "malformed",
        "too-large",
        "unsupported-type",
        "invalid",
        request=dict.fromkeys(TYPES, OpenApiTypes.BINARY),
        parameters=PARAMETERS,
        operation_id="import_file",
    )
    def post(self, request: Request) -> Response:
        """Convert a file to a design record, and report line by line what was read and what was left out. Nothing is
        saved.

        Send the file, or a zip archive of several, as the request body. You can use the returned document to create
        an integration or to update a draft.
        """
        wanted = query_params.of(request, {"filename": (), "as": FORMATS, "only": (), "main": ()})
        options = ImportOptions(only=uploads.split_selection(wanted["only"]), main=wanted["main"])
        content = file_in(request)
        try:
            found = uploads.read(bodies.in_utf8(request._request, content), wanted["filename"], wanted["as"], options)
        except Invalid as broken:
            raise Refused("malformed", "The file cannot be read.", errors=broken.problems) from None
        return said(
            shapes.ImportedFile(
                format=found.format,
                title=found.title,
                sha256=uploads.compute_digest(content),
                document=found.document,
                understood=[note_shape(each) for each in found.understood],
                left_out=[note_shape(each) for each in found.left_out],
                groups=[shapes.ImportGroup(name=each.name, count=each.count) for each in found.groups],
            )
        )


def file_in(request: Request) -> bytes:
    """Return the file in the body, which may be larger than other bodies."""
    plain: HttpRequest = request._request
    if plain.content_type in FORMS:
        raise Refused("unsupported-type", fix=f"Send the file itself, as {TYPES[0]} or {TYPES[1]}.")
    return bodies.content(plain, MAX_FILE_SIZE)


def note_shape(note: Note) -> shapes.ImportNote:
    return shapes.ImportNote(
        file=note.file,
        line=note.line,
        path_in_source=note.path_in_source,
        target=note.target_pointer,
        text=note.text,
        kind=note.kind,
    )
