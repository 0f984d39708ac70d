"""Says what the live values of one line of a design document are."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Any

from registry.design.record import DesignRecord, labels
from registry.design.record.base import format_duration
from registry.design.record.field_names import name_field
from registry.design.record.policy import LIVE_PARTS
from registry.formats.importers.base import Note, Setting
from registry.formats.importers.descriptions.environments import guess_environment

LABELS = {field: name_field(f"{key}.{field}") for key, part in LIVE_PARTS.items() for field in part.model_fields}
LABELS |= {"path": "URL", "listed": "Delays in ms"}


def describe_environments(record: DesignRecord, notes: Iterable[Note]) -> dict[str, list[str]]:
    """Return the environments of each base URL."""
    guessed_urls = set(" ".join(note.text for note in notes if note.kind == "guessed").split())
    environments = defaultdict(list)
    for contract in record.contracts:
        for row in contract.base_urls:
            if row.url and row.environment:
                remark = " (guessed)" if row.url in guessed_urls else ""
                environments[row.url.rstrip("/")].append(f"Environment: {row.environment}{remark}")
    return environments


def describe_setting(setting: Setting, environments: Mapping[str, list[str]]) -> str:
    texts = [_describe_value(field, value) for field, value in setting.values]
    url = next((value for field, value in setting.values if field in ("url", "path")), "")
    server = "/".join(url.split("/")[:3])
    while url and url not in environments:
        url = url.rpartition("/")[0]
    if not url and "://" in server and "path" in dict(setting.values):
        # An endpoint only becomes a base URL when it is ticked.
        texts.append(f"Environment: {guess_environment(server)[0]} (guessed), if you have it")
    return " · ".join(dict.fromkeys((*texts, *environments.get(url, ()))))


def _describe_value(field: str, value: Any) -> str:
    if field == "sampling":
        return ", ".join(f"{rate['percent'] or '—'} % in {rate['environment'] or '—'}" for rate in value)
    if field == "contract":
        return f"Import this section as the contract {value}"
    if field == "action":
        return labels.format_choice(value)
    if field == "window":
        return f"Window: {format_duration(value)}"
    if field.endswith("_action"):
        return f"Above the limit: {labels.format_setting(field, value)}"
    if field in ("requests_per_minute", "burst_per_second"):
        return labels.format_setting(field, value)
    return f"{LABELS.get(field) or labels.format_field(field)}: {labels.format_setting(field, value)}"
