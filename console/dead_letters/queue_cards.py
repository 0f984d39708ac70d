"""The fields that tell the matching messages apart, as cards in which each value is a filter."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from console.dead_letters.letter_filters import LABELS, LetterFilters
from registry.dead_letters.content import search_terms, shared_values
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.search_terms import Term
from registry.dead_letters.content.shared_values import MAX_VALUES, SharedField
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.models import DeadLetter, DeadLetterSource
from registry.support.shortening import shorten

COLUMNS = ("consumer", "origin", "event_type")
ERROR_COLUMNS = ("error_class", "message", "reason")
MAX_CARDS = 8
MAX_COMMON = 50
ReadLetters = dict[DeadLetter, VisibleFields]


@dataclass(frozen=True, slots=True, kw_only=True)
class Bar:
    label: str
    count: int
    total: int
    query: str
    """The page's filters with this value."""
    opposite_query: str = ""
    """The filters without this value, to see what the other messages share."""


@dataclass(frozen=True, slots=True)
class Card:
    title: str
    bars: list[Bar]
    has_other_values: bool
    is_common: bool
    """Whether the messages all have the same value, so that filtering by it wouldn't narrow the list."""
    path: str = ""


@dataclass(frozen=True, slots=True)
class FieldCards:
    varied: list[Card]
    common: list[Card]
    read_count: int
    """The number of messages whose content was read for the cards."""


def build(source: DeadLetterSource, sample: list[DeadLetter], filters: LetterFilters) -> FieldCards:
    fields_by_key = shared_values.read_fields(source, sample)
    messages = {letter: fields_by_key[letter.pk] for letter in sample if letter.pk in fields_by_key}
    fields = list_shared_fields(messages)
    columns = [name for name in COLUMNS if not any(_repeats_column(field, name, messages) for field in fields)]
    cards = list(_build_column_cards(sample, columns, filters))
    cards += [_build_field_card(field, len(messages), filters) for field in fields]
    varied = sorted((card for card in cards if not card.is_common), key=lambda card: len(card.bars) == 1)
    common = [card for card in cards if card.is_common]
    varied, common = shorten(varied, MAX_CARDS, "fields"), shorten(common, MAX_COMMON, "fields")
    return FieldCards(varied, common, len(messages))


def find_typical(cards: FieldCards, source: DeadLetterSource, others: list[DeadLetter]) -> list[Card]:
    """Return the fields whose one value in `cards` none of the `others` has."""
    other_messages = shared_values.read_fields(source, others).values()
    if not other_messages:
        return []
    typical_cards = []
    for card in cards.common:
        value = card.bars[0].label.casefold()
        holders = [message for message in other_messages if card.path in message.values]
        if holders and not any(value in message.list_spellings(card.path) for message in holders):
            typical_cards.append(card)
    return typical_cards


def list_shared_fields(messages: ReadLetters) -> list[SharedField]:
    """Leave out the fields from which the error was read."""
    fields = shared_values.count(messages.values())
    return [field for field in fields if not any(_repeats_column(field, name, messages) for name in ERROR_COLUMNS)]


def _repeats_column(field: SharedField, column: str, messages: ReadLetters) -> bool:
    """Whether the field, wherever it has a value, only repeats this column of the dead letter."""
    for letter, message in messages.items():
        if message.values.get(field.path) and message.values[field.path] != [getattr(letter, column)]:
            return False
    return True


def _build_field_card(field: SharedField, total: int, filters: LetterFilters) -> Card:
    bars = []
    for term, count in field.counts:
        query = _add_term(filters, term)
        opposite_query = _add_term(filters, term.negate())
        bars.append(Bar(label=_label(term), count=count, total=total, query=query, opposite_query=opposite_query))
    return Card(field.title, bars, field.has_other_values, field.is_common, field.path)


def _build_column_cards(sample: list[DeadLetter], columns: list[str], filters: LetterFilters) -> Iterator[Card]:
    earlier_texts = []
    for column in columns:
        texts = [_read_column(letter, column) for letter in sample]
        counts = Counter(text for text in texts if text and HIDDEN not in text)
        if not counts or texts in earlier_texts:
            continue
        earlier_texts.append(texts)
        bars = []
        for text, count in counts.most_common(MAX_VALUES):
            bars.append(Bar(label=text, count=count, total=len(sample), query=filters.change(**{column: text}).query))
        yield Card(LABELS[column], bars, len(counts) > len(bars), is_common=len(counts) == 1)


def _read_column(letter: DeadLetter, column: str) -> str:
    """A queue in which a message only waited is neither its origin nor its consumer."""
    if column in ("origin", "consumer") and not letter.is_origin_known:
        return ""
    return str(getattr(letter, column))


def _add_term(filters: LetterFilters, term: Term) -> str:
    clauses = [clause for clause in filters.clauses if clause != term]
    return filters.change(search=search_terms.write([*clauses, term])).query


def _label(term: Term) -> str:
    if term.value is None:
        return "(missing)" if term.is_negated else "(any value)"
    return term.value if term.value.strip() else "(empty)"
