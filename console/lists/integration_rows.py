"""The rows of the list of integrations: what its columns read, and the same cells as text for a spreadsheet."""

from typing import Any

from console.integration import status
from console.lists.flow_lines import write_flows
from console.lists.listings import Column
from registry.design.record import labels
from registry.models.accounts.people import select_display_name
from registry.models.authoring.integration_columns import select_main_value
from registry.models.monitoring.health import Health

LIST_FIELDS = (
    *("pk", "slug", "sheet_id", "name", "project", "type", "criticality", "main_criticality_rank"),
    *("created_at", "updated_at", "errors", "warnings", "findings_rank", "current__major", "current__minor"),
    *("main_type", "main_criticality", "tag_slugs", "links", "newest_links", "owner_name", "custom_fields"),
    *status.FIELDS,
)
"""The fields that the columns show or sort by."""


def select_rows(integrations: Any) -> Any:
    rows = status.annotate(integrations.with_tags().with_links()).annotate(
        owner_name=select_display_name("owner"),
        main_type=select_main_value("type"),
        main_criticality=select_main_value("criticality"),
    )
    return rows.values_list(*LIST_FIELDS, named=True)


def write_cell(row: Any, column: Column) -> object:
    """Return what `console/lists/integration_rows.html` draws, but with all flows, and with dates instead of ages."""
    if column.custom_slug:
        return row.custom_fields.get(column.custom_slug, "")
    match column.name:
        case "id":
            return row.sheet_id or row.slug
        case "parties":
            return _add_planned(write_flows(row.links), write_flows(row.newest_links))
        case "state":
            return status.decide(row).text
        case "health":
            reading = Health.parse(row.health).headline
            return reading.figure if reading else "No data"
        case "type" | "criticality":
            choices = (getattr(row, f"main_{column.name}"), getattr(row, column.name))
            return _add_planned(*(labels.format_choice(choice) if choice else "" for choice in choices))
        case "revision":
            # A spreadsheet would read 1.10 as the number 1.1.
            return f"v{row.current__major}.{row.current__minor}"
        case "findings":
            return row.errors + row.warnings
        case "tags":
            return ", ".join(row.tag_slugs)
        case "owner":
            return row.owner_name
        case "created" | "updated":
            return getattr(row, f"{column.name}_at").date()
    return getattr(row, column.name)


def _add_planned(live: str, planned: str) -> str:
    return live if live == planned else f"{live or 'Not stated'} (planned: {planned or 'not stated'})"
