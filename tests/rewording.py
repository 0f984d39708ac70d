"""Finds the new wording of texts in the interface after a test failed because of the old one, and saves it in the file
of texts.
"""

import ast
import json
import os
import re
from dataclasses import fields, is_dataclass
from difflib import SequenceMatcher

import pytest

from tests.wording import FILE, wording

ALIKE = 0.55
"""The minimum similarity of two texts, above which one counts as a new wording of the other."""
NUMBER = re.compile(r"(?<![\w.,:/-])(?<!U\+)(?<!ISO )(?<!RFC )\d+(?:[,.:-]\d+)*(?![\w/]|[,.:-]\d)")
"""A number, version or time that isn't part of a name, such as p99 or UTF-8."""
compared: list[object] = []


def pytest_runtest_setup(item):
    wording.asked.clear()
    compared.clear()


def pytest_assertrepr_compare(left, right):
    compared.extend((left, right))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if report.when == "call" and report.failed and call.excinfo:
        report.user_properties.append(("reworded", reworded(item, call.excinfo.value)))
    return report


def pytest_runtest_logreport(report):
    """Save the new wordings, in the process that collects the reports."""
    found = dict(report.user_properties).get("reworded")
    if found and "PYTEST_XDIST_WORKER" not in os.environ:
        texts = json.loads(FILE.read_text(encoding="utf-8")) | found
        FILE.write_text(json.dumps(texts, ensure_ascii=False, indent=1) + "\n", encoding="utf-8")


def reworded(item, error):
    """Return the new wording of each text that the test expected and didn't find."""
    seen = [*strings(compared), *said_by(error), *shown_by(item)]
    given = set(strings(getattr(item, "callspec", None) and item.callspec.params))
    return new_wordings({text: wording.uses[text] for text in wording.asked | (given & wording.uses.keys())}, seen)


def new_wordings(expected, seen):
    """Return the new wordings by key. `seen` has both sides of a comparison, so an unchanged text is in it twice."""
    others = [each for each in seen if each not in expected]
    found = {}
    for text, use in expected.items():
        if seen.count(text) > 1 or any(text in each for each in others):
            continue
        if (now := closest(text, others)) and (new := template(now, use.numbers, use.values)):
            found[use.key] = new
    return found


def strings(value, depth=4):
    """Yield all strings in a value, including nested ones."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for each in value.items():
            yield from strings(each, depth)
    elif isinstance(value, (list, tuple, set, frozenset)):
        for each in value:
            yield from strings(each, depth)
    elif depth and is_dataclass(value) and not isinstance(value, type):
        yield from strings([getattr(value, each.name, None) for each in fields(value)], depth - 1)
    elif depth and hasattr(value, "__dict__") and type(value).__module__.startswith("tests."):
        yield from strings(vars(value), depth - 1)


def said_by(error):
    """Yield the messages of an exception and its causes. Failed assertions also quote the expected text, so only the
    actual message of a failed `match` is yielded.
    """
    while error:
        _, was_expected, actual = str(error).partition("Actual message: ")
        if was_expected:
            yield ast.literal_eval(actual.strip())
        elif not isinstance(error, AssertionError):
            yield str(error)
        error = error.__cause__ or error.__context__


def shown_by(item):
    browser = getattr(item, "funcargs", {}).get("browser")
    # In some tests, this fixture is a client without pages.
    for context in getattr(browser, "contexts", ()):
        for page in context.pages:
            yield " ".join(page.locator("body").inner_text().split())


def closest(text, seen):
    """Return the most similar text, or None if no text is similar enough."""
    matcher = SequenceMatcher(b=text, autojunk=False)
    best, most = None, ALIKE
    for candidate in {each for whole in seen for each in candidates(text, whole)} - {text}:
        matcher.set_seq1(candidate)
        if matcher.real_quick_ratio() > most and matcher.quick_ratio() > most and (ratio := matcher.ratio()) > most:
            best, most = candidate, ratio
    return best


def candidates(text, whole):
    """Yield parts of a text with about the same length, which begin and end in the same way: with a capital letter and
    a full stop.
    """
    if len(whole) < 2 * len(text):
        yield whole
    words, length = whole.split(), len(text.split())
    wanted = set(re.findall(r"\w+", text.lower()))
    is_wanted = [bool(wanted & set(re.findall(r"\w+", word.lower()))) for word in words]
    for start in range(len(words)):
        if words[start][0].isupper() != text[0].isupper() or sum(is_wanted[start : start + length]) < length / 3:
            continue
        for end in range(start + max(1, length // 2), min(len(words), start + 2 * length) + 1):
            if (words[end - 1][-1] in ".!?") == (text[-1] in ".!?"):
                yield " ".join(words[start:end])


def template(text, numbers, values):
    """Replace the test's numbers and values in a text by their placeholders. Return None if they have changed."""
    escaped = text.replace("{", "{{").replace("}", "}}")
    for name, value in values.items():
        if str(value) not in escaped:
            return None
        escaped = escaped.replace(str(value), f"{{{name}}}", 1)
    numbered, found = without_numbers(escaped)
    return numbered if found == list(map(str, numbers)) else None


def without_numbers(text):
    """Return the text with a placeholder for each number, and the numbers."""
    return NUMBER.sub("{}", text), NUMBER.findall(text)
