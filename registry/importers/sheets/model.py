"""The teams, systems and integrations that files describe."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, NoReturn

from registry.design.custom_values import Definition
from registry.design.record import characters
from registry.support import names

from ..base import Description
from ..coercion import to_line
from ..reading.files import refuse
from .assignments import ENDED, RUNNING, Assignments
from .editors import Editor, Field

MAX_INTEGRATIONS = 1_000
MAX_NAMES = 2_000
TYPES_FROM_PROVIDER = ("asynchronous", "file_based")
"""The types of integration whose source is the provider."""


class FilePosition(NamedTuple):
    """A file, and a line or row in it."""

    file: str
    position: str = ""

    def __str__(self) -> str:
        return ", ".join(filter(None, self))

    def refuse(self, message: str, fix: str) -> NoReturn:
        refuse(f"{self.position}: {message}", fix, self.file)


class UnreadCell(NamedTuple):
    """A cell that was assigned to a field, and stays a note."""

    place: FilePosition
    integration: str
    heading: str
    text: str
    reason: str
    question: str
    """The key of the question whose answer would help, if there is one."""


def normalize_name(name: str) -> str:
    """Return what all spellings of a name have in common: Web Shop, web-shop and WebShop are the same."""
    return re.sub(r"[\W_]", "", (names.transliterate(name) or name).casefold())


def _list_marks(name: str) -> list[str]:
    """Return the numbers and signs that tell WMS 1.1 from WMS 11, and C++ from C#."""
    return re.findall(r"\d+|[+#]", name)


def to_title(value: Any) -> str:
    return characters.remove_hidden(to_line(value, 200) or "")


def require_slug(name: str, place: FilePosition) -> str:
    slug = names.derive_slug(name)
    return slug or place.refuse(f"no slug can be made from “{name[:80]}”", "Use letters or digits.")


class Names:
    """Finds the slug of a system or team by any spelling of its slug or name."""

    def __init__(self, names_by_slug: Mapping[str, str]) -> None:
        self._slugs = set(names_by_slug)
        self._by_slug = {normalize_name(slug): slug for slug in names_by_slug}
        self._by_name = {normalize_name(name): slug for slug, name in names_by_slug.items()}
        self._first_spellings = {(slug, normalize_name(name)): name for slug, name in names_by_slug.items()}

    def find(self, name: str) -> str | None:
        if name in self._slugs:
            return name
        normalized = normalize_name(name)
        return self._by_slug.get(normalized) or self._by_name.get(normalized)

    def add(self, name: str, place: FilePosition, identifier: str = "") -> str:
        slug = self.find(identifier or name) or require_slug(identifier or name, place)
        self._by_slug.setdefault(normalize_name(slug), slug)
        self._by_name.setdefault(normalize_name(name), slug)
        self._first_spellings.setdefault((slug, normalize_name(name)), name)
        return slug

    def find_doubtful_spelling(self, name: str, slug: str) -> str | None:
        """Return the earlier spelling that an added name was joined with, if the two may mean different things."""
        first_spelling = self._first_spellings[slug, normalize_name(name)]
        if name == slug or _list_marks(name) == _list_marks(first_spelling):
            return None
        return first_spelling


@dataclass(slots=True)
class NewIntegration:
    """An integration whose parties are added to its document when their teams are known."""

    name: str
    place: FilePosition
    parties: dict[str, str] = field(default_factory=dict)
    """The role of each system, or "" if the file doesn't tell."""
    document: dict[str, Any] = field(default_factory=dict)
    descriptions: list[Description] = field(default_factory=list)
    opposite_slug: str = ""
    """The slug that it would have with its sides exchanged, if its slug comes from them."""
    slugs_without_id: tuple[str, ...] = ()
    """Those that it may have got while its ID was read as a plain number."""
    has_other_reading: bool = False
    """Whether a row names a source and a target, not a consumer and a provider. A person or an earlier release may
    then have stored it with the sides exchanged.
    """
    other_type: str = ""
    """The type that its row states, if the protocol overruled it and so exchanged consumer and provider. An earlier
    release may have stored it with this type.
    """
    is_named_from_provider: bool = False
    remarks: dict[tuple[str, ...], FilePosition] = field(default_factory=dict)
    """The cells of a row that filled no field, each with its heading, and the first row that has them."""
    values: dict[tuple[Field, str], None] = field(default_factory=dict)
    """What the assigned columns gave, as it was read."""
    rows: list[FilePosition] = field(default_factory=list)
    """The rows of sheets that describe it."""
    sheet_id: str = ""
    statuses: set[str] = field(default_factory=set)
    """What the statuses of its rows mean. A row without one adds an empty text."""
    other_environments: list[str] = field(default_factory=list)
    """For each row, the words that place it outside production, or an empty text."""
    is_named: bool = False
    """Whether the file gives its name."""
    systems: set[str] = field(default_factory=set)
    """Those that its rows name, as a side or in a field."""

    @property
    def is_running(self) -> bool | None:
        """None without a status."""
        return RUNNING in self.statuses if any(self.statuses) else None

    @property
    def has_ended(self) -> bool:
        return self.statuses == {ENDED}


