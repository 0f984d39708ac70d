"""Looks for each text of a Word document or web page in the Markdown that it was converted to."""

import re
import unicodedata
from collections.abc import Sequence
from html import escape
from html.parser import HTMLParser

MIN_LETTERS = 3
"""Shorter texts may be signs of a symbol font."""
MAX_SEARCHES = 500
MAX_QUOTATION_LENGTH = 250
NO_CONTENT = frozenset(
    (
        *("script", "style", "title", "nav", "annotation", "select", "xml", "mc:choice", "w:movefrom", "w:instrtext"),
        *("ac:parameter", "ac:default-parameter", "ac:adf-attribute", "ac:adf-fallback"),
        *("ac:task-id", "ac:task-uuid", "ac:task-status"),
    )
)
_NAVIGATION = re.compile(r"navigation|breadcrumbs|toc-macro|katex-html|dings|font-family:\W*symbol", re.IGNORECASE)
_WORD_NAVIGATION = re.compile(r"toc|tableoffigures|.*verzeichnis|.*dings|symbol$", re.IGNORECASE)


def find_missing_texts(markup: str, markdown: str, losses: Sequence[str], *, is_word: bool = False) -> list[str]:
    """Return the texts of the markup that are neither in the Markdown nor quoted by one of the reported losses."""
    collector = _TextCollector(is_word=is_word)
    markup = re.sub(r"(?s)<!\[CDATA\[(.*?)(?:\]\]>|\Z)", lambda match: escape(match[1]), markup)
    collector.feed(markup.replace("<![", "<!"))
    collector.close()
    converted = _to_letters(re.sub(r"base64,[\w+/]+", "", markdown))
    listed = _to_letters(" ".join(losses))
    is_list_cut = any(len(loss) > MAX_QUOTATION_LENGTH for loss in losses)
    missing = []
    position = searches = 0
    is_within_loss = False
    for text in collector.texts:
        letters = _to_letters(text)
        if len(letters) < MIN_LETTERS:
            continue
        # Most texts follow the previous one closely. Searches of the whole document are slow, and so limited.
        start = converted.find(letters, position, position + len(letters) + 2_000)
        if start < 0 and searches < MAX_SEARCHES:
            searches += 1
            start = converted.find(letters)
            is_listed = letters[:100] in listed or (is_within_loss and is_list_cut)
            is_within_loss = start < 0 and is_listed
            if start < 0 and not is_listed:
                missing.append(" ".join(text.split()))
        if start >= 0:
            position = start + len(letters)
    return missing


def _to_letters(text: str) -> str:
    return re.sub(r"<br>|[\W_]", "", unicodedata.normalize("NFKC", text)).casefold()


class _TextCollector(HTMLParser):
    def __init__(self, *, is_word: bool) -> None:
        super().__init__()
        self.is_word = is_word
        self.texts: list[str] = []
        self.current_tag = ""
        self.skipped_tag = ""
        self.depth = 0

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.current_tag = tag
        settings = " ".join(setting or "" for name, setting in attrs if name not in ("src", "href"))
        if self.depth:
            if tag == self.skipped_tag:
                self.depth += 1
        elif tag in ("w:pstyle", "w:rfonts"):
            if _WORD_NAVIGATION.match(settings):
                self.skipped_tag, self.depth = "w:p", 1
        elif tag in NO_CONTENT or _NAVIGATION.search(settings):
            self.skipped_tag, self.depth = tag, 1

    def handle_endtag(self, tag: str) -> None:
        if self.depth and tag == self.skipped_tag:
            self.depth -= 1

    def handle_data(self, data: str) -> None:
        if not self.depth and (not self.is_word or self.current_tag == "w:t"):
            self.texts.append(data)
