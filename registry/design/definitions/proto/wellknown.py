"""The files that are part of protoc and the standard options, as the protobuf library declares them."""

import importlib
from collections.abc import Iterator
from functools import cache
from typing import Any, Literal

Target = Literal["file", "message", "field", "oneof", "enum", "value", "service", "method", "range"]

_NAMES = "any api descriptor duration empty field_mask source_context struct timestamp type wrappers"
FILES = tuple(f"google/protobuf/{name}.proto" for name in _NAMES.split())
DESCRIPTOR_FILE = "google/protobuf/descriptor.proto"
TARGETS: dict[Target, tuple[str, str]] = {
    "file": ("google.protobuf.FileOptions", "TARGET_TYPE_FILE"),
    "message": ("google.protobuf.MessageOptions", "TARGET_TYPE_MESSAGE"),
    "field": ("google.protobuf.FieldOptions", "TARGET_TYPE_FIELD"),
    "oneof": ("google.protobuf.OneofOptions", "TARGET_TYPE_ONEOF"),
    "enum": ("google.protobuf.EnumOptions", "TARGET_TYPE_ENUM"),
    "value": ("google.protobuf.EnumValueOptions", "TARGET_TYPE_ENUM_ENTRY"),
    "service": ("google.protobuf.ServiceOptions", "TARGET_TYPE_SERVICE"),
    "method": ("google.protobuf.MethodOptions", "TARGET_TYPE_METHOD"),
    "range": ("google.protobuf.ExtensionRangeOptions", "TARGET_TYPE_EXTENSION_RANGE"),
}
"""The message that holds the options of each kind of declaration, and the library's name for the kind."""
OPTION_MESSAGES = frozenset(message for message, _ in TARGETS.values())
FEATURE_MESSAGE = "google.protobuf.FeatureSet"


@cache
def load_types(file: str) -> dict[str, Any]:
    """Return the descriptors of messages and enums by their full names. The library is slow to import."""
    if file not in FILES:
        return {}
    descriptor = importlib.import_module(f"{file.removesuffix('.proto').replace('/', '.')}_pb2").DESCRIPTOR
    declarations = [*descriptor.enum_types_by_name.values(), *_walk(descriptor.message_types_by_name.values())]
    return {declared.full_name: declared for declared in declarations}


def _walk(messages: Any) -> Iterator[Any]:
    for message in messages:
        if not message.GetOptions().map_entry:
            yield from (message, *message.enum_types, *_walk(message.nested_types))


@cache
def load_options(message: str) -> dict[str, Any]:
    """Return the descriptors of the standard options or features that a source can set by their name."""
    fields = load_types(DESCRIPTOR_FILE)[message].fields
    return {
        field.name: field for field in fields if field.name not in ("features", "map_entry", "uninterpreted_option")
    }


def list_targets(feature: Any) -> list[Target]:
    options = feature.GetOptions()
    return [target for target, (_, name) in TARGETS.items() if getattr(options, name) in options.targets]
