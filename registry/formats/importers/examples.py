"""Removes the imported examples that the rules would refuse, so that a valid description causes no errors."""

from dataclasses import replace

from registry.design.definitions import schemas
from registry.design.definitions.bodies import WITH_JSON, get_body, validate_example
from registry.design.record import documents, pointers
from registry.design.rules.base import iter_places

from .base import ImportResult, Note

__all__ = ["drop_wrong_examples"]


def drop_wrong_examples(imported: ImportResult) -> ImportResult:
    """The importers check examples within a small limit. This goes as far as the rules do, in their order."""
    record = documents.parse_stored(imported.document)
    places = [place for place in iter_places(record, None) if isinstance(place.part, WITH_JSON)]
    if not any(get_body(place.part).example for place in places):
        return imported
    notes = []
    with schemas.limit_validation(steps=2 * schemas.MAX_TOTAL_STEPS):
        for place in places:
            body = get_body(place.part)
            if body.schema and body.example is None:
                schemas.reserve_nodes(body.schema)
            elif (comparison := validate_example(body)) and comparison.wrong:
                pointer = pointers.join(place.pointer, body.example_field)
                record = documents.replace_value(record, pointer, None)
                text = f"Example does not match its schema: {comparison.wrong[0][:200]}."
                notes.append(Note(None, "", pointer, text, "left"))
    return replace(imported, document=documents.dump(record), left_out=(*imported.left_out, *notes))
