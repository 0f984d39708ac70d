"""Says how a search was understood, on a queue's page and in the dialogs of its actions."""

from dataclasses import dataclass

from django.db.models import Q

from registry.dead_letters.content import content_search, search_parsing, search_terms
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetterSource, LetterSearch


@dataclass(frozen=True, slots=True, kw_only=True)
class SearchNotes:
    meaning: str
    idle_exclusions: list[str]
    """The exclusions that excluded nothing."""
    plain_operators: list[str]
    skips_masked_text: bool
    undecided_count: int


def build(source: DeadLetterSource, selector: Selector, search: LetterSearch | None, states: Q) -> SearchNotes | None:
    if not (selector.search and search):
        return None
    clauses = search_parsing.parse(selector.search)
    idle_exclusions = []
    candidates = selector.select_candidates(source).filter(states)
    for position, term in enumerate(search_terms.list_exclusions(clauses)):
        if content_search.has_excluded_nothing(search, position, candidates):
            idle_exclusions.append(str(term))
    return SearchNotes(
        meaning=search_terms.join(clauses, needs_all=True).describe(),
        idle_exclusions=idle_exclusions,
        plain_operators=search_parsing.list_operators_read_as_words(selector.search),
        skips_masked_text=bool(source.masked) and any(not term.field for term in search_terms.list_terms(clauses)),
        undecided_count=search.unreadable,
    )
