"""Compares stored API descriptions. The comparison with the version before is kept with a description."""

from dataclasses import dataclass, replace
from typing import Any

from django.core.cache import cache

from registry import importers
from registry.access import withholding
from registry.design import compatibility
from registry.design.compatibility import Effect
from registry.design.compatibility.effects import Example
from registry.design.record.findings import InvalidRecord
from registry.importers import Folder, ImportOptions, Sides
from registry.importers.reading import archives
from registry.models import Description

CACHE_SECONDS = 86_400


@dataclass(frozen=True, slots=True)
class Comparison:
    effects: list[Effect]
    unselected: list[str]
    """The operations, channels and events of the old description that weren't imported."""
    is_complete: bool = True
    """False if the descriptions couldn't be compared, so that the records have to be."""


def get_import_options(description: Description) -> ImportOptions:
    options = description.options
    return ImportOptions(
        only=tuple(options.get("only", ())),
        sides=Sides(**options.get("sides", {})),
        topic=options.get("topic", ""),
        envelope=options.get("envelope", ""),
        encoding=options.get("encoding", ""),
    )


def load(old: Description, new: Description) -> Comparison | None:
    """Return the comparison, or None for formats that a record contains in full."""
    stored = new.comparison
    if stored is None or stored["against"] != old.pk:
        key = f"description-comparison:{old.pk}:{old.sha256}:{new.sha256}"
        stored = cache.get_or_set(
            withholding.build_cache_key(key), lambda: compare(old, _read_again(new)), CACHE_SECONDS
        )
    assert stored is not None
    # `_dump` writes this form, in which effects refer to lists of names by their positions.
    if "effects" not in stored:
        return None
    reaches = [tuple(stored["names"][index] for index in indexes) for indexes in stored["reaches"]]
    effects = [
        Effect(verdict, subject, what, reason, reaches[index], mode)
        for verdict, subject, what, reason, index, mode in stored["effects"]
    ]
    for position, keyword, example in stored.get("details", ()):
        effects[position] = replace(effects[position], keyword=keyword, example=example and Example(*example))
    return Comparison(effects, stored["unselected"], stored["is_complete"])


def compare(previous: Description, new: importers.Description | None) -> dict[str, Any]:
    """Return what `Description.comparison` holds."""
    old = _read_again(previous)
    if old is None or new is None or old.format != new.format:
        reason = "The two versions have different formats, or one can no longer be read"
        effect = Effect("not_compared", previous.name, "the API description changed", reason)
        return _dump(previous, Comparison([effect], [], is_complete=False))
    if old.build_api is None or new.build_api is None:
        return {"against": previous.pk}
    before, after = old.build_api(), new.build_api()
    effects = compatibility.compare(before.interface, after.interface)
    return _dump(previous, Comparison(effects, sorted(before.unselected)))


def _dump(previous: Description, comparison: Comparison) -> dict[str, Any]:
    """Return the comparison as JSON.

    Thousands of changes can reach the same hundreds of operations, so each list and each name is stored once.
    """
    reaches = {
        names: index for index, names in enumerate(dict.fromkeys(effect.reaches for effect in comparison.effects))
    }
    names = {name: index for index, name in enumerate(dict.fromkeys(name for names in reaches for name in names))}
    return {
        "against": previous.pk,
        "is_complete": comparison.is_complete,
        "unselected": list(map(_clean, comparison.unselected)),
        "names": list(map(_clean, names)),
        "reaches": [[names[name] for name in reached] for reached in reaches],
        "effects": [
            [
                effect.verdict,
                *map(_clean, (effect.subject, effect.what, effect.reason)),
                reaches[effect.reaches],
                effect.mode,
            ]
            for effect in comparison.effects
        ],
        "details": [
            [position, _clean(effect.keyword), effect.example and list(map(_clean, effect.example))]
            for position, effect in enumerate(comparison.effects)
            if effect.keyword or effect.example
        ],
    }


def _clean(text: str) -> str:
    """Escapes in a file can produce characters that PostgreSQL refuses or that can't be displayed."""
    return text if text.isprintable() else "".join(sign if sign.isprintable() else "?" for sign in text)


def _read_again(description: Description) -> importers.Description | None:
    main = description.paths[0]
    try:
        options = get_import_options(description)
        folder = Folder(read_files(description), main=main)
        folder.encoding = options.encoding
        imported = importers.read_folder(folder, None, options)
    except InvalidRecord:
        return None
    return next(iter(imported.descriptions), None)


def read_files(description: Description) -> dict[str, bytes]:
    content = bytes(description.content)
    return archives.unpack(content) if len(description.paths) > 1 else {description.paths[0]: content}
