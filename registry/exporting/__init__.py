"""Exports a record as diagrams and files. Uses no Django, network or clock."""

from collections.abc import Callable
from itertools import chain

from registry.design.attached_files import to_file_name
from registry.design.record import DesignRecord
from registry.design.record.characters import reveal_hidden
from registry.support.zip_files import write_zip

from . import cloudevents, ddl, definitions
from .asyncapi import write_asyncapi
from .backstage import write_backstage
from .base import CannotExport, Exporter, File, list_files
from .html_page import write_html
from .markdown import Cover, write_markdown
from .openapi import write_openapi
from .saga import write_saga_mermaid
from .schemas import write_json_schema
from .topology import write_topology_mermaid
from .yaml_json import write_json, write_yaml
lazy from .printing.pdf import write_pdf
lazy from .printing.word import write_word


def _reveal_hidden_in(write: Callable[..., str]) -> Callable[[DesignRecord, Cover], str]:
    """Show invisible characters by their code points in formats for readers. YAML and JSON have escapes for them."""
    return lambda record, cover: reveal_hidden(write(record, cover))


def _write_pdf(record: DesignRecord, cover: Cover) -> bytes:
    return write_pdf(record, cover)


def _write_word(record: DesignRecord, cover: Cover) -> bytes:
    return write_word(record, cover)


def _write_topology(record: DesignRecord, cover: Cover) -> str:
    return write_topology_mermaid(record, cover.load_names(record).systems)


def _write_saga(record: DesignRecord, cover: Cover) -> str:
    return write_saga_mermaid(cover.load_names(record).name_systems(record)) if record.saga.steps else ""


def _write_archive(record: DesignRecord, cover: Cover) -> bytes:
    """Return all files. For one that can't be written, a text file gives the reason."""
    contents: dict[str, str | bytes] = {}
    for file in list_files(record, chain(*GROUPS.values())):
        try:
            contents[file.build_name(cover)] = file.write(record, cover)
        except CannotExport as error:
            contents[f"{file.build_name(cover)}.error.txt"] = f"{error}\n"
    attached_files = cover.load_material(record).files
    contents |= {f"attachments/{to_file_name(name)}": content for name, content in attached_files.items()}
    return write_zip((name, content) for name, content in contents.items() if content)


PRINTED = (
    Exporter("pdf", "PDF", "The document for a partner or an archive, with diagrams and signatures, as PDF/A.",
             ".pdf", "application/pdf", _write_pdf, is_text=False),
    Exporter("docx", "Word", "The same, to edit or to put into your company's template.",
             ".docx", (
             "application/vnd.openxmlformats-officedocument.wordprocessingml.document"
             ), _write_word, is_text=False),
)  # fmt: skip
DOCUMENTS = (
    Exporter("markdown", "Markdown", "The whole document with its history and signatures, for a wiki or an archive.",
             ".md", "text/markdown", _reveal_hidden_in(write_markdown)),
    Exporter("html", "Web page", "One file with all diagrams, to send or print.",
             ".html", "text/html", _reveal_hidden_in(write_html), is_text=False),
)  # fmt: skip
SOURCES = (
    Exporter("yaml", "YAML", "The record as text, to store with your code or import again.",
             ".yaml", "application/yaml", lambda record, cover: write_yaml(record)),
    Exporter("json", "JSON", "The record for programs. The schema is at /api/schemas/design-record.json.",
             ".json", "application/json", lambda record, cover: write_json(record)),
    Exporter("topology", "Topology as Mermaid", "The diagram as text, for pages that support Mermaid.",
             ".topology.mmd", "text/vnd.mermaid", _reveal_hidden_in(_write_topology)),
    Exporter("saga", "Saga as Mermaid", "The saga's steps and their compensation, as a sequence diagram.",
             ".saga.mmd", "text/vnd.mermaid", _reveal_hidden_in(_write_saga)),
)  # fmt: skip
FOR_TOOLS = (
    Exporter("openapi", "OpenAPI 3.1", "Operations, schemas, errors and authentication of a REST contract.",
             ".openapi.yaml", "application/yaml", write_openapi, protocol="rest"),
    Exporter("asyncapi", "AsyncAPI 3.0", "Topics, events, and WebSocket and AMQP contracts.",
             ".asyncapi.yaml", "application/yaml", write_asyncapi),
    Exporter("proto", "Protocol Buffers", "The service and the messages of a gRPC contract.",
             ".proto", "text/plain", _reveal_hidden_in(definitions.write_proto), protocol="grpc"),
    Exporter("graphql", "GraphQL", "The schema or the operations of a GraphQL contract.",
             ".graphql", "text/plain", _reveal_hidden_in(definitions.write_graphql), protocol="graphql"),
    Exporter("json-schema", "JSON Schema", "A definition for each request, response, frame and event.",
             ".schema.json", "application/schema+json", write_json_schema),
    Exporter("cloudevents", "CloudEvents", "The examples of all events as a batch, for tests.",
             ".cloudevents.json", "application/cloudevents-batch+json", cloudevents.write_batch),
    Exporter("backstage", "Backstage", "The integration as a System, with Components, APIs and Resources.",
             ".catalog-info.yaml", "application/yaml", write_backstage),
    Exporter("ddl-postgresql", "PostgreSQL table", "The processed_events table, with which consumers skip duplicates.",
             ".postgresql.sql", "application/sql", ddl.write_postgresql),
    Exporter("ddl-mysql", "MySQL table", "The processed_events table for MySQL 8 or later.",
             ".mysql.sql", "application/sql", ddl.write_mysql),
)  # fmt: skip
ARCHIVE = Exporter(
    "all.zip",
    "All files",
    "Every export, and the attachments.",
    ".zip",
    "application/zip",
    _write_archive,
    is_text=False,
)

GROUPS = {"Documents": (*PRINTED, *DOCUMENTS), "For other tools": FOR_TOOLS, "Record and diagrams": SOURCES}
EXPORTERS = (*chain(*GROUPS.values()), ARCHIVE)
EVIDENCE = (*DOCUMENTS, *SOURCES)
"""The formats in an evidence bundle."""


def find(name: str) -> Exporter | None:
    return next((exporter for exporter in EXPORTERS if exporter.name == name), None)