@dataclass(slots=True)
class SheetContents:
    """All by slug. Teams have a name and a contact; systems a name, a description and a team."""

    system_names: Names
    team_names: Names
    custom_fields: Mapping[str, Sequence[Definition]]
    """The custom fields, under the keys "integration" and "system"."""
    assignments: Assignments
    editor: Editor
    other_spellings: dict[str, str] = field(default_factory=dict)
    """Maps the slug of a cell as a workbook shows it (IF-007) to that of its value (7). Matching tries both."""
    environments: dict[str, set[str]] = field(default_factory=dict)
    """Those that each text names. They are kept because many rows stand under the same words."""
    teams: dict[str, dict[str, str]] = field(default_factory=dict)
    systems: dict[str, dict[str, Any]] = field(default_factory=dict)
    listed_systems: set[str] = field(default_factory=set)
    """Those with a row or an entity of their own. The others are only named by integrations."""
    integrations: dict[str, NewIntegration] = field(default_factory=dict)
    notes: dict[str, list[FilePosition]] = field(default_factory=dict)
    """What someone should check, and where."""
    unread_cells: list[UnreadCell] = field(default_factory=list)

    def note(self, place: FilePosition, text: str) -> None:
        self.notes.setdefault(text, []).append(place)

    def add_team(self, name: str, place: FilePosition, identifier: str = "", **values: str) -> str:
        return self._add(self.teams, self.team_names.add(name, place, identifier), name, place, values) if name else ""

    def add_system(self, name: str, place: FilePosition, identifier: str = "", **values: str) -> str:
        slug = self._add(self.systems, self._add_system_name(name, place, identifier), name, place, values)
        self.listed_systems.add(slug)
        return slug

    def mention_system(self, name: str, place: FilePosition, **values: str) -> str:
        """Add a system that an integration names, without counting it as listed, and return its slug."""
        return self._add(self.systems, self._add_system_name(name, place), name, place, values)

    def get_or_add_integration(
        self,
        consumers: list[str],
        providers: list[str],
        place: FilePosition,
        name: str = "",
        identifier: str = "",
        *,
        has_sides: bool = True,
        is_flow: bool = False,
    ) -> NewIntegration:
        """Return the integration with this name, or else the one between these systems. Without `has_sides`, it isn't
        known which side consumes. With `is_flow`, a derived name begins with the provider, as the data flows.
        """
        by_sides, opposite = (
            f"{consumers[0][:48]}-to-{providers[0][:48]}",
            f"{providers[0][:48]}-to-{consumers[0][:48]}",
        )
        slug = require_slug(identifier or name or by_sides, place)
        opposite_slug = "" if identifier or name else require_slug(opposite, place)
        ends = (providers[0], consumers[0]) if is_flow else (consumers[0], providers[0])
        title = name or to_title(" to ".join(self.systems[end]["name"] for end in ends))
        new = NewIntegration(title, place, opposite_slug=opposite_slug, is_named=bool(name))
        new.is_named_from_provider = is_flow and bool(opposite_slug)
        if identifier:
            new.slugs_without_id = tuple(map(names.derive_slug, [name] if name else [by_sides, opposite]))
        integration = self.integrations.setdefault(slug, new)
        parties = dict.fromkeys(consumers, "consumer") | dict.fromkeys(providers, "provider")
        if not has_sides:
            parties = {system: integration.parties.get(system, "") for system in parties}
        elif not any(integration.parties.values()):
            integration.parties |= parties
        if integration.parties and integration.parties != parties:
            self.note(place, f"{integration.name} is named again with other systems. All become its parties.")
        integration.parties |= parties | integration.parties
        if len(self.integrations) > MAX_INTEGRATIONS:
            place.refuse(f"there are more than {MAX_INTEGRATIONS:,} integrations", "Import the file in parts.")
        return integration

    def fill(self, target: dict[str, Any], values: Mapping[str, Any], name: str, place: FilePosition) -> None:
        """Add values. The first one of a field is kept."""
        for field_name, value in values.items():
            if value and target.setdefault(field_name, value) != value:
                self.note(place, f"{name} already has another {field_name}. The first one is kept.")

    def _add_system_name(self, name: str, place: FilePosition, identifier: str = "") -> str:
        if stored_text := self.other_spellings.get(names.derive_slug(identifier or name)):
            # The system may have been imported when the cell was read without its format.
            identifier = next(filter(None, map(self.system_names.find, (identifier, name, stored_text))), identifier)
        slug = self.system_names.add(name, place, identifier)
        if other_name := self.system_names.find_doubtful_spelling(name, slug):
            reading = f"“{to_line(name, 60)}” is read as “{to_line(other_name, 60)}”."
            self.note(place, f"{reading} If they are two systems, add a word to one name.")
        return slug

    def _add(self, entries: dict[str, Any], slug: str, name: str, place: FilePosition, values: dict[str, str]) -> str:
        self.fill(entries.setdefault(slug, {"name": to_title(name)}), values, slug, place)
        if len(entries) > MAX_NAMES:
            place.refuse(f"there are more than {MAX_NAMES:,} systems or teams", "Import the file in parts.")
        return slug
