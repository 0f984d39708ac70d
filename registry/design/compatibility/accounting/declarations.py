"""Lists the members of each type in Protobuf, GraphQL and Avro. An effect has to name each one that differs."""

import json
import re
from collections.abc import Iterable, Iterator
from typing import Any

from graphql.language import DocumentNode, ExecutableDefinitionNode

from ...definitions.proto.tree import ProtoFile
from ..effects import Effect
from . import UNJUDGED

Declarations = dict[str, dict[str, list[str]]]
"""What is written about each member of each type. A name that is declared twice has two entries."""
_WORD = re.compile(r"\w+")


def list_unjudged(old: Declarations, new: Declarations, effects: Iterable[Effect]) -> list[Effect]:
    """Return a "not compared" for each changed member of a type in both versions that no effect names with its type."""
    words_by_word: dict[str, set[str]] = {}
    for effect in effects:
        words = set(_WORD.findall(f"{effect.subject} {effect.what}"))
        for word in words:
            words_by_word.setdefault(word, set()).update(words)
    unjudged = []
    for owner in filter(new.__contains__, old):
        named_words = words_by_word.get(_shorten(owner), set())
        for member in old[owner] | new[owner]:
            is_changed = sorted(old[owner].get(member, ())) != sorted(new[owner].get(member, ()))
            if is_changed and _shorten(member or owner) not in named_words:
                unjudged.append(Effect("not_compared", owner, f"{member or 'the type'} changed", UNJUDGED))
    return unjudged


def read_proto(files: list[ProtoFile], events: dict[str, str] | None) -> Declarations:
    """Return the services and the types that they or the events may use."""
    declarations: Declarations = {}
    roots = list((events or {}).values())
    for file in files:
        for message in file.walk():
            for field in message.fields:
                text = f"{field.label} {field.key} {_shorten(field.type)} {field.number} {field.oneof}"
                _add(declarations, f"{file.package}.{message.name}", field.name, text)
        for enum in file.iter_enums():
            for value in enum.values:
                _add(declarations, f"{file.package}.{enum.name}", value.name, str(value.number))
    for service in files[0].services if events is None else ():
        roots.append(service.name)
        for method in service.methods:
            text = f"{_shorten(method.request)} {_shorten(method.response)} {method.kind}"
            _add(declarations, f"{files[0].package}.{service.name}", method.name, text)
    return _select_used(declarations, roots)


def _select_used(declarations: Declarations, roots: list[str]) -> Declarations:
    owners_by_name: dict[str, list[str]] = {}
    for owner in declarations:
        owners_by_name.setdefault(_shorten(owner), []).append(owner)
    used: Declarations = {}
    names = list(map(_shorten, roots))
    while names:
        for owner in owners_by_name.pop(names.pop(), ()):
            used[owner] = declarations[owner]
            names += [word for texts in used[owner].values() for text in texts for word in text.split()]
    return used


def read_graphql(document: DocumentNode) -> Declarations:
    declarations: Declarations = {}
    nodes: list[Any] = [node for node in document.definitions if not isinstance(node, ExecutableDefinitionNode)]
    for node in nodes:
        for member in _list_parts(node, "fields", "values", "types", "interfaces", "arguments"):
            _add(declarations, node.name.value, member.name.value, _write_type(getattr(member, "type", None)))
            for argument in _list_parts(member, "arguments"):
                owner = f"{node.name.value}.{member.name.value}"
                _add(declarations, owner, argument.name.value, _write_type(argument.type))
    return declarations


def _list_parts(node: Any, *kinds: str) -> list[Any]:
    return [part for kind in kinds for part in getattr(node, kind, None) or ()]


def _write_type(node: Any) -> str:
    if hasattr(node, "type"):
        return f"{node.kind} {_write_type(node.type)}"
    return node.name.value if node else ""


def read_avro(schema: Any) -> Declarations:
    declarations: Declarations = {}
    list(_name_avro_types(schema, declarations))
    return declarations


def _name_avro_types(schema: Any, declarations: Declarations) -> Iterator[str]:
    """Yield the names in a type, and add the types that it declares."""
    if isinstance(schema, list):
        yield from sorted(name for branch in schema for name in _name_avro_types(branch, declarations))
    elif not isinstance(schema, dict):
        yield _shorten(str(schema))
    elif schema.get("type") not in ("record", "error", "enum", "fixed"):
        for keyword in ("type", "items", "values", "logicalType"):
            yield from _name_avro_types(schema.get(keyword, []), declarations)
    else:
        name = _shorten(schema["name"])
        yield name
        _add(declarations, name, "", json.dumps([sorted(schema.get("symbols", ())), schema.get("size")]))
        for field in schema.get("fields", ()):
            _add(declarations, name, field["name"], " ".join(_name_avro_types(field["type"], declarations)))


def _add(declarations: Declarations, owner: str, member: str, text: str) -> None:
    declarations.setdefault(owner.lstrip("."), {}).setdefault(member, []).append(text)


def _shorten(name: str) -> str:
    return name.rpartition(".")[2]
