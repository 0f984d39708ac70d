"""Exports a record as diagrams and files. Uses no Django, network or clock."""

from collections.abc import Callable
from itertools import chain

from ..record import DesignRecord
from ..record.characters import reveal_hidden
from . import cloudevents, ddl, definitions
from .archives import zipped
from .asyncapi import asyncapi
from .backstage import backstage
from .base import CannotExport, Exporter, File, files
from .markdown import Cover, markdown
from .openapi import openapi
from .paper import paper
from .plain import json_text, yaml_text
from .saga import saga_mermaid
from .schemas import json_schema
from .topology import topology_mermaid

__all__ = ["ARCHIVE", "EVIDENCE", "EXPORTERS", "GROUPS", "CannotExport", "Exporter", "File", "files", "find"]


def _visible(write: Callable[..., str]) -> Callable[[DesignRecord, Cover], str]:
    """Show invisible characters by their code points in formats for readers. YAML and JSON have escapes for them."""
    return lambda record, cover: reveal_hidden(write(record, cover))


def _pdf(record: DesignRecord, cover: Cover) -> bytes:
    # Most processes never need these libraries, which are large.
    from .printing.pdf import pdf

    return pdf(record, cover)


def _word(record: DesignRecord, cover: Cover) -> bytes:
    from .printing.word import word

    return word(record, cover)


def _archive(record: DesignRecord, cover: Cover) -> bytes:
    """Return all files. For one that can't be written, a text file gives the reason."""
    found: dict[str, str | bytes] = {}
    for file in files(record, chain(*GROUPS.values())):
        try:
            found[file.name(cover)] = file.write(record, cover)
        except CannotExport as refusal:
            found[f"{file.name(cover)}.error.txt"] = f"{refusal}\n"
    return zipped((name, content) for name, content in found.items() if content)


PRINTED = (
    Exporter("pdf", "PDF", "The whole document with diagrams and signatures, as PDF/A for an archive.",
             ".pdf", "application/pdf", _pdf, is_text=False),
    Exporter("docx", "Word", "The whole document, to edit or to put into your company's template.",
             ".docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document", _word, is_text=False),
)  # fmt: skip
DOCUMENTS = (
    Exporter("markdown", "Markdown", "The whole document with its history and signatures, for a wiki or an archive.",
             ".md", "text/markdown", _visible(markdown)),
    Exporter("html", "Web page", "One file with all diagrams, to send or print.",
             ".html", "text/html", _visible(paper), is_text=False),
)  # fmt: skip
SOURCES = (
    Exporter("yaml", "YAML", "The record as text, to store with your code or import again.",
             ".yaml", "application/yaml", lambda record, cover: yaml_text(record)),
    Exporter("json", "JSON", "The record for programs. The schema is at /api/schemas/design-record.json.",
             ".json", "application/json", lambda record, cover: json_text(record)),
    Exporter("topology", "Topology as Mermaid", "The diagram as text, for pages that support Mermaid.",
             ".topology.mmd", "text/vnd.mermaid", _visible(lambda record, cover: topology_mermaid(record))),
    Exporter("saga", "Saga as Mermaid", "The saga's steps and their compensation, as a sequence diagram.",
             ".saga.mmd", "text/vnd.mermaid", _visible(lambda record, cover: saga_mermaid(record))),
)  # fmt: skip
FOR_TOOLS = (
    Exporter("openapi", "OpenAPI 3.1", "Operations, schemas, errors and authentication of a REST contract.",
             ".openapi.yaml", "application/yaml", openapi, protocol="rest"),
    Exporter("asyncapi", "AsyncAPI 3.0", "Topics, events, and WebSocket and AMQP contracts.",
             ".asyncapi.yaml", "application/yaml", asyncapi),
    Exporter("proto", "Protocol Buffers", "The service and the messages of a gRPC contract.",
             ".proto", "text/plain", _visible(definitions.proto), protocol="grpc"),
    Exporter("graphql", "GraphQL", "The schema or the operations of a GraphQL contract.",
             ".graphql", "text/plain", _visible(definitions.graphql), protocol="graphql"),
    Exporter("json-schema", "JSON Schema", "A definition for each request, response, frame and event.",
             ".schema.json", "application/schema+json", json_schema),
    Exporter("cloudevents", "CloudEvents", "The examples of all events as a batch, for tests.",
             ".cloudevents.json", "application/cloudevents-batch+json", cloudevents.batch),
    Exporter("backstage", "Backstage", "The integration as a System, with Components, APIs and Resources.",
             ".catalog-info.yaml", "application/yaml", backstage),
    Exporter("ddl-postgresql", "PostgreSQL table", "The processed_events table, with which consumers skip duplicates.",
             ".postgresql.sql", "application/sql", ddl.postgresql),
    Exporter("ddl-mysql", "MySQL table", "The processed_events table for MySQL 8 or later.",
             ".mysql.sql", "application/sql", ddl.mysql),
)  # fmt: skip
ARCHIVE = Exporter("all.zip", "All files", "Every export.", ".zip", "application/zip", _archive, is_text=False)

GROUPS = {"Documents": (*PRINTED, *DOCUMENTS), "For other tools": FOR_TOOLS, "Record and diagrams": SOURCES}
EXPORTERS = (*chain(*GROUPS.values()), ARCHIVE)
EVIDENCE = (*DOCUMENTS, *SOURCES)
"""The formats in an evidence bundle."""


def find(name: str) -> Exporter | None:
    return next((each for each in EXPORTERS if each.name == name), None)
