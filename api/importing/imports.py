"""Import of files from other tools. A pipeline can check the result before it saves anything."""

from base64 import b64encode
from typing import Any, get_args

from rest_framework.request import Request

from api import bodies, pins, query_params
from api.authoring import shapes
from api.endpoints import Endpoint
from api.openapi_decorators import FILE_BODY, describe, query_parameter
from api.problems import ApiError
from api.uploads import read_file
from registry.authoring import starting, unknown_fields, uploads
from registry.design.attached_files import compute_digest
from registry.design.definitions.files import find_codec
from registry.design.record import documents
from registry.design.record.events import Envelope
from registry.design.record.findings import Problem
from registry.importers import IMPORTERS, Note
from registry.importers.base_urls import LEFT_OUT
from registry.importers.reading import encodings
from registry.importing import matching, open_questions, plans
from registry.importing.answers import Answers
from registry.models import Upload
from registry.support.errors import Invalid
from registry.support.names import derive_slug

FORMATS = tuple(importer.name for importer in IMPORTERS)
UNITS = ("guess", "require")
FILENAME = query_parameter("filename", "The file's name. Its extension helps to detect the format.")
MAIN = query_parameter("main", "For a zip archive: the file to start from. Default: all descriptions in it")
ENCODING = query_parameter(
    "encoding",
    "The encoding of files that are neither Unicode nor declare theirs, such as `windows-1252`. "
    "Default: the charset of the Content-Type",
)
ANSWERS = (
    ENCODING,
    query_parameter(
        "environment",
        "The environment of a base URL, as `production=https://pay.example.com`. `-=URL` leaves it out. Repeatable",
    ),
    query_parameter("envelope", "The envelope of events whose file states none", get_args(Envelope)),
    query_parameter("topic", "The topic of events whose file names none"),
)
"""The answers that an update takes too."""
PARAMETERS = (
    FILENAME,
    MAIN,
    query_parameter("as", "The file's format. Default: detected automatically", FORMATS),
    query_parameter("only", "Tags, path prefixes, channels or headings to import, separated by commas. Default: all"),
    query_parameter("units", "Has no effect: a time without a unit is always left out", UNITS),
    query_parameter("consumer", "The system that consumes, by its slug or its name"),
    query_parameter("provider", "The system that provides, by its slug or its name"),
    query_parameter(
        "described", "The side whose messages the file describes. Default: the one that sends", matching.ROLES
    ),
    *ANSWERS,
    query_parameter("setting", "The lines of a document whose values always apply, separated by commas"),
    query_parameter("accept", "The keys of the suggested operations to import, separated by commas"),
)


class Import(Endpoint):
    @describe(
        shapes.ImportedFile,
        request=FILE_BODY,
        parameters=PARAMETERS,
        operation_id="import_file",
    )
    def post(self, request: Request) -> shapes.ImportedFile:
        """Convert a file to a design record, and report line by line what was read and what was left out. Nothing is
        saved.

        Send the file, or a zip archive of several, as the request body. You can use the returned document to create
        an integration or to update a draft.
        """
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        answers = _read_answers(request, params)
        content = read_file(request)
        upload = Upload(content=content, filename=params["filename"])
        try:
            plan = plans.plan_import(upload, answers, None)
        except Invalid as error:
            raise ApiError("malformed", "The file cannot be read.", errors=error.problems) from None
        imported = plan.parsed
        left_out = [*imported.left_out, *open_questions.iter_open_questions(plan)]
        return shapes.ImportedFile.from_attributes(
            imported,
            document=plan.document,
            sha256=compute_digest(content),
            understood=[serialize_note(note) for note in imported.understood],
            left_out=[serialize_note(note) for note in left_out] + _list_cut_fields(request, plan.document),
            groups=[shapes.ImportGroup.from_attributes(group) for group in imported.groups],
            attachments={digest: b64encode(file).decode() for digest, file in imported.attachments.items()},
        )


def _read_answers(request: Request, params: dict[str, str]) -> Answers:
    lists = query_params.parse_repeated(request, {"setting": (), "accept": ()})
    lines, keys = (",".join(lists.get(name, [])).replace(",", " ").split() for name in ("setting", "accept"))
    if not all(line.isascii() and line.isdigit() for line in lines):
        raise ApiError(
            "invalid", errors=[Problem("setting", "is not a list of lines", "Write numbers, such as 12,14.")]
        )
    return Answers(
        format=params["as"],
        encoding=read_encoding(request),
        main=params["main"],
        only=uploads.split_selection(params["only"]),
        consumer=params["consumer"] and derive_slug(matching.find_system_slug(params["consumer"])),
        provider=params["provider"] and derive_slug(matching.find_system_slug(params["provider"])),
        described=params["described"],
        envelope=params["envelope"],
        topic=params["topic"],
        environments=read_environments(request),
        ticked_lines=set(map(int, lines)),
        accepted=set(keys),
    )


def read_encoding(request: Request) -> str:
    """Return Python's name for the encoding that the request names, or ""."""
    name = request.query_params.get("encoding", "").strip()
    codec = find_codec(name) if name else bodies.read_charset(request._request)
    if name and codec not in encodings.ENCODINGS and not bodies.ENCODINGS.fullmatch(codec):
        raise ApiError("invalid", errors=[Problem("encoding", "is not supported", "Write one such as windows-1252.")])
    return "" if codec == "utf-8" else codec


def read_environments(request: Request) -> dict[str, str]:
    """Return the chosen environments by URL."""
    names = [*starting.load_environments(), LEFT_OUT]
    environments = {}
    for answer in query_params.parse_repeated(request, {"environment": ()}).get("environment", []):
        name, _, url = answer.partition("=")
        if name not in names or not url:
            fix = f"Write NAME=URL, where NAME is one of: {', '.join(names)}."
            raise ApiError("invalid", errors=[Problem("environment", "doesn't name an environment and a URL", fix)])
        environments[url] = name
    return environments


def _list_cut_fields(request: Request, document: dict[str, Any]) -> list[shapes.ImportNote]:
    """Return a note for each imported value that the token's pin removes from the answer."""
    release = pins.get_pinned_release(request)
    if not release:
        return []
    notes = []
    for pointer in unknown_fields.list_hidden_pointers(documents.parse_stored(document), release):
        text = f"{pointer} is left out, because your token is pinned to {release}. Use a token without a pin."
        notes.append(shapes.ImportNote(file="", line=None, path_in_source="", target="", text=text, kind="left"))
    return notes


def serialize_note(note: Note) -> shapes.ImportNote:
    return shapes.ImportNote.from_attributes(note, target=note.target_pointer)
