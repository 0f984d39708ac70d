"""Reads a Backstage catalog. Groups become teams, components and resources systems, and relations integrations."""

import json
import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from registry.design.record import characters
from registry.design.record.findings import InvalidRecord

from ..base import Description, ImportOptions, Sides
from ..coercion import as_dict, as_list, as_text, to_prose
from ..many_files import read_main_file
from ..reading.files import refuse
from ..reading.folders import Folder, MainFile
from ..reading.source import Source, is_json, read_source
from ..system_guesses import guess_sides
from ..updates import SECTIONS, adapt_description
from .model import FilePosition, NewIntegration, SheetContents, require_slug, to_title
from .spellings import PROTOCOLS, TYPE_OF_PROTOCOL, match_choice

MAX_DEFINITIONS_SIZE = 10_000_000
"""The size of all API definitions and what they add to records. Each counts once for every consumer."""
MAX_DOCUMENTS = 50_000
SYSTEMS = ("component", "resource")
EXTRAS = ("tags", "labels", "annotations", "links")
NOT_IMPORTED = {
    "system": "A System becomes the project of the integrations that its components consume.",
    "location": "Locations are not followed. Import the folder that contains their files.",
}
_SEPARATOR = re.compile(r"^(?=---(?:\s|$))", re.MULTILINE)
_CONTENT = re.compile(r"^[ \t]*(?!---)[^\s#%]", re.MULTILINE)
Key = tuple[str, str, str]
"""The kind, namespace and name, in lower case."""


@dataclass(frozen=True, slots=True)
class _Entity:
    key: Key
    metadata: dict[str, Any]
    spec: dict[str, Any]
    place: FilePosition

    @property
    def name(self) -> str:
        return to_title(self.metadata.get("title")) or to_title(self.metadata.get("name"))

    def iter_references(self, field: str, kind: str) -> Iterator[Key]:
        """Read references of the form [kind:][namespace/]name."""
        value = self.spec.get(field)
        for reference in filter(None, map(to_title, as_list(value) or [value])):
            explicit_kind, _, rest = reference.lower().rpartition(":")
            namespace, _, name = rest.rpartition("/")
            yield explicit_kind or kind, namespace or self.key[1], name


def is_catalog(content: bytes) -> bool:
    return re.search(rb"""apiVersion["']?\s*:\s*["']?backstage\.io\\?/""", content.replace(b"\x00", b"")) is not None


def read(folder: Folder, paths: list[str], contents: SheetContents) -> None:
    entities: dict[Key, _Entity] = {}
    for entity in _read_files(folder, paths, contents):
        if entities.setdefault(entity.key, entity) is not entity:
            contents.note(entity.place, f"{entity.key[2]} is declared twice. The first one is used.")
    _CatalogReader(folder, entities, contents).read()


def _read_files(folder: Folder, paths: list[str], contents: SheetContents) -> list[_Entity]:
    """Skip the files that can't be read, unless nothing else is left."""
    entities: list[_Entity] = []
    errors = []
    for path in paths:
        try:
            file_entities = list(_read_entities(folder, path, contents))
            for entity in file_entities:
                if entity.key[0] in (*SYSTEMS, "group"):
                    require_slug(entity.key[2], entity.place)
        except InvalidRecord as error:
            errors.append(error)
            contents.note(
                FilePosition(path), f"This file can't be read, and is not imported: {error.problems[0].message}."
            )
        else:
            entities += file_entities
    if errors and not entities:
        raise errors[0]
    return entities


