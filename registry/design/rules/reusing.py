"""Remembers which rules an unchanged contract has passed, so that an edit of another contract needn't ask them again.

A pass only counts if the rule read neither the other contracts nor the limits that all schemas share. Everything else
that it can read is in the key. Findings are never remembered: their rules run again.
"""

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import lru_cache
from typing import NoReturn

from ..definitions.schemas import Budget
from ..record import DesignRecord
from ..record.base import Part
from ..record.contracts import Contract
from .base import NO_CONTRACT, Catalog, Rule, Scope

OpenRules = dict[tuple[str, type[Part]], list[Rule]]
"""The rules that have to run again, by the pointer and type of a contract's part."""


class _ReadsContracts(Exception):
    pass


class _HiddenContracts:
    """Stands in for a record's contracts, and raises as soon as a rule reads them."""

    def _refuse(self, *_: object) -> NoReturn:
        raise _ReadsContracts

    __iter__ = __len__ = __getitem__ = __getattr__ = __eq__ = _refuse


@lru_cache(maxsize=256)
def _get_open_rules(digest: bytes, catalog: Catalog | None) -> OpenRules:
    """Return the remembered dictionary for this contract and its record. It begins empty, and the caller fills it."""
    return {}


class RuleFilter:
    """Skips the rules that a contract is known to pass. It serves one check, and gets its scopes in their order."""

    def __init__(self, record: DesignRecord, budget: Budget) -> None:
        self.budget = budget
        self.rest = record.model_copy(update={"contracts": _HiddenContracts()})
        self.rest_digest = hashlib.sha256(record.model_dump_json(exclude={"contracts"}).encode()).digest()
        self.open_rules: OpenRules = {}

    def drop_passed(self, rules: Iterable[Rule], scope: Scope[Part]) -> Iterator[Rule]:
        """Yield the rules that have to run.

        Run each rule before taking the next, so that the limits are spent in the order of a full check.
        """
        if scope.contract is NO_CONTRACT:
            yield from rules
            return
        if isinstance(scope.part, Contract):
            digest = hashlib.sha256(self.rest_digest + scope.part.model_dump_json().encode()).digest()
            self.open_rules = _get_open_rules(digest, scope.catalog)
        key = (scope.pointer, type(scope.part))
        if key in self.open_rules:
            yield from self.open_rules[key]
            return
        alone = replace(scope, record=self.rest)
        open_rules = []
        for rule in rules:
            if not self._passes(rule, alone):
                open_rules.append(rule)
                yield rule
        self.open_rules[key] = open_rules

    def _passes(self, rule: Rule, scope: Scope[Part]) -> bool:
        question_count = self.budget.question_count
        try:
            return next(rule.check(scope), None) is None and question_count == self.budget.question_count
        except _ReadsContracts:
            return False
