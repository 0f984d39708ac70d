"""What a rule is, where it is applied, and the list of all of them."""

import inspect
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from ..custom_values import Definition
from ..record import DesignRecord, pointers
from ..record.base import Part
from ..record.contracts import Contract
from ..record.findings import Repair, Severity
from ..record.operation_policies import narrow_to_operation
from ..record.policy import OPERATION_PARTS, EnvironmentPolicy, OperationPolicy, Policy
from . import house


@dataclass(frozen=True, slots=True)
class About:
    """A message about one named thing. Many that say the same about different things become one finding."""

    subject: str | int | None
    predicate: str


RuleResults = Iterator[tuple[str, str | About, str, *tuple[Severity | Repair | None, ...]]]
"""What a rule yields: the path below the part, what is wrong, and the fix. A severity follows where it weighs less, and
a repair where the fix is clear.
"""

MergedResults = Iterator[tuple[str, str, str | About, str, *tuple[Severity | Repair | None, ...]]]
"""What a rule with several codes yields: the same, after the code."""

NO_CONTRACT = Contract()


@dataclass(frozen=True, slots=True)
class Catalog:
    """The names that exist outside the record."""

    systems: frozenset[str] = frozenset()
    teams: frozenset[str] = frozenset()
    environments: frozenset[str] = frozenset()
    owners: Mapping[str, str] = field(default_factory=dict, hash=False)
    """The team of each system that has one."""
    house_rules: tuple[house.HouseRule, ...] = field(default=(), hash=False)
    external_systems: frozenset[str] = frozenset()
    custom_fields: tuple[Definition, ...] = field(default=(), hash=False)
    """The custom fields that integrations have."""
    system_values: Mapping[str, Mapping[str, str]] = field(default_factory=dict, hash=False)
    """The custom values of each system."""
    attachment_sizes: Mapping[str, int] | None = field(default=None, hash=False)
    """The size of each uploaded file by its hash, or None if that is unknown."""
    description_secrets: tuple[tuple[str, str], ...] = ()
    """The name of each new or changed API description that has secrets, and where they are."""
    attachment_secrets: Mapping[str, str] = field(default_factory=dict, hash=False)
    """Where each new or changed attachment has secrets, by its hash."""
    measured_loads: Mapping[tuple[str, str, str], int] = field(default_factory=dict, hash=False)
    """The usual calls per minute in production, by contract, consumer and provider."""
    requires_completeness: bool = True
    """If not, the findings of checklist rules are only hints."""
    requires_details: bool = True
    """Whether a complete record also states what the template has no blank for."""
    allows_open_details: bool = False
    """Whether the details of `adjusting/open_details.py` also go on the checklist, unless completeness is required."""
    handovers: frozenset[str] = frozenset()
    """Each as the system, the team that the record names, and the team that has its rights, with spaces between."""
    slug: str = ""
    """That of the record's integration, once it exists."""
    system_names: Mapping[str, str] = field(default_factory=dict, hash=False)
    """The name of each system by its slug."""
    team_names: Mapping[str, str] = field(default_factory=dict, hash=False)
    """Those of the record's teams, and of the owners of its systems."""
    environment_names: Mapping[str, str] = field(default_factory=dict, hash=False)


@dataclass(frozen=True)
class Scope[P: Part]:
    """A part, and what stands around it."""

    part: P
    pointer: str
    record: DesignRecord
    catalog: Catalog | None = None
    contract: Contract = NO_CONTRACT
    """The contract the part belongs to; an empty one elsewhere."""
    common: str | None = None
    """In the policy of an environment or operation: the pointer of the same part in the policy for everywhere."""

    @cached_property
    def texts(self) -> list[tuple[str, str]]:
        """Every text in the part, with its path."""
        return list(pointers.iter_texts(self.part))

    def name_system(self, slug: str) -> str:
        """Messages are for people, so they have names. What the catalog lacks keeps its slug."""
        return self.catalog.system_names.get(slug, slug) if self.catalog else slug

    def name_team(self, slug: str) -> str:
        return self.catalog.team_names.get(slug, slug) if self.catalog else slug

    def name_environment(self, slug: str) -> str:
        return self.catalog.environment_names.get(slug, slug) if self.catalog else slug

    @property
    def requires_details(self) -> bool:
        return self.catalog is None or (self.catalog.requires_completeness and self.catalog.requires_details)

    @property
    def measured_load(self) -> int | None:
        """The contract's usual calls per minute in production. Not for the settings of a single environment."""
        if self.catalog is None or self.common is not None:
            return None
        contract = self.contract
        return self.catalog.measured_loads.get((contract.name or "", contract.consumer or "", contract.provider or ""))


@dataclass(frozen=True, slots=True)
class Rule:
    """One thing every record is held to."""

    code: str
    severity: Severity
    title: str
    help: str
    part: str
    """The names of the types of part that it checks."""
    check: Callable[..., Iterator[Any]]
    """Asked about a scope; of rules across integrations, about a landscape and one record in it."""
    is_checklist: bool = False
    """Whether it only finds what is not stated yet. That blocks nothing unless completeness is required."""
    codes: tuple[str, ...] = ()
    """If one check reports several codes: all of them. They share a help page, which is listed under the first."""


