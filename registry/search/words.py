"""Normalizes words for comparison: lower case, without accents, and with identifiers split. `createPayment` becomes
create and payment.

The words of a piece are stored as the text of a PostgreSQL tsvector. A character before a word tells where it occurs,
so that a search only needs the index: `^word` is in the title, `~word` in the integration's name, `+word` is an
identifier without separators, `=all words` is the complete title, and `@name=value` is a mark such as `@in=contract`.
Words only contain letters and digits, so no text can imitate these characters.

A tsvector has room for few positions. A long piece therefore has all its words, but only some of their positions. It
has the mark `@long`, and its phrases are compared with its word order, which is stored as plain text.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache

MAX_WORD_LENGTH = 60
MAX_JOINED_LENGTH = 40
MAX_TITLE_LENGTH = 200
LAST_POSITION = 4_000
MAX_POSITIONS = 20
"""The maximum number of stored positions of a word in one piece."""
MAX_VECTOR_BYTES = 800_000
"""The maximum size of the different words of one piece. PostgreSQL refuses a tsvector of a megabyte."""
LONG_MARK = "'@long'"
GAP = 10
"""The distance between the positions of two texts, so that no phrase matches across them."""

_IDEOGRAPHS = "\u3040-\u30ff\u3400-\u4dbf\u4e00-\u9fff\uac00-\ud7af"
_MARKS = "\u0300-\u036f\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u0610-\u061a\u064b-\u065f\u0670"
"""Combining accents and vowel marks, which are part of a word."""
_WORD = re.compile(rf"(?:[^\W_]|[{_MARKS}])+")
_RUN = rf"(?:[^\W_{_IDEOGRAPHS}]|[{_MARKS}])+"
_CHUNK = re.compile(rf"[{_IDEOGRAPHS}]|{_RUN}(?:[-._]+{_RUN})*")
_HUMP = re.compile(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")
_NO_LETTERS = re.compile(r"[\W_]+")
_DICTIONARY_WORD = re.compile(r"'([^\W\d_]{2,30})'")
_LETTERS = str.maketrans({"ø": "o", "đ": "d", "ð": "d", "ł": "l", "þ": "th", "æ": "ae", "œ": "oe", "ı": "i"})


@dataclass(frozen=True, slots=True)
class Word:
    """A word and its position in the text."""

    text: str
    start: int
    end: int


@dataclass(frozen=True, slots=True)
class Chunk:
    """Text without spaces: a single word, or an identifier with several words."""

    words: tuple[Word, ...]

    @property
    def joined(self) -> str:
        """The identifier without separators, or an empty string for a single word."""
        return _join_words(tuple(word.text for word in self.words))


def normalize(text: str) -> str:
    """Combine letters with their accents into single characters, so that positions match the visible text."""
    return unicodedata.normalize("NFC", text)


def iter_chunks(text: str) -> Iterator[Chunk]:
    """Yield the words and identifiers of a plain text in order."""
    for match in _CHUNK.finditer(text):
        offset = match.start()
        words = tuple(Word(word, offset + start, offset + end) for word, start, end in _split_chunk(match[0]))
        if words:
            yield Chunk(words)


def tokenize(text: str) -> tuple[str, ...]:
    """Return the normalized words of a text."""
    return tuple(word for chunk in _CHUNK.findall(normalize(text)) for word in _fold_chunk(chunk)[0])


@lru_cache(maxsize=20_000)
def _fold_chunk(chunk: str) -> tuple[tuple[str, ...], str]:
    """Return the normalized words of a chunk, and all of them joined if there are several."""
    words = tuple(word for word, _, _ in _split_chunk(chunk))
    return words, _join_words(words)


def _join_words(words: tuple[str, ...]) -> str:
    text = "".join(words) if len(words) > 1 else ""
    return text if len(text) <= MAX_JOINED_LENGTH else ""


def _split_chunk(chunk: str) -> Iterator[tuple[str, int, int]]:
    """Yield the words of a chunk with their start and end."""
    for match in _WORD.finditer(chunk):
        start = match.start()
        for part in _HUMP.split(match[0]):
            if folded := fold(part):
                yield folded, start, start + len(part)
            start += len(part)


@lru_cache(maxsize=50_000)
def fold(word: str) -> str:
    """Return a word in lower case and without accents."""
    return fold_text(word)[:MAX_WORD_LENGTH]


def fold_text(text: str) -> str:
    """Return only the letters and digits of a text, in lower case and without accents."""
    if not text.isascii():
        text = unicodedata.normalize("NFKD", text.casefold().translate(_LETTERS))
    return _NO_LETTERS.sub("", text).lower()


def extract_dictionary_words(vector: str) -> list[str]:
    """Return the words of a vector that can be found by their beginning or despite typing errors. They consist only of
    letters, and are not too long.
    """
    return _DICTIONARY_WORD.findall(vector)


def build_vector(title: str, texts: Iterable[str], *, context: str = "", marks: Iterable[str] = ()) -> str:
    """Return the words of a piece as the text of a tsvector."""
    builder = _VectorBuilder()
    title_words = builder.add_text(title, weight="A", prefixes=("", "^"))
    for text in texts:
        builder.add_text(text)
    builder.add_context(context)
    exact = [f"={' '.join(title_words)[:MAX_TITLE_LENGTH]}"] if title_words else []
    return " ".join([*builder.format_lexemes(), *(f"'{lexeme}'" for lexeme in (*exact, *marks))])


def build_word_order(texts: Iterable[str], context: str) -> str:
    """Return a line for each text, in which each word stands between spaces."""
    lines = [" ".join(tokenize(text)) for text in texts]
    lines.append(" ".join(f"~{word}" for word in tokenize(context)))
    return "\n".join(f" {line} " for line in lines)


def build_phrase_pattern(phrase: Iterable[str], *, is_exact: bool, with_context: bool) -> str:
    """Return a regular expression that finds a phrase in a word order."""
    separator = " ~?" if with_context else " "
    pattern = separator + separator.join(phrase)
    return f"{pattern} " if is_exact else pattern


class _VectorBuilder:
    """Collects the words of several texts with their positions, starting at 1."""

    def __init__(self) -> None:
        self.places: dict[str, list[str]] = {}
        self.at = 0
        self.size = 0
        self.is_long = False

    def add_text(self, text: str, *, weight: str = "", prefixes: tuple[str, ...] = ("",)) -> list[str]:
        """Add the words of a text with each of the signs, and return them."""
        all_words: list[str] = []
        for chunk in _CHUNK.findall(normalize(text)):
            chunk_words, joined = _fold_chunk(chunk)
            for position, word in enumerate(chunk_words, start=self.at + 1):
                for prefix in prefixes:
                    self._add_word(prefix + word, position, weight)
            if joined:
                for prefix in prefixes:
                    # The whole identifier has the position of its first word.
                    self._add_word(f"{prefix}+{joined}", self.at + 1, weight)
            self.at += len(chunk_words)
            all_words += chunk_words
        self.at += GAP
        return all_words

    def add_context(self, context: str) -> None:
        """Add the name of the integration, also to a piece that is full."""
        if self.is_long:
            self.at = self.size = 0
        self.add_text(context, prefixes=("~",))

    def _add_word(self, word: str, position: int, weight: str) -> None:
        if word not in self.places:
            if self.size > MAX_VECTOR_BYTES:
                self.is_long = True
                return
            self.size += len(word.encode())
            self.places[word] = []
        if position <= LAST_POSITION and len(self.places[word]) < MAX_POSITIONS:
            self.places[word].append(f"{position}{weight}")
        else:
            self.is_long = True

    def format_lexemes(self) -> list[str]:
        lexemes = []
        for word, positions in self.places.items():
            lexemes.append(f"'{word}':{','.join(positions)}" if positions else f"'{word}'")
        return [*lexemes, LONG_MARK] if self.is_long else lexemes
