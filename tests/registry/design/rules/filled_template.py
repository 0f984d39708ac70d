"""The template as people fill it in."""

from pathlib import Path
from typing import Any

from registry.design.record import DesignRecord, documents
from registry.design.skeletons import read_yaml

FILLED = read_yaml(Path(__file__).with_name("filled_template.yaml"))
RECORD = documents.parse(FILLED)
REST = "contracts[refunds-api]"


def edit(changes: dict[str, Any]) -> DesignRecord:
    record = RECORD
    for pointer, value in changes.items():
        record = documents.replace_value(record, pointer, value)
    return record
