"""Decides whether a message matches the terms of a search. A masked value never decides. Pure functions."""

import re
from collections.abc import Callable
from functools import cache
from itertools import chain

from registry.dead_letters.content import search_terms
from registry.dead_letters.content.content_matching import ContentMatcher
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.search_terms import Term
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.dead_letters.decoding import DecodedPayload
from registry.design.record.findings import Problem
from registry.support.errors import Invalid


class TermMatcher:
    def __init__(self, text: str, mask: Mask) -> None:
        """Raises Invalid."""
        self.mask = mask
        self.clauses = search_terms.parse(text)
        self.text_matchers = {}
        for term in chain(*self.clauses):
            if term.field and mask.covers(term.field):
                raise Invalid([Problem("search", f"can't use {term.field}, which is masked", "Use another field.")])
            if not term.field:
                self.text_matchers[term] = ContentMatcher(term.value or "", mask)

    def examine(self, column_text: str, payload: DecodedPayload | None) -> bool | None:
        """Return whether the message matches, or None if that depends on something that can't be read."""
        read_fields = cache(lambda: VisibleFields(payload, self.mask) if payload else None)
        is_known = True
        for clause in self.clauses:
            answers = {self._examine_term(term, column_text, payload, read_fields) for term in clause}
            if answers == {False}:
                return False
            is_known &= True in answers
        return True if is_known else None

    def _examine_term(
        self,
        term: Term,
        column_text: str,
        payload: DecodedPayload | None,
        read_fields: Callable[[], VisibleFields | None],
    ) -> bool | None:
        if not term.field:
            return self.text_matchers[term].examine(column_text, payload)
        fields = read_fields()
        has_value = _has_value(fields, term, column_text) if fields else None
        return None if has_value is None else has_value != term.is_negated


def _has_value(fields: VisibleFields, term: Term, column_text: str) -> bool | None:
    paths = fields.find_paths(term.field)
    if not paths:
        # An error may say status=503.
        if re.search(rf"\b{re.escape(f'{term.field}={term.value}')}(?!\w)", column_text, re.IGNORECASE):
            return True
        return False if fields.is_body_read else None
    if term.value is None or any(term.value.casefold() in fields.spellings[path] for path in paths):
        return True
    return False if fields.hidden_paths.isdisjoint(paths) else None
