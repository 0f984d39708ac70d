"""The lists of the console. The query string of a list's address contains its filters, order and columns."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlencode

from django.http import QueryDict

from console import navigation
from console.requests import PageRequest
from registry.design.custom_values import Definition
from registry.design.record import labels
from registry.models import ME, NOBODY, CustomField, ListPreference, Person
from registry.models.authoring.integrations import RUNNING
from registry.models.authoring.lists import list_view_tabs
from registry.models.authoring.stages import RUNNING_STAGES, Stage
from registry.models.inbox import select_led_teams

CUSTOM_PREFIX = "cf_"
MAX_VALUE_LENGTH = 300
MAX_CURSOR_LENGTH = 2_001


@dataclass(frozen=True, slots=True)
class Column:
    """An optional column. `order` is the sort order that a click on its header selects."""

    name: str
    label: str
    order: str = ""
    is_number: bool = False
    custom_slug: str = ""


@dataclass(frozen=True, slots=True)
class Listing:
    """A list with its filters, its columns and the default ones, and its sort orders with their database fields."""

    page: str
    first: str
    """The header of the first column, which is always shown."""
    placeholder: str
    """The placeholder of the search field, which names the fields that are searched."""
    filters: tuple[str, ...]
    columns: tuple[Column, ...]
    default_columns: tuple[str, ...]
    orders: Mapping[str, str] = field(default_factory=lambda: {"name": "name"})
    custom_subject: str = ""
    """The subject of the custom fields that the list offers."""
    custom_fields: tuple[Definition, ...] = ()

    def load_custom_fields(self) -> Listing:
        """Return the list with a filter and a column for each custom field."""
        definitions = CustomField.load(self.custom_subject) if self.custom_subject else ()
        columns = [Column(CUSTOM_PREFIX + own.slug, own.name, custom_slug=own.slug) for own in definitions]
        filters = (*self.filters, *(column.name for column in columns))
        return replace(self, filters=filters, columns=(*self.columns, *columns), custom_fields=definitions)

    @property
    def url(self) -> str:
        return navigation.get_url(self.page)

    def pick_columns(self, names: list[str]) -> tuple[Column, ...]:
        """Return the columns with these names in the list's own order, or the default columns if no name is known."""
        selected = tuple(column for column in self.columns if column.name in names)
        return selected or tuple(column for column in self.columns if column.name in self.default_columns)


@dataclass(frozen=True, slots=True)
class ListQuery:
    """The filters, order and columns in an address. An empty string means no filter."""

    listing: Listing
    filters: dict[str, str]
    order: str
    columns: tuple[Column, ...]
    cursor: str

    @classmethod
    def parse(cls, listing: Listing, query: QueryDict) -> ListQuery:
        filters = {name: clean_param(query.get(name, "")) for name in listing.filters}
        status = query.get(STATUS, "")
        if status in STATUSES and "stage" in filters:
            filters |= dict([status.split(":")])
        order = query.get("order", "")
        is_known = order.removeprefix("-") in listing.orders
        columns = listing.pick_columns(query.get("columns", "").split(","))
        return cls(listing, filters, order if is_known else "name", columns, read_cursor(query))

    @property
    def field(self) -> str:
        """The field to sort by, as `keyset` expects it."""
        sign = "-" if self.is_descending else ""
        return f"{sign}{self.listing.orders[self.order.removeprefix('-')]}"

    @property
    def is_descending(self) -> bool:
        return self.order.startswith("-")

    @property
    def has_filters(self) -> bool:
        return any(self.filters.values())

    @property
    def status(self) -> str:
        """The choice of the menu *Status* that the filters have, or an empty string."""
        statuses = (f"{name}:{value}" for name, value in self.filters.items())
        return next((status for status in statuses if status in STATUSES), "")

    @property
    def column_names(self) -> str:
        """The columns for the query string, or an empty string for the default columns."""
        names = [column.name for column in self.columns]
        return "" if set(names) == set(self.listing.default_columns) else ",".join(names)

    @property
    def query(self) -> str:
        """The canonical query string, without default values."""
        order = "" if self.order == "name" else self.order
        params = {**self.filters, "order": order, "columns": self.column_names}
        return urlencode({name: value for name, value in params.items() if value})

    def without(self, name: str) -> str:
        """Return the query string without one filter."""
        return ListQuery(self.listing, {**self.filters, name: ""}, self.order, self.columns, "").query

    def chips(self) -> list[dict[str, str]]:
        """Return a description of each filter, with the query string without that filter."""
        names = {CUSTOM_PREFIX + definition.slug: definition.name for definition in self.listing.custom_fields}
        return [
            {
                "words": f"{names[name]}: {value}" if name in names else _describe_filter(name, value),
                "without": self.without(name),
            }
            for name, value in self.filters.items()
            if value
        ]

    @property
    def custom_values(self) -> dict[str, str]:
        """The filters by custom fields, as their values are stored."""
        texts = ((own, self.filters[CUSTOM_PREFIX + own.slug]) for own in self.listing.custom_fields)
        return {own.slug: own.normalize(text) or text for own, text in texts if text}

    def to_arguments(self, by: Person) -> dict[str, Any]:
        """Return the filters as arguments for the service, with "me" replaced by the user's name."""
        names = [name for name in self.filters if not name.startswith(CUSTOM_PREFIX)]
        arguments: dict[str, Any] = {"search" if name == "q" else name: self.filters[name] for name in names}
        arguments["custom_values"] = self.custom_values
        if arguments.get("system") and not (arguments.get("role") or arguments.get("live_on")):
            arguments["involving"] = arguments.pop("system")
        if arguments.get("provided_by") == ME:
            arguments["provided_by"] = list(select_led_teams(by)) or ME
        return arguments | {"owner": by.username} if arguments.get("owner") == ME else arguments


