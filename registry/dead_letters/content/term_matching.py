"""Decides whether a message matches the terms of a search. A masked value never decides. Pure functions.

Answers are True, False, or None for "can't be known". `column_text` is the text of a message's unencrypted columns,
such as the error and the ID. An *exclusion* is a negated term.
"""

import re
from collections.abc import Callable
from fnmatch import fnmatchcase
from functools import cache

from registry.dead_letters.content import masked_matching, masking, search_parsing, search_terms
from registry.dead_letters.content.content_matching import ContentMatcher
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.search_terms import Condition, Term
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.dead_letters.decoding import DecodedPayload
from registry.design.record.findings import Problem
from registry.support.errors import Invalid

GRAMMAR = 4
"""The version of the search language. What is stored names it, so that a later version can tell."""
_VALUE_END = r"""(?=[.:!?]*(?:[\s,;)\]}>"']|$)|&[\w.-]+=)"""
"""What ends a value in an error's text. A full stop only does at the end of a sentence."""
_VALUE = rf"""(?:"([^"\n]*)"|'([^'\n]*)'|([^\s,;)]+?){_VALUE_END})"""


class TermMatcher:
    def __init__(self, text: str, mask: Mask) -> None:
        """Raises Invalid."""
        self.mask = mask
        clauses = search_parsing.parse(text)
        self.condition = search_terms.join(clauses, needs_all=True)
        self.exclusions = search_terms.list_exclusions(clauses)
        self.field_names = search_terms.list_fields(clauses)
        self.seen_fields: set[int] = set()
        """The positions of the field names that an examined message visibly has."""
        self.text_matchers = {}
        for term in search_terms.list_terms(clauses):
            if term.field and mask.covers(term.field):
                fix = "Use another field. To find an error's text, put it in double quotes."
                raise Invalid([Problem("search", f"can't use {term.field}, which is masked", fix)])
            self.text_matchers[term] = ContentMatcher(term.text, mask)

    def examine(self, column_text: str, payload: DecodedPayload | None) -> bool | None:
        """Return whether the message matches, or None if that depends on something that can't be read."""
        return self.explain(column_text, payload)[0]

    def explain(self, column_text: str, payload: DecodedPayload | None) -> tuple[bool | None, list[int]]:
        """Also return the positions of the exclusions that keep the message out, if nothing else does."""
        read_fields = cache(lambda: VisibleFields(payload, self.mask) if payload else None)
        for position, name in enumerate(self.field_names):
            if position not in self.seen_fields and _has_field(name, column_text, read_fields()):
                self.seen_fields.add(position)

        @cache
        def answer(term: Term) -> bool | None:
            is_found = self._find(term, column_text, payload, read_fields() if term.field else None)
            return None if is_found is None else is_found != term.is_negated

        is_match = _evaluate(self.condition, answer)
        if is_match is not False or _evaluate(self.condition, lambda term: term.is_negated or answer(term)) is False:
            return is_match, []
        return False, [position for position, term in enumerate(self.exclusions) if answer(term) is False]

    def is_doubtful(self, column_text: str, payload: DecodedPayload | None) -> bool:
        """Whether a message that matches might not if nothing in it were masked. No masked value is compared."""
        if not self.exclusions:
            return False
        read_fields = cache(lambda: VisibleFields(payload, self.mask) if payload else None)
        has_masked_text = cache(lambda: HIDDEN in column_text or not payload or _has_masked_part(payload, self.mask))

        def prove(term: Term) -> bool | None:
            fields = read_fields() if term.field else None
            if term.is_negated and not (fields and fields.find_paths(term.field)):
                if term.text and has_masked_text():
                    return None
                if term.field and _may_be_hidden_in_error(term.field, column_text):
                    return None
            is_found = self._find(term, column_text, payload, fields)
            return None if is_found is None else is_found != term.is_negated

        return not _evaluate(self.condition, prove)

    def _find(
        self, term: Term, column_text: str, payload: DecodedPayload | None, fields: VisibleFields | None
    ) -> bool | None:
        if not term.field:
            return self.text_matchers[term].examine(column_text, payload)
        paths = fields.find_paths(term.field) if fields else []
        if term.may_be_text and not paths and self.text_matchers[term].examine(column_text, payload):
            return True
        if fields is None:
            return None
        if any(_has_value(term, fields.list_spellings(path)) for path in paths):
            return True
        if not paths and _is_in_error(term, column_text):
            return True
        if not (paths or fields.is_body_read):
            return None
        masked_values = [value for path in paths for value in fields.masked_values.get(path, ())]
        answers = {masked_matching.compare(term, value) for value in masked_values}
        if True in answers:
            return True
        if None in answers:
            return None
        is_hidden_in_error = not paths and _is_hidden_in_error(term.field, column_text)
        return None if is_hidden_in_error or fields.may_hide(term.field) else False


def _evaluate(condition: Condition, answer: Callable[[Term], bool | None]) -> bool | None:
    if isinstance(condition, Term):
        return answer(condition)
    is_known = True
    for member in condition.members:
        is_match = _evaluate(member, answer)
        if is_match is None:
            is_known = False
        elif is_match != condition.needs_all:
            return is_match
    return condition.needs_all if is_known else None


def _has_masked_part(payload: DecodedPayload, mask: Mask) -> bool:
    if not mask.paths:
        return bool(mask.bind(payload))
    content = masking.mask_payload(payload, mask)
    return content.is_hidden or HIDDEN in content.key


def _may_be_hidden_in_error(field: str, column_text: str) -> bool:
    """Whether the error is masked as a whole, or has a value for the field with a masked part."""
    pattern = rf"""^{HIDDEN}$|\b{re.escape(field)}=(?:"[^"\n]*|'[^'\n]*|\S*){HIDDEN}"""
    return bool(re.search(pattern, column_text, re.IGNORECASE | re.MULTILINE))


def _has_field(name: str, column_text: str, fields: VisibleFields | None) -> bool:
    if fields and fields.find_paths(name):
        return True
    return _is_in_error(Term(search_terms.ANY, name, is_pattern=True), column_text)


def _has_value(term: Term, spellings: set[str]) -> bool:
    if term.value is None:
        return True
    if not term.is_pattern:
        return term.value.casefold() in spellings
    pattern = term.value.casefold().replace("?", "[?]")
    return any(fnmatchcase(spelling, pattern) for spelling in spellings)


def _is_in_error(term: Term, column_text: str) -> bool:
    """Whether the error text contains the term as `field=value`, such as status=503."""
    label = rf"(?<!\w)(?<!\w-){re.escape(term.field.casefold())}="
    text = column_text.casefold()
    spellings = {"".join(parts) for parts in re.findall(label + _VALUE, text)}
    if spellings and _has_value(term, spellings):
        return True
    # The value that is searched may itself contain a space or a comma.
    return bool(term.value and re.search(label + re.escape(term.value.casefold()) + _VALUE_END, text))


def _is_hidden_in_error(field: str, column_text: str) -> bool:
    """Whether the error text has a value for the field that begins with a masked part."""
    return bool(re.search(rf"\b{re.escape(field)}={re.escape(HIDDEN)}(?!\w)", column_text, re.IGNORECASE))
