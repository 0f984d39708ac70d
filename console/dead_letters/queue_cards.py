"""What the matching messages share, as cards in which each value is a filter."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from django.utils.safestring import SafeString

from console.charts import small_charts
from console.dead_letters.letter_filters import LABELS, LetterFilters
from registry.dead_letters.content import search_terms
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.search_terms import Term
from registry.dead_letters.content.shared_values import MAX_VALUES, SharedField
from registry.models import DeadLetter, DeadLetterGroup

COLUMNS = ("consumer", "origin", "event_type")


@dataclass(frozen=True, slots=True, kw_only=True)
class Bar:
    label: str
    count: int
    total: int
    query: str
    """The page's filters with this value."""
    opposite_query: str = ""
    """The filters without this value, to see what the other messages share."""
    group: DeadLetterGroup | None = None

    @property
    def drawing(self) -> SafeString:
        return small_charts.draw_share(self.count, self.total)


@dataclass(frozen=True, slots=True)
class Card:
    title: str
    bars: list[Bar]
    has_other_values: bool
    path: str = ""

    @property
    def is_common(self) -> bool:
        """Whether it tells no messages apart."""
        return all(bar.count == bar.total for bar in self.bars)

    @property
    def has_one_value(self) -> bool:
        """Such a card says little, so it comes last."""
        return len(self.bars) == 1


def build_error_card(sample: list[DeadLetter], filters: LetterFilters) -> Card:
    counts = Counter(letter.group_id for letter in sample)
    most_frequent = dict(counts.most_common(MAX_VALUES))
    groups = DeadLetterGroup.objects.in_bulk(most_frequent)
    bars = []
    for key, count in most_frequent.items():
        query = filters.change(group=str(key)).query
        bars.append(Bar(label=groups[key].title, count=count, total=len(sample), query=query, group=groups[key]))
    return Card("Error", bars, len(counts) > len(bars))


def build_field_card(field: SharedField, total: int, filters: LetterFilters) -> Card:
    bars = []
    for term, count in field.counts:
        query = _add_term(filters, term)
        opposite_query = _add_term(filters, replace(term, is_negated=not term.is_negated))
        bars.append(Bar(label=_label(term), count=count, total=total, query=query, opposite_query=opposite_query))
    return Card(field.name, bars, field.has_other_values, field.path)


def build_column_cards(sample: list[DeadLetter], filters: LetterFilters, others: list[Card]) -> Iterator[Card]:
    """Yield the consumers, origins and event types, if they differ and no other card has them."""
    shown_counts = [{bar.label: bar.count for bar in card.bars} for card in others]
    for column in COLUMNS:
        counts = Counter(getattr(letter, column) for letter in sample)
        bars = []
        for text, count in counts.most_common(MAX_VALUES):
            if text and HIDDEN not in text:
                query = filters.change(**{column: text}).query
                bars.append(Bar(label=text, count=count, total=len(sample), query=query))
        if bars and len(counts) > 1 and dict(counts) not in shown_counts:
            shown_counts.append(dict(counts))
            yield Card(LABELS[column], bars, len(counts) > len(bars))


def _add_term(filters: LetterFilters, term: Term) -> str:
    clauses = [clause for clause in filters.clauses if clause != term]
    return filters.change(search=search_terms.write([*clauses, term])).query


def _label(term: Term) -> str:
    if term.value is None:
        return "(missing)" if term.is_negated else "(any value)"
    return term.value if term.value.strip() else "(empty)"