def apply_preferences(request: PageRequest, list_query: ListQuery, by: Person) -> str | None:
    """Return the query string with the user's default view and columns, or None if the address needs no change."""
    preferences = ListPreference.objects.filter(person=by.pk, page=list_query.listing.page).order_by()
    columns, default_query = next(iter(preferences.values_list("columns", "default_view__query")), ([], None))
    preferred = list_query
    if not request.GET and default_query is not None:
        preferred = ListQuery.parse(list_query.listing, QueryDict(default_query))
    if "columns" not in request.GET and not preferred.column_names and columns:
        preferred = replace(preferred, columns=list_query.listing.pick_columns(columns))
    if preferred.query == list_query.query:
        return None
    return f"{preferred.query}&{urlencode({'cursor': list_query.cursor})}" if list_query.cursor else preferred.query


def build_head_context(list_query: ListQuery, by: Person) -> dict[str, Any]:
    """Return the context for components/list_head.html: the saved views that this user can open, and the columns."""
    visible = {column.name for column in list_query.columns}
    return {
        "views": list_view_tabs(by, list_query.listing.page),
        "columns_offered": [(column, column.name in visible) for column in list_query.listing.columns],
    }


def clean_param(text: str, max_length: int = MAX_VALUE_LENGTH) -> str:
    return text.replace("\x00", "").strip()[:max_length]


def format_keys(keys: Iterable[int]) -> str:
    """Return the filter for these integrations, such as "3-7,12-12". If that is too long, it takes in the gaps."""
    ranges: list[list[int]] = []
    for key in sorted(keys):
        if ranges and ranges[-1][1] == key - 1:
            ranges[-1][1] = key
        else:
            ranges.append([key, key])
    text = ",".join(f"{first}-{last}" for first, last in ranges)
    return text if len(text) <= MAX_VALUE_LENGTH else f"{ranges[0][0]}-{ranges[-1][1]}"


def read_cursor(query: QueryDict) -> str:
    return clean_param(query.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)


def _describe_filter(name: str, value: str) -> str:
    if name == "q":
        return f"“{value}”"
    if name == "keys":
        return "From one import"
    if status_label := STATUSES.get(f"{name}:{value}"):
        return status_label
    if (name, value) == ("provided_by", ME):
        return "Provided by the teams that I lead"
    if (name, value) == ("provided_by", NOBODY):
        return "The provider has no team"
    if value in (ME, NOBODY):
        return f"{labels.format_field(name)}: {value[1:]}"
    label = labels.format_choice(value).lower() if name in CHOICES else value
    return f"{LABELS.get(name) or labels.format_field(name)}: {label}"


