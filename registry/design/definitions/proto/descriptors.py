"""Builds the descriptors with which the protobuf library reads messages, from .proto sources."""

import importlib
import re
from collections.abc import Mapping

from google.protobuf.descriptor import FileDescriptor
from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    EnumDescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
)
from google.protobuf.descriptor_pool import DescriptorPool

from .preamble import parse_excerpt
from .tree import SCALARS, Enum, Field, Message, ProtoFile

MAIN_FILE = "(main)"
CONFLUENT_FILES = {
    "confluent/type/decimal.proto": (
        'syntax = "proto3"; package confluent.type;'
        " message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"
    )
}
_GOOGLE_FILE = re.compile(r"(google/(?:protobuf|type|rpc)/[a-z_]+)\.proto")


def build_file(source: str, imported_sources: Mapping[str, str]) -> FileDescriptor:
    """Raises ParseError, or TypeError if a type is unknown. Imports that only declare options may be missing."""
    builder = _PoolBuilder({**CONFLUENT_FILES, **imported_sources})
    builder.add_source(MAIN_FILE, source)
    return builder.pool.FindFileByName(MAIN_FILE)


class _PoolBuilder:
    def __init__(self, sources: Mapping[str, str]) -> None:
        self.sources = sources
        self.pool = DescriptorPool()
        self.is_available: dict[str, bool] = {}

    def add_source(self, name: str, source: str) -> None:
        file = parse_excerpt(source)
        imports = [imported.name for imported in file.imports if self._add_import(imported.name)]
        self.pool.Add(_describe_file(name, file, imports))

    def _add_import(self, name: str) -> bool:
        if name not in self.is_available:
            self.is_available[name] = False
            if google_file := _load_google_file(name):
                for dependency in google_file.dependencies:
                    self._add_import(dependency.name)
                self.pool.AddSerializedFile(google_file.serialized_pb)
            elif name in self.sources:
                self.add_source(name, self.sources[name])
            self.is_available[name] = bool(google_file) or name in self.sources
        return self.is_available[name]


def _load_google_file(name: str) -> FileDescriptor | None:
    match = _GOOGLE_FILE.fullmatch(name)
    try:
        return importlib.import_module(f"{match[1].replace('/', '.')}_pb2").DESCRIPTOR if match else None
    except ImportError:
        return None


def _describe_file(name: str, file: ProtoFile, imports: list[str]) -> FileDescriptorProto:
    """Editions are read like proto2, in which every field knows whether it is set."""
    is_proto3 = file.syntax == "proto3"
    return FileDescriptorProto(
        name=name,
        package=file.package or None,
        dependency=imports,
        syntax="proto3" if is_proto3 else "proto2",
        message_type=[_describe_message(message, is_proto3) for message in file.messages],
        enum_type=map(_describe_enum, file.enums),
    )


def _describe_message(message: Message, is_proto3: bool) -> DescriptorProto:
    descriptor = DescriptorProto(
        name=message.name.rpartition(".")[2],
        nested_type=[_describe_message(nested, is_proto3) for nested in message.messages],
        enum_type=map(_describe_enum, message.enums),
    )
    oneof_names = [oneof.name for oneof in message.oneofs]
    for field in message.fields:
        field_descriptor = _describe_field(field)
        if field.label == "map":
            entry = _describe_map_entry(field)
            descriptor.nested_type.append(entry)
            field_descriptor.type, field_descriptor.type_name = FieldDescriptorProto.TYPE_MESSAGE, entry.name
        elif field.oneof:
            field_descriptor.oneof_index = oneof_names.index(field.oneof)
        elif field.label == "optional" and is_proto3:
            field_descriptor.proto3_optional, field_descriptor.oneof_index = True, len(oneof_names)
            oneof_names.append(f"_{field.name}")
        descriptor.field.append(field_descriptor)
    for name in oneof_names:
        descriptor.oneof_decl.add(name=name)
    return descriptor


def _describe_field(field: Field) -> FieldDescriptorProto:
    descriptor = FieldDescriptorProto(name=field.name, number=field.number, label=FieldDescriptorProto.LABEL_OPTIONAL)
    if field.label in ("repeated", "map"):
        descriptor.label = FieldDescriptorProto.LABEL_REPEATED
    if field.type in SCALARS:
        descriptor.type = FieldDescriptorProto.Type.Value(f"TYPE_{field.type.upper()}")
    else:
        descriptor.type_name = field.type
    if field.is_group:
        descriptor.type = FieldDescriptorProto.TYPE_GROUP
    return descriptor


def _describe_map_entry(field: Field) -> DescriptorProto:
    entry = DescriptorProto(
        name=field.entry_name,
        field=[_describe_field(Field("key", field.key, 1)), _describe_field(Field("value", field.type, 2))],
    )
    entry.options.map_entry = True
    return entry


def _describe_enum(enum: Enum) -> EnumDescriptorProto:
    descriptor = EnumDescriptorProto(name=enum.name.rpartition(".")[2])
    for value in enum.values:
        descriptor.value.add(name=value.name, number=value.number)
    return descriptor
