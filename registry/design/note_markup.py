"""Parses the Markdown of notes, in one way for showing them and for comparing their links."""

import html
import re
from collections import Counter
from functools import cache, lru_cache
from typing import Any

import nh3
from markdown_it import MarkdownIt
from markdown_it.rules_inline import StateInline
from markdown_it.token import Token

TAGS = {
    *("p", "br", "hr", "div", "span", "blockquote", "pre", "code", "kbd", "a", "img", "details", "summary"),
    *("h1", "h2", "h3", "h4", "h5", "h6", "strong", "b", "em", "i", "u", "s", "del", "ins", "mark", "sub", "sup"),
    *("ul", "ol", "li", "dl", "dt", "dd", "table", "caption", "thead", "tbody", "tfoot", "tr", "th", "td"),
}
ATTRIBUTES = {
    "a": {"href"},
    "img": {"src", "alt"},
    "ol": {"start"},
    "td": {"colspan", "rowspan"},
    "th": {"colspan", "rowspan"},
}
_TAG_START = re.compile(r"<(/?)([A-Za-z][\w:-]*)?")
_WORD = re.compile(r"[^\W_]+")
_URL_AFTER_SCHEME = re.compile(r"://(?:(?!&#?\w+;)[\w\-.~:/?#@!$&'()*+,;=%])*")
_PATH_ROOT = re.compile(r"(?:(?<![^\W_])[A-Za-z]:|%\w+%|(?<![^\s(\[*_])\.\.?)\Z")
_SERVER = re.compile(r"\\\\(?:[\w.$@-]{2,}|[.?])(?=\\(?!\\))")
_NAME = r"(?:[^\s\\<>|\"`\[\]]|<\w+>|\[\w+\])"
_FOLDERS = re.compile(rf"(?:\\(?!\\)(?:{_NAME}+(?: [\w()&.-]+){{1,4}}(?=\\)|{_NAME}*))+")
_RELATIVE_FOLDERS = re.compile(rf"\\[^\W_][\w.-]+(?:\\(?!\\){_NAME}*)+")
_CLOSING_MARKS = "_*~.,;:!?)'"
"""At the end of a URL or path, these may close an emphasis around it."""


def keep_paths(parser: MarkdownIt) -> None:
    """A plug-in that reads no escapes within a Windows path. One whose backslashes are doubled is Markdown."""
    parser.inline.ruler.before("escape", "path", _read_path)


def _read_path(state: StateInline, silent: bool) -> bool:
    if state.src[state.pos] != "\\":
        return False
    if server := _SERVER.match(state.src, state.pos, state.posMax):
        folders = _FOLDERS.match(state.src, server.end(), state.posMax)
    elif _PATH_ROOT.search(state.src, max(0, state.pos - 40), state.pos):
        folders = _FOLDERS.match(state.src, state.pos, state.posMax)
    else:
        folders = _RELATIVE_FOLDERS.match(state.src, state.pos, state.posMax)
    return _keep_text(state, folders, silent)


def keep_urls(parser: MarkdownIt) -> None:
    """A plug-in that reads no emphasis within a URL, such as in /_cat/a_b_/c."""
    parser.inline.ruler.before("emphasis", "url", _read_url)


def _read_url(state: StateInline, silent: bool) -> bool:
    return _keep_text(state, _URL_AFTER_SCHEME.match(state.src, state.pos, state.posMax), silent)


def _keep_text(state: StateInline, ending: re.Match[str] | None, silent: bool) -> bool:
    if ending is None:
        return False
    text = state.src[state.pos : ending.end()].rstrip(_CLOSING_MARKS)
    if not silent:
        state.pending += text
    state.pos += len(text)
    return True


@cache
def get_parser(*, keeps_paths: bool = True) -> MarkdownIt:
    parser = MarkdownIt("commonmark", {"html": True, "tasklists": True})
    parser.enable(["table", "strikethrough"]).use(keep_urls)
    return parser.use(keep_paths) if keeps_paths else parser


def parse_note(text: str) -> list[Token]:
    """Keep as text what the sanitiser would drop: comments, and placeholders such as <token>."""
    tokens = get_parser().parse(text)
    for token in tokens:
        for part in (token, *(token.children or ())):
            if part.type in ("html_inline", "html_block"):
                part.content = _TAG_START.sub(_escape_unknown_tag, part.content)
    return tokens


def list_link_targets(text: str) -> list[tuple[str, str]]:
    """Return the tag and the target of each link and picture, whether it is written in Markdown or in HTML."""
    if "[" not in text and "<" not in text:
        return []
    targets = []

    def collect_target(tag: str, attribute: str, target: str) -> None:
        if attribute in ("href", "src"):
            targets.append((tag, target))

    note_html = get_parser().renderer.render(parse_note(text), get_parser().options, {})
    nh3.clean(note_html, tags=TAGS, attributes=ATTRIBUTES, attribute_filter=collect_target)
    return targets


@lru_cache(maxsize=256)
def list_undrawn_words(text: str) -> tuple[str, ...]:
    """Return the words that Markdown drops: cells beyond a table's columns, and link definitions that nothing uses."""
    if "|" not in text and "]:" not in text:
        return ()
    environment: dict[str, Any] = {}
    tokens = get_parser().parse(text, environment)
    lines = text.split("\n")
    undrawn: list[str] = []
    row_words: Counter[str] = Counter()
    for token in tokens:
        if token.type == "tr_open" and token.map:
            row_words = Counter(_WORD.findall(lines[token.map[0]]))
        elif token.type == "th_open":
            row_words.clear()
        elif token.type == "inline":
            row_words.subtract(_WORD.findall(token.content))
        elif token.type == "tr_close":
            undrawn += row_words.elements()
    targets = {target for _, target in list_link_targets(text)}
    for definition in (*environment.get("references", {}).values(), *environment.get("duplicate_refs", ())):
        if definition["href"] not in targets:
            start, end = definition["map"]
            undrawn += " ".join(lines[start:end]).split()
    return tuple(undrawn)


def _escape_unknown_tag(match: re.Match[str]) -> str:
    return match[0] if (match[2] or "").lower() in TAGS else html.escape(match[0])
