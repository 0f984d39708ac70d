"""Finds searchable names that find nothing in a source's latest messages. Unlike a mask, each is an exact path."""

from collections.abc import Sequence

from registry.dead_letters.brokers import get_header
from registry.dead_letters.collection import parsing
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.dead_letters.decoding import DecodedPayload
from registry.models import DeadLetterSource


def propose_paths(source: DeadLetterSource, samples: Sequence[DecodedPayload]) -> dict[str, list[str]]:
    """Map each name that finds nothing to the full paths of unmasked fields that would."""
    proposals: dict[str, set[str]] = {name: set() for name in source.searchable}
    for sample in samples:
        body, fields = parsing.parse_decoded_body(sample), VisibleFields(sample, Mask(source.masked))
        for name in list(proposals):
            if get_header(sample.headers, name) or body.get_text_at(name):
                del proposals[name]
                continue
            paths = [fields.names[path] for path in fields.find_paths(name.rpartition(".")[2]) if fields.values[path]]
            proposals[name].update(filter(body.get_text_at, paths))
    return {name: sorted(paths) for name, paths in proposals.items()}
