"""Reads a Backstage catalog. Groups become teams, components and resources systems, and relations integrations."""

import json
import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ...record import characters
from ...record.findings import InvalidRecord
from ..base import Description, ImportOptions, Sides
from ..files import refuse
from ..fitting import dict_of, list_of, prose, text_of
from ..folders import Folder, MainFile
from ..many_files import read_main_file
from ..source import Source, is_json, read_source
from ..system_guesses import guessed_sides
from ..updates import SECTIONS, fitted
from .model import Landscape, NewIntegration, Place, slug_of, title
from .spellings import PROTOCOLS, TYPE_OF_PROTOCOL, choice

MAX_DEFINITIONS_SIZE = 10_000_000
"""The size of all API definitions and what they add to records. Each counts once for every consumer."""
MAX_DOCUMENTS = 50_000
SYSTEMS = ("component", "resource")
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
    place: Place

    @property
    def name(self) -> str:
        return title(self.metadata.get("title")) or title(self.metadata.get("name"))

    def references(self, field: str, kind: str) -> Iterator[Key]:
        """Read references of the form [kind:][namespace/]name."""
        value = self.spec.get(field)
        for each in filter(None, map(title, list_of(value) or [value])):
            stated, _, rest = each.lower().rpartition(":")
            namespace, _, name = rest.rpartition("/")
            yield stated or kind, namespace or self.key[1], name


def is_catalog(content: bytes) -> bool:
    return re.search(rb"""apiVersion["']?\s*:\s*["']?backstage\.io\\?/""", content.replace(b"\x00", b"")) is not None


def read(folder: Folder, paths: list[str], landscape: Landscape) -> None:
    entities: dict[Key, _Entity] = {}
    for entity in (each for path in paths for each in _entities(folder, path, landscape)):
        if entities.setdefault(entity.key, entity) is not entity:
            landscape.note(entity.place, f"{entity.key[2]} is declared twice. The first one is used.")
    _Reading(folder, entities, landscape).read()


def _entities(folder: Folder, path: str, landscape: Landscape) -> Iterator[_Entity]:
    for offset, source in _documents(characters.remove_hidden(folder.text(path)), path):
        above = ("items",) if "items" in dict_of(source.value) else ()
        listed = list_of(source.value["items"] if above else source.value)
        for index, value in enumerate(map(dict_of, listed or [source.value])):
            place = Place(path, f"line {offset + (source.line_at((*above, index) if listed else ('kind',)) or 1)}")
            metadata = dict_of(value.get("metadata"))
            kind, namespace, name = (
                title(each).lower() for each in (value.get("kind"), metadata.get("namespace"), metadata.get("name"))
            )
            if "backstage.io/" not in text_of(value.get("apiVersion")):
                landscape.note(place, "This is not a Backstage entity, and is not imported.")
            elif not kind or not name:
                refuse(f"{place.position}: an entity needs kind and metadata.name", "Add what is missing.", path)
            elif "{{" in name:
                landscape.note(place, "Skeletons of templates are not imported.")
            else:
                yield _Entity((kind, namespace or "default", name), metadata, dict_of(value.get("spec")), place)


def _documents(text: str, path: str) -> Iterator[tuple[int, Source]]:
    """Yield each YAML document with the number of lines before it."""
    offset = 0
    parts = [text] if is_json(text) else _SEPARATOR.split(text, MAX_DOCUMENTS)
    if len(parts) > MAX_DOCUMENTS:
        refuse(f"has more than {MAX_DOCUMENTS:,} documents", "Import the file in parts.", path)
    for part in parts:
        if _CONTENT.search(part):
            try:
                yield offset, read_source(part, is_one_of_many=True)
            except InvalidRecord as refused:
                first = refused.problems[0]
                refuse(first.message.replace(f"line {first.line}", f"line {first.line + offset}", 1), first.fix, path)
        offset += part.count("\n")


def _identifier(key: Key) -> str:
    return key[2] if key[1] == "default" else f"{key[1]}-{key[2]}"