STATUS = "status"
STATUSES: dict[str, str] = {
    f"stage:{RUNNING}": "Runs in production",
    **{f"stage:{stage}": str(stage.label) for stage in (Stage.CONNECTED, Stage.SIGNED)},
    f"stage:{Stage.IN_REVIEW}": "Runs, in review",
    f"stage:{Stage.UNSIGNED}": "Runs, unsigned",
    f"stage:{Stage.PLANNED}": str(Stage.PLANNED.label),
    "revision_state:draft": "Has a draft",
    "revision_state:in_review": "Has an open review",
    "state:deprecated": "Deprecated",
    f"stage:{Stage.RETIRED}": str(Stage.RETIRED.label),
}
"""The choices of one menu. Each names a filter and its value, which is what addresses and saved views hold."""
CHOICES = {"state", "revision_state", "type", "criticality", "role", "findings", "kind"}
DAY_LABELS = {
    "live_on": "Live in production on",
    "checked_before": "Last changed or confirmed before",
    "checked_since": "Changed or confirmed since",
}
LABELS = {"revision_state": "Latest version", "finding": "Rule", **DAY_LABELS}

INTEGRATIONS = Listing(
    page="integrations",
    custom_subject=CustomField.Subject.INTEGRATION,
    first="Integration",
    placeholder="Name, purpose, system, contract, topic",
    filters=(
        "q",
        "state",
        "stage",
        "revision_state",
        "provided_by",
        "type",
        "criticality",
        "findings",
        "tag",
        "owner",
        "team",
        "system",
        "role",
        "finding",
        "keys",
        *DAY_LABELS,
    ),
    columns=(
        Column("id", "ID"),
        Column("parties", "Systems"),
        Column("state", "Status"),
        Column("health", "Errors"),
        Column("project", "Project"),
        Column("type", "Type"),
        Column("criticality", "Criticality", order="criticality"),
        Column("revision", "Version"),
        Column("findings", "Findings", order="findings"),
        Column("tags", "Tags"),
        Column("owner", "Owner"),
        Column("created", "Created", order="created"),
        Column("updated", "Changed", order="updated"),
    ),
    default_columns=("parties", "state", "criticality", "updated"),
    orders={
        "name": "name",
        "criticality": "main_criticality_rank",
        "findings": "findings_rank",
        "created": "created_at",
        "updated": "updated_at",
    },
)

SYSTEMS = Listing(
    page="systems",
    custom_subject=CustomField.Subject.SYSTEM,
    first="System",
    placeholder="Name",
    filters=("q", "team"),
    columns=(
        Column("team", "Team"),
        Column("description", "Description"),
        Column("provides", "Provider in", is_number=True),
        Column("consumes", "Consumer in", is_number=True),
        Column("tokens", "Tokens", is_number=True),
    ),
    default_columns=("team", "description", "provides", "consumes"),
)

TEAM_STAGES = (*RUNNING_STAGES, Stage.PLANNED)
TEAMS = Listing(
    page="teams",
    first="Team",
    placeholder="Name",
    filters=("q",),
    columns=(
        Column("leads", "Leads"),
        Column("progress", "What it provides"),
        *(Column(stage, stage.label, is_number=True) for stage in TEAM_STAGES),
        Column("contact", "Contact"),
        Column("people", "People", is_number=True),
        Column("systems", "Systems", is_number=True),
    ),
    default_columns=("leads", "progress", *TEAM_STAGES),
)

TOPICS = Listing(
    page="topics",
    first="Topic or queue",
    placeholder="Name",
    filters=("q", "kind", "broker", "producer"),
    columns=(
        Column("kind", "Kind"),
        Column("broker", "Broker"),
        Column("producers", "Written by"),
        Column("groups", "Read by group"),
        Column("integrations", "Integrations", is_number=True),
        Column("differing", "Differences"),
    ),
    default_columns=("kind", "broker", "producers", "groups", "integrations", "differing"),
)

EVENTS = Listing(
    page="events",
    first="Event",
    placeholder="Type",
    filters=("q", "publisher", "consumer"),
    columns=(
        Column("names", "Short name"),
        Column("publishers", "Published by"),
        Column("consumers", "Read by"),
        Column("integrations", "Integrations", is_number=True),
        Column("schemas", "Schemas", is_number=True),
    ),
    default_columns=("names", "publishers", "consumers", "integrations", "schemas"),
    orders={"name": "type"},
)

LISTINGS = {listing.page: listing for listing in (INTEGRATIONS, SYSTEMS, TEAMS, TOPICS, EVENTS)}
