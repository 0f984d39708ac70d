"""Says how a search was understood, on a queue's page and in the dialogs of its actions.

An *exclusion* is a negated term, such as `-timeout`. A term is *idle* if it is an exclusion that kept no message out,
or any other term of a finished search without matches.
"""

import re
from dataclasses import dataclass, replace

from django.db.models import Q

from registry.dead_letters.content import content_search, search_parsing, search_terms
from registry.dead_letters.content.search_terms import ANY, Term
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetterSource, LetterSearch


@dataclass(frozen=True, slots=True, kw_only=True)
class SearchNotes:
    meaning: str
    """The search as a sentence."""
    idle_exclusions: list[str]
    """The exclusions that excluded nothing."""
    missing_fields: list[str]
    """The fields that the search names, and that no message visibly has."""
    prefix_search: str
    """A term that may have been meant as the beginning of a value, with its star."""
    plain_labels: list[str]
    """Words such as `tenant:` that were searched as text and not as a field, if nothing was found."""
    plain_operators: list[str]
    """The words "and", "or" and "not" that were searched as text and not as operators."""
    skips_masked_text: bool
    """Whether a term looks for text anywhere in a message, although the source hides some of it."""
    undecided_count: int
    """The messages that aren't listed, because whether they match depends on something masked or unreadable."""
    doubtful_count: int
    """The messages that are listed, although a mask may hide what the search excludes. Actions leave them out."""


def build(source: DeadLetterSource, selector: Selector, search: LetterSearch | None, states: Q) -> SearchNotes | None:
    """Return the notes about the messages in `states`, or None without a search."""
    if not (selector.search and search):
        return None
    parsed = search_parsing.parse_with_doubts(selector.search)
    clauses = parsed.clauses
    idle_exclusions = []
    candidates = selector.select_candidates(source).filter(states)
    for position, term in enumerate(search_terms.list_exclusions(clauses)):
        if content_search.has_excluded_nothing(search, position, candidates):
            idle_exclusions.append(term)
    terms = list(search_terms.list_terms(clauses))
    is_done = search.state == LetterSearch.State.DONE and search.finished_count > 0
    is_fruitless = is_done and not search.matches
    idle_terms = idle_exclusions + [term for term in terms if is_fruitless and not term.is_negated]
    seen_fields = [
        name for position, name in enumerate(search_terms.list_fields(clauses)) if position in search.seen_fields
    ]
    missing_fields = []
    for term in terms:
        # `db:5432` and `db: down` may quote an error, so they only count as a missing field if the term is idle.
        may_be_text = term.may_be_text or Term(f"{term.field}:") in terms
        if is_done and term.field and term.field not in seen_fields and (term in idle_terms or not may_be_text):
            missing_fields.append(term.field)
    doubtful_count = 0
    if search.doubtful_matches:
        doubtful_count = candidates.filter(pk__in=content_search.select_keys(search.doubtful_matches)).count()
    return SearchNotes(
        meaning=search_terms.join(clauses, needs_all=True).describe(),
        idle_exclusions=list(map(str, idle_exclusions)),
        missing_fields=list(dict.fromkeys(missing_fields)),
        prefix_search=_suggest_prefix([term for term in idle_terms if term.field in seen_fields]),
        plain_labels=parsed.labels_read_as_words if is_fruitless else [],
        plain_operators=parsed.operators_read_as_words,
        skips_masked_text=bool(source.masked) and any(not term.field for term in terms),
        undecided_count=search.unreadable,
        doubtful_count=doubtful_count,
    )


def _suggest_prefix(terms: list[Term]) -> str:
    for term in terms:
        if term.value and not term.is_pattern:
            # A pattern can't be quoted, so stars also replace what would need quotes.
            pattern = re.sub(r"[^\w.@-]+", ANY, term.value + ANY)
            return str(replace(term, value=pattern, is_pattern=True, may_be_text=False))
    return ""
