"""A provider's API, put together from the copies in its consumers' records."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from ..definitions.schemas import hash_schema
from ..record import documents, labels
from ..record.answers import Answer
from ..record.contracts import Contract, Operation
from ..record.field_names import spell_path
from ..record.pointers import format_key_step
from .apis import ApiTraits, format_route, identify_route

LIMIT = "policy.rate_limit.provider_requests_per_minute"
_ABOUT_PROVIDER = re.compile(
    rf"{LIMIT}|expected_requests_per_minute|idempotency_header|base_urls\[.*"
    r"|authentication\.(type|second_type|token_endpoint)|operations\[.*\.deprecation\..*"
)


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Use:
    """A contract in a live version."""

    integration_id: int
    slug: str
    name: str
    version: str
    contract: Contract
    environments: dict[str, str]
    """The names of those that serve the version, by slug."""
    answers: tuple[Answer, ...] = ()
    """The answers, such as "not known", of the whole record."""

    @property
    def key(self) -> str:
        return f"{self.slug}/{self.contract.name}"


@dataclass(slots=True)
class Variant:
    """One value of a fact, with the uses that state it. Equal values have the same `key`."""

    key: str
    value: Any
    text: str
    uses: list[Use] = field(default_factory=list)

    @property
    def words(self) -> str:
        """The value for readers, whereas `text` is how it is typed."""
        return f"{self.value:,}" if isinstance(self.value, int) else self.text

    @property
    def environment_names(self) -> list[str]:
        return sorted(set().union(*(use.environments.values() for use in self.uses)))


@dataclass(slots=True)
class Fact:
    """Something that is true of the provider, with what each record says. The most common variant comes first."""

    label: str
    route: str
    path: str
    """Below the operation with that route, or else below the contract."""
    variants: list[Variant] = field(default_factory=list)
    outdated: list[Variant] = field(default_factory=list)
    """What older live versions say, where a newer one of the same record says something else."""

    @property
    def is_disputed(self) -> bool:
        """Only different records can disagree."""
        records = {frozenset(use.slug for use in variant.uses) for variant in self.variants}
        return len(records) > 1

    @property
    def is_limit(self) -> bool:
        return self.path == LIMIT

    @property
    def is_code(self) -> bool:
        return self.path.endswith("_schema")

    @property
    def is_typable(self) -> bool:
        return self.path.endswith((".url", "token_endpoint", LIMIT))


@dataclass(slots=True)
class UsedOperation:
    route: str
    copies: list[tuple[Use, Operation]] = field(default_factory=list)

    @property
    def title(self) -> str:
        return format_route(self.copies[0][1])

    @property
    def users(self) -> list[Use]:
        return list({use.slug: use for use, _ in self.copies}.values())

    @property
    def deprecation(self) -> dict[str, str]:
        """The one with the earliest day, if a record has any."""
        stated = filter(None, (documents.dump(operation.deprecation) for _, operation in self.copies))
        return dict(min(stated, key=lambda deprecation: deprecation.get("sunset", "9999"), default={}))

    @property
    def unmarked_slugs(self) -> set[str]:
        """The records that use the operation without stating a deprecation."""
        marked = {use.slug for use, operation in self.copies if operation.deprecation.is_stated}
        return {use.slug for use in self.users} - marked


@dataclass(frozen=True, slots=True, kw_only=True)
class Load:
    """The requests a minute that the consumers in one environment expect."""

    environment: str
    total: int | None
    """None if no record states a load."""
    unstated_count: int
    limit: int | None
    """The lowest that a record states."""
    is_shared: bool
    """Whether a record says that all consumers share the provider's limit."""
    is_over: bool
    """Whether a stated limit is exceeded: by the total if it is shared, or else by that consumer's own load."""


