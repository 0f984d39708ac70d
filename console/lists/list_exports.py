"""Exports a list, either all results or the selected rows, streamed row by row."""

import json
from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any

from django.db.models import QuerySet
from django.http import Http404, QueryDict, StreamingHttpResponse
from django.http.response import HttpResponseBase
from django.utils import timezone

from console.current_user import get_user
from console.lists import integration_rows
from console.lists.listings import CUSTOM_PREFIX, INTEGRATIONS, ListQuery
from console.requests import PageRequest
from registry.exporting import csv_rows
from registry.models import Integration, LivePeriod
from registry.models.authoring.integration_filters import select_periods_on
from registry.models.releases.versions import load_live_versions
from registry.support import streaming
from registry.support.days import parse_day

BATCH_SIZE = 200
COLUMNS = (
    *("slug", "name", "project", "state", "type", "criticality", "errors", "warnings"),
    *(
        "created_at",
        "updated_at",
        "purpose",
        "owner__username",
        "tag_slugs",
        "consumers",
        "providers",
        "teams",
        "custom_fields",
    ),
    *("current__major", "current__minor", "current__state", "in_force__major", "in_force__minor"),
    *("live", "live_consumers", "live_providers"),
)
Row = dict[str, Any]


def integrations(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export integrations. The CSV for spreadsheets has what the list shows, and the other files have codes."""
    write = make_writer(request, format, "a list")
    # A form with selected rows sends the list's query string in a single field.
    query = QueryDict(request.GET["query"]) if "query" in request.GET else request.GET
    list_query = ListQuery.parse(INTEGRATIONS.load_custom_fields(), query)
    queryset = Integration.objects.listing(**list_query.to_arguments(get_user(request)))
    if slugs := request.GET.getlist("chosen"):
        queryset = queryset.filter(slug__in=[slug.replace("\x00", "") for slug in slugs])
    if live_on := list_query.filters["live_on"]:
        day = parse_day("live_on", live_on)
        name = f"live-on-{day}-exported"
        if day > timezone.now().date():
            name = "live-now"
        return write(name, _iter_live_versions(queryset, select_periods_on(day, list_query.filters)))
    if format == "csv" and "spreadsheet" in request.GET:
        return write("integrations", _iter_shown_rows(queryset, list_query))
    # The file's column has the criticality of the newest version.
    order = list_query.field.replace("main_criticality_rank", "criticality_rank")
    rows = queryset.with_live().with_tags().with_sides().order_by(order, "id").values(*COLUMNS)
    custom_slugs = [definition.slug for definition in list_query.listing.custom_fields]
    return write("integrations", (_serialize_integration(row, custom_slugs) for row in streaming.iterate(rows)))


def _iter_shown_rows(queryset: QuerySet[Integration], list_query: ListQuery) -> Iterator[Row]:
    rows = integration_rows.select_rows(queryset).order_by(list_query.field, "id")
    for row in streaming.iterate(rows):
        cells = {list_query.listing.first: row.name}
        for column in list_query.columns:
            # A custom field may be named like another column.
            label = f"{column.label} ({column.custom_slug})" if column.label in cells else column.label
            cells[label] = integration_rows.write_cell(row, column)
        yield cells


def iter_batches(queryset: QuerySet[Integration]) -> Iterator[list[Integration]]:
    last_key = 0
    while batch := list(queryset.filter(pk__gt=last_key).order_by("pk")[:BATCH_SIZE]):
        last_key = batch[-1].pk
        yield batch


def _iter_live_versions(queryset: QuerySet[Integration], periods: QuerySet[LivePeriod]) -> Iterator[Row]:
    for batch in iter_batches(queryset.select_related(None).only("slug")):
        for version in load_live_versions([integration.pk for integration in batch], periods):
            revision = version.revision
            for period in version.periods:
                yield {
                    "slug": revision.integration.slug,
                    "name": revision.integration.name,
                    "version": revision.version,
                    "environment": period.environment.slug,
                    "live_from": period.started_at.isoformat(timespec="seconds"),
                    "live_until": period.ended_at.isoformat(timespec="seconds") if period.ended_at else "",
                    "consumers": ", ".join(version.list_systems("consumer")),
                    "providers": ", ".join(version.list_systems("provider")),
                    "signed_by": version.signed_by,
                    "content_hash": revision.content_hash,
                }


def make_writer(request: PageRequest, format: str, subject: str) -> Callable[[str, Iterator[Row]], HttpResponseBase]:  # noqa: A002
    """Return a function that writes rows to a named file in this format. Raises Http404."""
    if format not in WRITERS:
        raise Http404(f"There is no {format!r} of {subject}.")
    media_type, write = WRITERS[format]
    # Spreadsheet programs need the byte order mark to recognize UTF-8, but other programs may not support it.
    bom = ["\ufeff"] if format == "csv" and "spreadsheet" in request.GET else []

    def write_response(name: str, rows: Iterator[Row]) -> HttpResponseBase:
        file = f"{name}-{timezone.now():%Y-%m-%d}.{format}"
        return StreamingHttpResponse(
            chain(bom, write(rows)),
            content_type=media_type,
            headers={"Content-Disposition": f'attachment; filename="{file}"', "Cache-Control": "no-store"},
        )

    return write_response


def _serialize_integration(row: Row, custom_slugs: list[str]) -> Row:
    return {
        "slug": row["slug"],
        "name": row["name"],
        "project": row["project"],
        "state": row["state"],
        "type": row["type"],
        "criticality": row["criticality"],
        "version": _format_version(row, "current"),
        "revision_state": row["current__state"],
        "in_force": _format_version(row, "in_force"),
        "consumers": ", ".join(row["consumers"]),
        "providers": ", ".join(row["providers"]),
        "teams": ", ".join(row["teams"]),
        "owner": row["owner__username"] or "",
        "tags": ", ".join(row["tag_slugs"]),
        "errors": row["errors"],
        "warnings": row["warnings"],
        "created_at": row["created_at"].isoformat(timespec="seconds"),
        "updated_at": row["updated_at"].isoformat(timespec="seconds"),
        "purpose": row["purpose"],
        **{CUSTOM_PREFIX + slug: row["custom_fields"].get(slug, "") for slug in custom_slugs},
        "live": ", ".join(f"{live['version']} in {live['environment']}" for live in row["live"]),
        "live_consumers": ", ".join(row["live_consumers"]),
        "live_providers": ", ".join(row["live_providers"]),
    }


def _format_version(row: Row, revision: str) -> str:
    major = row[f"{revision}__major"]
    return "" if major is None else f"{major}.{row[f'{revision}__minor']}"


def _write_csv(rows: Iterator[Row]) -> Iterator[str]:
    for number, row in enumerate(rows):
        if not number:
            yield csv_rows.format_row(row)
        yield csv_rows.format_row(row.values())


def _write_json(rows: Iterator[Row]) -> Iterator[str]:
    yield "["
    for number, row in enumerate(rows):
        yield f"{',' if number else ''}\n{json.dumps(row, ensure_ascii=False)}"
    yield "\n]\n"


WRITERS: dict[str, tuple[str, Callable[[Iterator[Row]], Iterator[str]]]] = {
    "csv": ("text/csv; charset=utf-8; header=present", _write_csv),
    "json": ("application/json; charset=utf-8", _write_json),
}