RULES: dict[str, Rule] = {}
"""Every rule by its code, in the order they are written."""
RULES_BY_PART: dict[type[Part], list[Rule]] = {}


def add(rule: Rule, *parts: type[Part]) -> None:
    """Put a rule on the list. A code names one rule."""
    if rule.code in RULES:
        raise ValueError(f"two rules are called {rule.code}")
    RULES[rule.code] = rule
    for part in parts:
        RULES_BY_PART.setdefault(part, []).append(rule)


def rule[P: Part](
    code: str, severity: Severity, title: str, *, on: type[P] | tuple[type[P], ...], is_checklist: bool = False
) -> Callable[[Callable[[Scope[P]], RuleResults]], Callable[[Scope[P]], RuleResults]]:
    """Make a function a rule on every part of a type. Its docstring is the rule's help page."""
    parts = on if isinstance(on, tuple) else (on,)

    def register(check: Callable[[Scope[P]], RuleResults]) -> Callable[[Scope[P]], RuleResults]:
        names = ", ".join(part.__name__ for part in parts)
        add(Rule(code, severity, title, extract_help(check), names, check, is_checklist), *parts)
        return check

    return register


def merged_rule[P: Part](
    title: str, *, on: type[P] | tuple[type[P], ...], errors: str = "", warnings: str = "", hints: str = ""
) -> Callable[[Callable[[Scope[P]], MergedResults]], None]:
    """Make a function one rule with several codes, which are separated by spaces. Justifications, filters and reports
    refer to codes, so each case keeps its own.
    """
    parts = on if isinstance(on, tuple) else (on,)
    names = ", ".join(part.__name__ for part in parts)
    code_lists = zip(Severity, (errors, warnings, hints), strict=True)
    severities = {code: severity for severity, codes in code_lists for code in codes.split()}

    def register(check: Callable[[Scope[P]], MergedResults]) -> None:
        for position, (code, severity) in enumerate(severities.items()):
            entry = Rule(code, severity, title, extract_help(check), names, check, codes=tuple(severities))
            # Only the first code is tied to the parts, so that the check runs once.
            add(entry, *(() if position else parts))

    return register


def extract_help(check: Callable[..., Any]) -> str:
    """A rule's docstring as plain text: one line for each paragraph."""
    docstring = inspect.getdoc(check) or ""
    return "\n\n".join(" ".join(paragraph.split()) for paragraph in docstring.split("\n\n"))


def iter_scopes(record: DesignRecord, catalog: Catalog | None = None) -> Iterator[Scope[Part]]:
    """Every part of a record. A policy comes once as written and once more for each environment and operation."""
    contract = NO_CONTRACT
    skipped = None
    for pointer, part in pointers.walk(record):
        if isinstance(part, Contract):
            contract = part
        elif not pointer.startswith("contracts["):
            contract = NO_CONTRACT
        if skipped is not None and pointer.startswith(skipped):
            continue
        yield Scope(part, pointer, record, catalog, contract)
        if isinstance(part, EnvironmentPolicy | OperationPolicy):
            skipped = pointer + "."
        elif isinstance(part, Policy):
            yield from _iter_environment_scopes(Scope(part, pointer, record, catalog, contract))
            yield from _iter_operation_scopes(Scope(part, pointer, record, catalog, contract))


def _iter_operation_scopes(scope: Scope[Policy]) -> Iterator[Scope[Part]]:
    operations = scope.part.operations
    for step, overrides in zip(pointers.list_item_steps(operations), operations, strict=True):
        contract = narrow_to_operation(scope.contract, overrides)
        root = f"{scope.pointer}.operations{step}"
        yield Scope(contract.policy, root, scope.record, scope.catalog, contract, scope.pointer)
        for name in OPERATION_PARTS:
            part = getattr(contract.policy, name)
            common = f"{scope.pointer}.{name}"
            yield Scope(part, f"{root}.{name}", scope.record, scope.catalog, contract, common)


def _iter_environment_scopes(scope: Scope[Policy]) -> Iterator[Scope[Part]]:
    policy = scope.part
    seen = set()
    for step, overrides in zip(pointers.list_item_steps(policy.environments), policy.environments, strict=True):
        if overrides.environment is None or overrides.environment in seen:
            continue
        seen.add(overrides.environment)
        root = f"{scope.pointer}.environments{step}"
        merged_policy = policy.for_environment(overrides.environment).model_copy(update={"operations": ()})
        for pointer, part in pointers.walk(merged_policy):
            part_pointer, common = (
                pointers.join(prefix, pointer) if pointer else prefix for prefix in (root, scope.pointer)
            )
            yield Scope(part, part_pointer, scope.record, scope.catalog, scope.contract, common)