@dataclass
class Api:
    traits: ApiTraits
    uses: list[Use]

    @property
    def key(self) -> str:
        return self.uses[0].key

    @property
    def name(self) -> str:
        names = [use.contract.name or "" for use in self.uses]
        return max(dict.fromkeys(names), key=names.count)

    @property
    def all_names(self) -> list[str]:
        """Each record names the API itself."""
        return list(dict.fromkeys([self.name, *(use.contract.name or "" for use in self.uses)]))

    @property
    def users(self) -> list[Use]:
        return list({use.slug: use for use in self.uses}.values())

    @cached_property
    def operations(self) -> list[UsedOperation]:
        by_route: dict[str, UsedOperation] = {}
        for use in self.uses:
            for operation in use.contract.operations:
                route = identify_route(operation)
                by_route.setdefault(route, UsedOperation(route)).copies.append((use, operation))
        return list(by_route.values())

    @cached_property
    def facts(self) -> list[Fact]:
        facts: dict[tuple[str, str], Fact] = {}
        for use in self.uses:
            for label, route, path, value in _iter_statements(use):
                if value not in (None, {}):
                    _add_statement(facts.setdefault((route, path), Fact(label, route, path)), value, use)
        for fact in facts.values():
            _set_older_versions_apart(fact, self.uses)
            fact.variants.sort(key=lambda variant: -len(variant.uses))
        return sorted(facts.values(), key=lambda fact: not fact.path.startswith("base_urls"))

    @property
    def signed_words(self) -> list[tuple[str, str]]:
        """The facts and loads that records state in words, each with its label. They can't be compared or added."""
        pairs = []
        for use in self.uses:
            prefix = f"contracts{format_key_step(use.contract.name or '')}."
            for answer in use.answers:
                path = (answer.about or "").removeprefix(prefix)
                if answer.words and _ABOUT_PROVIDER.fullmatch(path):
                    pairs.append((spell_path(path), f"{answer.text} in {use.name}"))
        return list(dict.fromkeys(pairs))

    def compute_load(self, environment: str) -> Load | None:
        uses = {use.key: use for use in self.uses if environment in use.environments}
        if not uses:
            return None
        contracts = [use.contract for use in uses.values()]
        rates = [contract.expected_requests_per_minute for contract in contracts]
        total = sum(filter(None, rates))
        limits = [contract.policy.for_environment(environment).rate_limit for contract in contracts]
        is_shared = any(own.provider_limit_is_shared for own in limits)
        is_over = False
        for rate, own in zip(rates, limits, strict=True):
            own_rate = rate or 0
            counted_rate = total if is_shared else own_rate
            if own.provider_requests_per_minute and counted_rate > own.provider_requests_per_minute:
                is_over = True
        return Load(
            environment=next(iter(uses.values())).environments[environment],
            total=None if set(rates) == {None} else total,
            unstated_count=rates.count(None),
            limit=min(filter(None, (own.provider_requests_per_minute for own in limits)), default=None),
            is_shared=is_shared,
            is_over=is_over,
        )


def group_uses(uses: Iterable[Use]) -> list[Api]:
    apis: list[Api] = []
    for use in uses:
        candidates = [api for api in apis if api.traits.rate(use.contract) and not _has_sibling(api, use)]
        if not candidates:
            apis.append(Api(ApiTraits.of(use.contract), [use]))
            continue
        ratings = [api.traits.rate(use.contract) for api in candidates]
        best = candidates[ratings.index(max(ratings))]
        best.traits.add(use.contract)
        best.uses.append(use)
    return apis


def _has_sibling(api: Api, use: Use) -> bool:
    """Two contracts of one version with different URLs are two APIs, such as v1 and v2 with the same operations."""
    siblings = [other for other in api.uses if (other.slug, other.version) == (use.slug, use.version)]
    return any(other.contract.base_urls != use.contract.base_urls for other in siblings)


def _iter_statements(use: Use) -> Iterator[tuple[str, str, str, Any]]:
    """Yield what a contract says about its provider: the label, route and path of each `Fact`, and its value."""
    contract = use.contract
    shared_urls = ApiTraits.of(contract).urls
    for row in contract.base_urls:
        if row.environment in use.environments and row.url and row.url.rstrip("/") in shared_urls:
            yield f"{use.environments[row.environment]} URL", "", f"base_urls[{row.environment}].url", row.url
    yield "Authentication", "", "authentication.type", contract.authentication.type
    yield "Second method", "", "authentication.second_type", contract.authentication.second_type
    yield "Token endpoint", "", "authentication.token_endpoint", contract.authentication.token_endpoint
    yield "Idempotency header", "", "idempotency_header", contract.idempotency_header
    limits = contract.policy.rate_limit
    if limits.provider_limit_is_shared is not False:
        yield "Limit a minute", "", LIMIT, limits.provider_requests_per_minute
    for operation in contract.operations:
        route, title = identify_route(operation), format_route(operation)
        yield f"Request of {title}", route, "request_schema", operation.request_schema
        yield f"Deprecation of {title}", route, "deprecation", documents.dump(operation.deprecation)
        for response in operation.responses:
            path = f"responses[{response.status}].body_schema"
            yield f"Response {response.status} of {title}", route, path, response.body_schema


def _set_older_versions_apart(fact: Fact, uses: list[Use]) -> None:
    """Move what only older versions of a record say to `fact.outdated`.

    `uses` has the older versions of a record first.
    """
    stating = set().union(*(variant.uses for variant in fact.variants))
    newest_versions = {use.slug: use.version for use in uses if use in stating}
    for variant in fact.variants:
        newest = [use for use in variant.uses if use.version == newest_versions[use.slug]]
        slugs = {use.slug for use in newest}
        if older := [use for use in variant.uses if use.slug not in slugs]:
            fact.outdated.append(replace(variant, uses=older))
        variant.uses = newest
    fact.variants = [variant for variant in fact.variants if variant.uses]


def _add_statement(fact: Fact, value: Any, use: Use) -> None:
    text = str(value)
    if isinstance(value, dict):
        text = ", ".join(value.values())
    elif fact.path.endswith("type"):
        text = labels.format_choice(value)
    key = (fact.is_code and hash_schema(text)) or documents.hash_plain(text.rstrip("/"))
    variant = next((variant for variant in fact.variants if variant.key == key), None)
    if variant is None:
        variant = Variant(key, value, text)
        fact.variants.append(variant)
    variant.uses.append(use)