class _Reading:
    def __init__(self, folder: Folder, entities: dict[Key, _Entity], landscape: Landscape) -> None:
        self.folder, self.entities, self.landscape = folder, entities, landscape
        self.slugs: dict[Key, str] = {}
        self.size_left = MAX_DEFINITIONS_SIZE

    def of_kind(self, *kinds: str) -> list[_Entity]:
        return [each for key, each in self.entities.items() if key[0] in kinds]

    def read(self) -> None:
        for each in self.of_kind("group"):
            profile = dict_of(each.spec.get("profile"))
            name = title(profile.get("displayName")) or each.name
            self.landscape.team(name, each.place, _identifier(each.key), contact=title(profile.get("email")))
        for each in self.of_kind(*SYSTEMS):
            self.system(each)
        self.apis()
        for each in self.of_kind(*SYSTEMS):
            self.dependencies(each)
        for (kind, _, _), each in self.entities.items():
            if kind not in (*SYSTEMS, "group", "api"):
                self.landscape.note(
                    each.place, NOT_IMPORTED.get(kind, f"Entities of the kind {kind} are not imported.")
                )
            elif any(map(each.metadata.get, ("tags", "labels", "annotations", "links"))) or each.spec.get("members"):
                self.landscape.note(each.place, "Tags, labels, annotations, links and members are not imported.")

    def system(self, entity: _Entity) -> None:
        owner, team = next(entity.references("owner", "group"), None), ""
        if owner and owner[0] == "group":
            team = self.landscape.team(_identifier(owner), entity.place)
        elif owner:
            self.landscape.note(entity.place, "The owner is not a group, so the system has no team.")
        is_namesake = entity.key[0] == "resource" and ("component", *entity.key[1:]) in self.entities
        identifier = _identifier(entity.key) + ("-resource" if is_namesake else "")
        description = prose(entity.metadata.get("description")) or ""
        self.slugs[entity.key] = self.landscape.system(
            entity.name, entity.place, identifier, description=description, team=team
        )

    def apis(self) -> None:
        providers: dict[Key, list[str]] = defaultdict(list)
        for each in self.of_kind(*SYSTEMS):
            for api in each.references("providesApis", "api"):
                providers[api].append(self.slugs[each.key])
        consumed = set()
        for each in self.of_kind(*SYSTEMS):
            for api in dict.fromkeys(each.references("consumesApis", "api")):
                consumed.add(api)
                others = [slug for slug in providers[api] if slug != self.slugs[each.key]]
                if not others:
                    self.landscape.note(each.place, f"No other component provides {api[2]}, so it is not imported.")
                for provider in dict.fromkeys(others):
                    self.contract(each, provider, self.entities.get(api) or _Entity(api, {}, {}, each.place))
        for each in self.of_kind("api"):
            if each.key not in consumed:
                self.landscape.note(each.place, f"No component consumes {each.key[2]}, so it is not imported.")

    def dependencies(self, entity: _Entity) -> None:
        for field, step in (("dependsOn", 1), ("dependencyOf", -1)):
            for key in entity.references(field, "component"):
                if key not in self.slugs:
                    self.landscape.note(entity.place, f"{key[2]} is not a component or resource of these files.")
                elif key != entity.key:
                    consumer, provider = (entity.key, key)[::step]
                    self.between(self.entities[consumer], self.slugs[provider])

    def between(self, consumer: _Entity, provider: str) -> NewIntegration:
        made = self.landscape.integration([self.slugs[consumer.key]], [provider], consumer.place)
        project = next((key[2] for key in consumer.references("system", "system")), "")
        made.document.setdefault("overview", {"project": project})
        return made

    def contract(self, consumer: _Entity, provider: str, api: _Entity) -> None:
        made, sides = self.between(consumer, provider), Sides(provider, self.slugs[consumer.key], "provider")
        protocol, name = choice(text_of(api.spec.get("type")), PROTOCOLS), slug_of(_identifier(api.key), api.place)
        overview = {"type": TYPE_OF_PROTOCOL.get(protocol), "purpose": prose(api.metadata.get("description"))}
        self.landscape.fill(made.document["overview"], overview, made.name, api.place)
        bare = {"name": name, "protocol": protocol, "consumer": sides.consumer, "provider": provider}
        document = {} if protocol == "events" else {"contracts": [bare]}
        if description := self.description(api, sides, name):
            made.descriptions.append(description)
            document = description.document
        for section in SECTIONS:
            made.document.setdefault(section, []).extend(document.get(section, []))

    def description(self, api: _Entity, sides: Sides, name: str) -> Description | None:
        try:
            main = self.definition(api)
            found = read_main_file(main, None, ImportOptions(sides=sides, main=main.path))
            if not found.descriptions:
                refuse("is not an API description", "")
        except InvalidRecord as refused:
            first = refused.problems[0]
            said = f"The definition of {api.key[2]} is not imported: {f'{first.path} {first.message}'.strip()}."
            self.landscape.note(api.place, said)
            return None
        description = found.descriptions[0]
        self.size_left -= sum(map(len, description.files.values())) + len(json.dumps(description.document))
        if description.left_out:
            self.landscape.note(
                api.place, f"The definition of {api.key[2]} has notes. See API reference after the import."
            )
        return fitted(description, guessed_sides(found) or sides, sides, name)

    def definition(self, api: _Entity) -> MainFile:
        stated = api.spec.get("definition")
        if self.size_left < 0:
            refuse(f"the definitions of one import may have {MAX_DEFINITIONS_SIZE:,} bytes", "")
        if isinstance(stated, str):
            return MainFile(Folder({"": stated.encode()}), "")
        target = next((text_of(each) for key, each in dict_of(stated).items() if key.startswith("$")), "")
        main = MainFile(self.folder, api.place.file)
        path = main.find(target, main.path) if target else None
        if path is None:
            refuse(f"{target[:200] or 'it'} is not among the files", "")
        if main.guesses:
            self.landscape.note(api.place, f"{target[:200]} was not found. {path} has the same name and is used.")
        return MainFile(self.folder, path)
