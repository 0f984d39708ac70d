"""A record with every field, its changes one by one, and what is generated from it."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from registry.delivery.document import compile_settings
from registry.design.diff.wording import name_binding_change
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part, Trait, list_fields_with
from registry.design.record.findings import InvalidRecord
from registry.monitoring.rendering import RENDERINGS
from registry.monitoring.rendering.subject import MonitoredEnvironment, Subject
from tests.registry.design.rules.sample import SAMPLE


def fill(part: type[Part], stated: dict[str, Any]) -> dict[str, Any]:
    """Return the document with the example of every field that it doesn't state, and an item in every list."""
    document = dict(stated)
    for name, field in part.model_fields.items():
        inner = documents.get_part_type(field.annotation)
        if inner is None:
            document.setdefault(name, (field.examples or [None])[0])
        elif field.default == ():
            document[name] = [fill(inner, element) for element in stated.get(name) or [{}]]
        else:
            document[name] = fill(inner, stated.get(name, {}))
    return document


FULL = documents.parse(fill(DesignRecord, SAMPLE))
DECLARED = {
    f"{type(part).__name__}.{name}"
    for _, part in pointers.walk(FULL)
    for name in list_fields_with(Trait.WORDING, type(part))
}


def iter_leaves() -> Iterator[tuple[str, str, Any]]:
    for part_pointer, part in pointers.walk(FULL):
        for pointer, name, stated in pointers.iter_fields(part, part_pointer):
            if documents.get_part_type(type(part).model_fields[name].annotation) is None:
                assert stated not in (None, ()), pointer
                yield f"{type(part).__name__}.{name}", pointer, stated


def list_changed_records(pointer: str, stated: Any) -> list[DesignRecord]:
    """Return the record without the value, and with another text where the field accepts one."""
    records = [documents.replace_value(FULL, pointer, None)]
    if isinstance(stated, str):
        with suppress(InvalidRecord):
            records.append(documents.replace_value(FULL, pointer, f"{stated}x"))
    return records


def render_outputs(record: DesignRecord) -> dict[str, Any]:
    subject = Subject("orders", "Orders", "1.0", record, (MonitoredEnvironment("production", True),), "https://r.test")
    outputs: dict[str, Any] = {rendering.name: "".join(rendering.write([subject])) for rendering in RENDERINGS}
    # OpenSLO quotes the purpose as the description of its service. Its objectives follow.
    outputs["openslo"] = outputs["openslo"].split("---\n")[2:]
    return outputs | {name: compile_settings(record, name) for name in ("staging", "production")}


def is_wording_change(before: DesignRecord, after: DesignRecord) -> bool:
    return not name_binding_change(before, after, frees_descriptive=False)