def _read_entities(folder: Folder, path: str, contents: SheetContents) -> Iterator[_Entity]:
    for offset, source in _split_documents(characters.remove_hidden(folder.read_text(path)), path):
        prefix = ("items",) if "items" in as_dict(source.value) else ()
        entries = as_list(source.value["items"] if prefix else source.value)
        for index, value in enumerate(map(as_dict, entries or [source.value])):
            place = FilePosition(
                path, f"line {offset + (source.get_line((*prefix, index) if entries else ('kind',)) or 1)}"
            )
            metadata = as_dict(value.get("metadata"))
            identity = (value.get("kind"), metadata.get("namespace"), metadata.get("name"))
            kind, namespace, name = (to_title(field).lower() for field in identity)
            if "backstage.io/" not in as_text(value.get("apiVersion")):
                contents.note(place, "This is not a Backstage entity, and is not imported.")
            elif not kind or not name:
                refuse(f"{place.position}: an entity needs kind and metadata.name", "Add what is missing.", path)
            elif "{{" in name:
                contents.note(place, "Skeletons of templates are not imported.")
            else:
                yield _Entity((kind, namespace or "default", name), metadata, as_dict(value.get("spec")), place)


def _split_documents(text: str, path: str) -> Iterator[tuple[int, Source]]:
    """Yield each YAML document with the number of lines before it."""
    offset = 0
    parts = [text] if is_json(text) else _SEPARATOR.split(text, MAX_DOCUMENTS)
    if len(parts) > MAX_DOCUMENTS:
        refuse(f"has more than {MAX_DOCUMENTS:,} documents", "Import the file in parts.", path)
    for part in parts:
        if _CONTENT.search(part):
            try:
                yield offset, read_source(part, is_one_of_many=True)
            except InvalidRecord as error:
                first = error.problems[0]
                refuse(first.message.replace(f"line {first.line}", f"line {first.line + offset}", 1), first.fix, path)
        offset += part.count("\n")


def _format_identifier(key: Key) -> str:
    return key[2] if key[1] == "default" else f"{key[1]}-{key[2]}"


