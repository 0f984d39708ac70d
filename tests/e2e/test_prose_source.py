"""The editor changes only what is edited. The judge is the server's own reading of the Markdown, before and after."""

import random
import re
from pathlib import Path

import pytest
from bs4 import BeautifulSoup
from playwright.sync_api import expect

from registry.authoring import revisions
from registry.design.note_markup import get_parser
from registry.exporting.note_html import render_note
from registry.importers.reading.web_pages import convert_html
from tests.e2e import editor_page
from tests.e2e.editor_page import load_document
from tests.e2e.writing import Author
from tests.e2e.written_notes import Notes

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
draft, visit = editor_page.draft, editor_page.visit
FILLED_TEMPLATE = Path(__file__).parents[1] / "corpus" / "importers" / "filled.md"
INLINE_TAGS = {"a", "code", "strong", "b", "em", "i", "s", "u", "del", "ins", "mark", "sub", "sup", "kbd", "span"}
SAME_LOOK = {"b": "strong", "i": "em"}
NEW_WORD = "Changed"
SELECT_WORD = """(element, word) => {
    const { editor } = element;
    let from = -1;
    editor.state.doc.descendants((node, position) => {
        if (node.text?.includes(word)) from = position + node.text.indexOf(word);
    });
    return from >= 0 && editor.commands.setTextSelection({ from, to: from + word.length });
}"""


def draw(text):
    return render_note(text, {"flow.png": "/flow.png", "my file.pdf": "/file"}, heading_level=1, is_in_console=True)


def describe_reading(text):
    """Return what a reader sees: the blocks, and each run of letters with its styles, in whatever order these nest."""
    parts: list[str] = []

    def add(element, styles):
        if isinstance(element, str):
            is_code = any(name == "code" for name, _ in styles)
            words = [element.rstrip("\n")] if is_code else re.findall(r"\S+|\s+", element)
            parts.extend(" " if word.isspace() else f"{sorted(styles)}{word}" for word in words)
        elif element.name in INLINE_TAGS:
            style = (SAME_LOOK.get(element.name, element.name), element.get("href") or str(element.get("class")))
            for child in element.children:
                add(child, styles | {style})
        else:
            attributes = {name: value for name, value in element.attrs.items() if name != "id"}
            parts.append(f"\0{element.name} {attributes}\0")
            for child in element.children:
                add(child, styles)
            parts.append(f"\0/{element.name}\0")

    add(BeautifulSoup(draw(text), "lxml"), set())
    return re.sub(r" ?\0 ?", "\n", re.sub(" {2,}(?=[\0[])", " ", "".join(parts)))


def split_around_block(text, word):
    """Return the text before and after the top-level block that has the word."""
    line = text[: text.index(word)].count("\n")
    lines = text.split("\n")
    for token in get_parser().parse(text):
        if token.level == 0 and token.map and token.map[0] <= line < token.map[1]:
            start, end = token.map
            while not lines[end - 1].strip():
                end -= 1
            return "".join(f"{line}\n" for line in lines[:start]), "".join(f"\n{line}" for line in lines[end:])
    raise AssertionError(f"No block has {word}.")


def list_single_words(text):
    shown_text = BeautifulSoup(draw(text), "lxml").get_text(" ").partition("Also in the source")[0]
    words = re.findall(r"(?<![\w/:.])[a-z]\w{2,}(?![\w/:])", shown_text)
    return [word for word in words if text.count(word) == shown_text.count(word) == 1]


def change_words(visit, draft, texts, word_count):
    """Change single words in each note, and save the last change. Return the faults."""
    notes = [{"title": f"Note {number}", "text": text} for number, text in enumerate(texts)]
    revisions.save(draft, draft.document | {"notes": notes}, by=draft.created_by, if_match=draft.etag)
    author = Author(page := visit("ann", ""))
    faults, last_texts = [], []
    for number, note in enumerate(load_document()["notes"]):
        text = note["text"]
        editor = author.open_prose(f"notes.{number}.text")
        field = page.locator(f"[id='field-notes.{number}.text']")
        words = list_single_words(text)
        for index, word in enumerate(random.Random(number).sample(words, min(word_count, len(words)))):
            if index:
                page.keyboard.press("Control+z")
                expect(field).to_have_value(text)
            assert editor.evaluate(SELECT_WORD, word), f"The editor doesn't show {word} of:\n{text}"
            page.keyboard.insert_text(NEW_WORD)
            expect(field).not_to_have_value(text)
            changed_text = field.input_value()
            before, after = split_around_block(text, word)
            if not (changed_text.startswith(before) and changed_text.endswith(after)):
                faults.append(f"Another block changed with {word}:\n{text}\n\n=== became\n{changed_text}")
            elif describe_reading(changed_text) != describe_reading(text.replace(word, NEW_WORD)):
                old, new = (whole.removeprefix(before).removesuffix(after) for whole in (text, changed_text))
                faults.append(f"It reads otherwise with {word}:\n{old}\n\n=== became\n{new}")
        last_texts.append(field.input_value())
        author.finish()
    assert [note["text"] for note in load_document()["notes"]] == last_texts
    assert all(NEW_WORD in text for text in last_texts)
    return faults


def test_a_changed_word_changes_nothing_else_in_generated_notes(visit, draft):
    faults = change_words(visit, draft, [Notes(seed).write_note() for seed in range(12)], word_count=12)
    assert not faults, "\n\n#####\n".join(faults)


def test_a_changed_word_changes_nothing_else_in_imported_notes(visit, draft):
    pages = [get_parser().render(Notes(seed).write_note()) for seed in range(100, 105)]
    texts = [FILLED_TEMPLATE.read_text("utf-8"), *(convert_html(page)[0] for page in pages)]
    faults = change_words(visit, draft, texts, word_count=12)
    assert not faults, "\n\n#####\n".join(faults)
