"""Request and response types, derived from the fields of each kind of entry."""

from copy import copy
from dataclasses import dataclass
from functools import cache
from typing import Any

from pydantic import ConfigDict, Field, create_model
from pydantic.fields import FieldInfo
from pydantic_core import PydanticUndefined

from api.shapes import Shape
from registry.configuration.base import Entry, Resource

SECRET = "The token, or the secret that signs a webhook's events. Only returned here. Empty for a chat."  # noqa: S105


class DerivedShape(Shape):
    # A derived type has no source with docstrings, and searching for it takes seconds.
    model_config = ConfigDict(use_attribute_docstrings=False)


@dataclass(frozen=True, slots=True)
class Shapes:
    """The bodies of POST (`new`) and PATCH (`change`), and the answers. `created` adds a secret, if there is one."""

    new: type[Shape]
    change: type[Shape]
    stored: type[Shape]
    created: type[Shape]
    page: type[Shape]


@cache
def derive_shapes(resource: Resource[Any]) -> Shapes:
    name = resource.entry.__name__.removesuffix("Entry")
    summary = resource.entry.__doc__
    fields = _copy_fields(resource.entry)
    required_fields = _copy_fields(resource.facts, required=True) | _copy_fields(resource.entry, required=True)
    stored: Any = create_model(name, __base__=DerivedShape, __doc__=summary, **required_fields)
    created = stored
    if resource.has_secret:
        created = create_model(
            f"Issued{name}", __base__=stored, __doc__=summary, secret=(str, Field(description=SECRET))
        )
    page_fields: dict[str, Any] = {
        "items": (list[stored], Field(description="The entries.")),
        "next": (str | None, Field(description="The URL of the next page.")),
        "previous": (str | None, Field(description="The URL of the previous page.")),
    }
    return Shapes(
        new=create_model(f"New{name}", __base__=DerivedShape, __doc__=summary, **fields),
        change=create_model(
            f"{name}Change",
            __base__=DerivedShape,
            __doc__="The fields to change. The others keep their values.",
            **_copy_fields(resource.entry, required=False),
        ),
        stored=stored,
        created=created,
        page=create_model(type(resource).__name__, __base__=DerivedShape, __doc__="A list of entries.", **page_fields),
    )


def _copy_fields(entry: type[Entry], *, required: bool | None = None) -> dict[str, Any]:
    """Return the fields as they are, or all as required, or all as optional without a default."""
    fields = {}
    for name, original in entry.model_fields.items():
        about: FieldInfo = copy(original)
        if required is not None:
            about.default = PydanticUndefined
            about.default_factory = None if required else lambda: None
        fields[name] = (about.annotation, about)
    return fields


class Rotation(Shape):
    """How a token is replaced."""

    overlap_hours: int = Field(default=24, ge=0, le=168, strict=True)
    """How long the old token keeps working."""


class ConfigurationFiles(Shape):
    """The configuration as files."""

    files: dict[str, str] = Field(examples=[{"teams": "teams:\n- slug: payments\n  name: Payments\n"}])
    """The YAML text of each list, by its name."""
    not_allowed: list[str]
    """The lists that the caller may not read."""
