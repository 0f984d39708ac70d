"""The texts of the interface are stored in one file, all of them are used, and a new wording is found automatically."""

import ast
import re
from pathlib import Path

from registry.record.findings import Problem
from tests.rewording import NUMBER, closest, new_wordings, said_by, strings, template, without_numbers
from tests.wording import Use, wording

HERE = Path(__file__).parent
SOURCES = {path: path.read_text(encoding="utf-8") for path in HERE.rglob("*.py")}
FROM_HOW_MANY_LETTERS = 25


def test_no_test_holds_a_sentence_that_stands_in_the_file():
    sentences = {text for text in wording.texts.values() if len(text) >= FROM_HOW_MANY_LETTERS}
    held = [
        f"{path.relative_to(HERE)}:{node.lineno}: {node.value}"
        for path, source in SOURCES.items()
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and path != Path(__file__)
        if without_numbers(node.value)[0] in sentences
    ]
    assert held == []


def test_every_sentence_is_used():
    named = re.compile(r"""wording(?:\.pattern)?\(\s*["']([^"']+)["']""")
    used = {key for source in SOURCES.values() for key in named.findall(source)}
    assert used == set(wording.texts)


def test_numbers_stay_in_the_tests():
    assert [text for text in wording.texts.values() if NUMBER.search(text)] == []


def test_a_reworded_sentence_is_found_in_what_a_page_says_now():
    page = "Draft 0.1 Not saved: 2 problems to fix first. Save Discard. 2 problems are listed below."
    assert closest("Not saved: 2 problems to correct first.", [page]) == "Not saved: 2 problems to fix first."
    assert closest("Signed by five people.", [page]) is None
    assert closest("is not a whole number", ["max_retries isn't a whole number", "x"]) == "isn't a whole number"


def test_of_the_texts_of_a_compared_object_only_the_changed_one_is_reworded():
    old, new, fix = "Allows 2 calls, but no delay.", "Allows 2 calls, but has no delay.", "Add a delay. Or allow none."
    expected = {old: Use("message", (2,), {}), fix: Use("fix", (), {})}
    seen = list(strings([[Problem("a", new, fix)], [Problem("a", old, fix)]]))
    assert new_wordings(expected, seen) == {"message": "Allows {} calls, but has no delay."}


def test_the_message_of_a_failed_assertion_is_not_taken_for_the_interface():
    assert list(said_by(AssertionError("assert 'Saved now.' == 'Saved.'"))) == []
    assert list(said_by(AssertionError("Regex: 'Saved.'\nActual message: 'Saved now.'"))) == ["Saved now."]


def test_what_a_test_fills_in_is_a_name_again():
    assert template("{Ann} signed as author.", (), {"name": "author"}) == "{{Ann}} signed as {name}."
    assert template("The p99 of 1.1 is 2,500 ms.", ("1.1", "2,500"), {}) == "The p99 of {} is {} ms."


def test_a_text_with_other_numbers_or_values_is_no_new_wording():
    assert template("Will be sent 2 Skipped 3", (3, 2), {}) is None
    assert template("Will be sent 3 Skipped 2", (3,), {}) is None
    assert template("Signed as approver.", (), {"name": "author"}) is None