class _CatalogReader:
    def __init__(self, folder: Folder, entities: dict[Key, _Entity], contents: SheetContents) -> None:
        self.folder = folder
        self.entities = entities
        self.contents = contents
        self.note = contents.note
        self.slugs: dict[Key, str] = {}
        self.providers: dict[Key, list[str]] = defaultdict(list)
        self.size_left = MAX_DEFINITIONS_SIZE

    def list_by_kind(self, *kinds: str) -> list[_Entity]:
        return [entity for key, entity in self.entities.items() if key[0] in kinds]

    def read(self) -> None:
        for group in self.list_by_kind("group"):
            profile = as_dict(group.spec.get("profile"))
            name = to_title(profile.get("displayName")) or group.name
            contact = to_title(profile.get("email"))
            self.contents.add_team(name, group.place, _format_identifier(group.key), contact=contact)
        for system in self.list_by_kind(*SYSTEMS):
            self.add_system(system)
        self.add_apis()
        for system in self.list_by_kind(*SYSTEMS):
            self.add_dependencies(system)
        for (kind, _, _), entity in self.entities.items():
            if kind not in (*SYSTEMS, "group", "api"):
                self.note(entity.place, NOT_IMPORTED.get(kind, f"Entities of the kind {kind} are not imported."))
            elif entity.spec.get("members") or any(map(entity.metadata.get, EXTRAS)):
                self.note(entity.place, "Tags, labels, annotations, links and members are not imported.")

    def add_system(self, entity: _Entity) -> None:
        owner = next(entity.iter_references("owner", "group"), None)
        team = ""
        if owner and owner[0] == "group":
            team = self.contents.add_team(_format_identifier(owner), entity.place)
        elif owner:
            self.note(entity.place, "The owner is not a group, so the system has no team.")
        is_namesake = entity.key[0] == "resource" and ("component", *entity.key[1:]) in self.entities
        identifier = _format_identifier(entity.key) + ("-resource" if is_namesake else "")
        description = to_prose(entity.metadata.get("description")) or ""
        slug = self.contents.add_system(entity.name, entity.place, identifier, description=description, team=team)
        self.slugs[entity.key] = slug
        for api in entity.iter_references("providesApis", "api"):
            self.providers[api].append(slug)

    def add_apis(self) -> None:
        consumed = set()
        for consumer in self.list_by_kind(*SYSTEMS):
            for api in dict.fromkeys(consumer.iter_references("consumesApis", "api")):
                consumed.add(api)
                others = [slug for slug in self.providers[api] if slug != self.slugs[consumer.key]]
                if not others:
                    self.note(consumer.place, f"No other component provides {api[2]}, so it is not imported.")
                api_entity = self.entities.get(api) or _Entity(api, {}, {}, consumer.place)
                for provider in dict.fromkeys(others):
                    self.add_contract(consumer, provider, api_entity)
        for api_entity in self.list_by_kind("api"):
            if api_entity.key not in consumed:
                self.note(api_entity.place, f"No component consumes {api_entity.key[2]}, so it is not imported.")

    def add_dependencies(self, entity: _Entity) -> None:
        for field, step in (("dependsOn", 1), ("dependencyOf", -1)):
            for key in entity.iter_references(field, "component"):
                if key not in self.slugs:
                    self.note(entity.place, f"{key[2]} is not a component or resource of these files.")
                elif key != entity.key:
                    consumer, provider = (entity.key, key)[::step]
                    self.add_integration(self.entities[consumer], self.slugs[provider])

    def add_integration(self, consumer: _Entity, provider: str) -> NewIntegration:
        integration = self.contents.get_or_add_integration([self.slugs[consumer.key]], [provider], consumer.place)
        project = next((key[2] for key in consumer.iter_references("system", "system")), "")
        integration.document.setdefault("overview", {"project": project})
        return integration

    def add_contract(self, consumer: _Entity, provider: str, api: _Entity) -> None:
        integration = self.add_integration(consumer, provider)
        sides = Sides(provider, self.slugs[consumer.key], "provider")
        protocol = match_choice(as_text(api.spec.get("type")), PROTOCOLS)
        name = require_slug(_format_identifier(api.key), api.place)
        overview = {"type": TYPE_OF_PROTOCOL.get(protocol), "purpose": to_prose(api.metadata.get("description"))}
        self.contents.fill(integration.document["overview"], overview, integration.name, api.place)
        contract = {"name": name, "protocol": protocol, "consumer": sides.consumer, "provider": provider}
        document = {} if protocol == "events" else {"contracts": [contract]}
        if description := self.read_description(api, sides, name):
            integration.descriptions.append(description)
            document = description.document
        for section in SECTIONS:
            integration.document.setdefault(section, []).extend(document.get(section, []))

    def read_description(self, api: _Entity, sides: Sides, name: str) -> Description | None:
        try:
            main = self.read_definition(api)
            imported = read_main_file(main, None, ImportOptions(sides=sides, main=main.path))
            if not imported.descriptions:
                refuse("is not an API description", "")
        except InvalidRecord as error:
            first = error.problems[0]
            note = f"The definition of {api.key[2]} is not imported: {f'{first.path} {first.message}'.strip()}."
            self.note(api.place, note)
            return None
        description = imported.descriptions[0]
        self.size_left -= sum(map(len, description.files.values())) + len(json.dumps(description.document))
        if description.left_out:
            self.note(api.place, f"The definition of {api.key[2]} has notes. See API reference after the import.")
        return adapt_description(description, guess_sides(imported) or sides, sides, name)

    def read_definition(self, api: _Entity) -> MainFile:
        definition = api.spec.get("definition")
        if self.size_left < 0:
            refuse(f"the definitions of one import may have {MAX_DEFINITIONS_SIZE:,} bytes", "")
        if isinstance(definition, str):
            return MainFile(Folder({"": definition.encode()}), "")
        target = next((as_text(value) for key, value in as_dict(definition).items() if key.startswith("$")), "")
        main = MainFile(self.folder, api.place.file)
        path = main.find(target, main.path) if target else None
        if path is None:
            refuse(f"{target[:200] or 'it'} is not among the files", "")
        if main.guesses:
            self.note(api.place, f"{target[:200]} was not found. {path} has the same name and is used.")
        return MainFile(self.folder, path)
