"""Reads the tests of a JUnit XML file, and finds the scenarios that their names state."""

import re
import unicodedata
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import accumulate
from pathlib import PureWindowsPath
from typing import Literal
from xml.etree.ElementTree import Element, ParseError

from defusedxml import DefusedXmlException, ElementTree

MAX_NAME_LENGTH = 1_000
MAX_TAGS = 200_000
_WORD_START = re.compile(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")
_WORD = re.compile(r"\d+|[^\W\d_]+")
_SET_UP_NAMES = ("", "initializationError", "executionError", "classMethod")
"""How Surefire and Gradle name the failure of a whole class."""
_SUITE_FAILURE = re.compile(r'TestMain$|.*"(before|after) (all|each)" hook|.*Test execution failure: could be caused')
"""How gotestsum, Mocha and jest name that of a suite."""
_UNITTEST_HOOK = re.compile(r"(?:setUp|tearDown)(?:Class|Module) \((.+)\)")
_SCRIPT = re.compile(r".+\.[cm]?[jt]s")
_BLOCK_SEPARATOR = " > "
"""Vitest writes it after each `describe` block in a test's name."""
ANY_PLACE = ""
"""The `crashed_place` of a failure that can't be pinned to a part of the run. It encloses every test."""
Outcome = Literal["passed", "failed", "skipped"]


class UnreadableReport(Exception):
    """The message says what is wrong with the file."""


@dataclass(frozen=True, slots=True)
class Case:
    name: str
    class_name: str
    outcome: Outcome
    suite: str = ""
    suite_path: str = ""
    """The names of all suites around it."""
    file: str = ""
    crashed_place: str | None = None
    """The class, module, package or file that failed as a whole. Such an entry is no test, and never passes."""

    @property
    def identity(self) -> tuple[str, str, str]:
        """What tells it from other tests. Suites may be named after shards, and whole paths after machines."""
        has_class = self.class_name not in ("", "test", self.name)
        file = "" if PureWindowsPath(self.file).anchor else self.file
        return self.label, "" if has_class else self.suite_path, file

    @property
    def failure_label(self) -> str:
        return f"{self.crashed_place} failed as a whole" if self.crashed_place else self.label

    def list_enclosing_places(self) -> list[str]:
        """Return the names that a `crashed_place` may have if its failure concerns this test."""
        packages = [self.class_name[: separator.start()] for separator in re.finditer(r"[.$]", self.class_name)]
        blocks = map(self.name_block, self.name.split(_BLOCK_SEPARATOR)[:-1])
        return [ANY_PLACE, self.suite, self.file, self.class_name, *packages, *blocks]

    def name_block(self, block: str) -> str:
        return f"{self.class_name}: {block}"

    @property
    def label(self) -> str:
        label = self.name if self.class_name in ("", self.name) else f"{self.class_name}: {self.name}"
        return "".join(character if character.isprintable() else " " for character in label)


def parse(text: str) -> list[Case]:
    if text.count("<") > MAX_TAGS:
        raise UnreadableReport(f"has more than {MAX_TAGS:,} tags")
    try:
        root = ElementTree.fromstring(text.lstrip("\ufeff \r\n"))
    except DefusedXmlException:
        raise UnreadableReport("declares entities, which are not read") from None
    except (ParseError, ValueError) as error:
        raise UnreadableReport(f"is not valid XML ({error})") from None
    if _get_tag(root) not in ("testsuites", "testsuite"):
        raise UnreadableReport("is not JUnit XML, which begins with <testsuites> or <testsuite>")
    cases = []
    for suite, path in _iter_suites(root):
        own_cases = [_read_case(element, suite, path) for element in suite.iterfind("{*}testcase")]
        if own_cases and suite.find("{*}properties/{*}property[@name='go.version']") is not None:
            own_cases = _merge_reruns(own_cases)
        elif suite.get("name") == "pytest" or root.get("name") == "pytest tests":
            # It writes a failed try like a pass if a rerun follows.
            skipped_labels = {case.label for case in own_cases if case.outcome == "skipped"}
            own_cases = [case for case in own_cases if case.outcome != "passed" or case.label not in skipped_labels]
        cases += _mark_crashed_blocks(own_cases)
    return cases


def _iter_suites(root: Element) -> Iterator[tuple[Element, str]]:
    """Yield each element that may have tests, with its name below those of the suites around it."""
    waiting = [(root, "")]
    while waiting:
        element, path = waiting.pop()
        if _get_tag(element) == "testsuite":
            path = f"{path}/{element.get('name', '')}"[-MAX_NAME_LENGTH:]
        yield element, path
        waiting += [(child, path) for child in reversed(element) if len(child)]


def _read_case(element: Element, suite: Element, suite_path: str) -> Case:
    case = Case(
        name=element.get("name", "")[:MAX_NAME_LENGTH],
        class_name=element.get("classname", "")[:MAX_NAME_LENGTH],
        outcome=_get_outcome(element),
        suite=suite.get("name", "")[:MAX_NAME_LENGTH],
        suite_path=suite_path,
        file=element.get("file", "")[:MAX_NAME_LENGTH],
    )
    if not case.label:
        # pytest writes this, also if its suite has another name.
        runner = "pytest" if case.suite == "pytest" else "The run"
        return replace(case, name=f"{runner} was interrupted", outcome="failed", crashed_place=ANY_PLACE)
    if case.outcome == "failed":
        return replace(case, crashed_place=_find_crashed_place(case, element))
    return case


def _find_crashed_place(case: Case, element: Element) -> str | None:
    if element.find("{*}error[@message='collection failure']") is not None:
        return f"{case.class_name}.{case.name}".lstrip(".")
    if (case.class_name, case.name) == ("pytest", "internal"):
        return ANY_PLACE
    if _SCRIPT.fullmatch(case.name) and element.find("{*}failure[@message='test failed']") is not None:
        # Node.js names the file by its whole path, which differs between machines.
        return ANY_PLACE
    if case.class_name == "unittest.loader._FailedTest":
        return case.name
    if hook := _UNITTEST_HOOK.fullmatch(case.name):
        return hook[1]
    if case.class_name == "Test suite failed to run":
        # Unless jest names the file of each test, no later report shows that this one has run.
        return case.file or ANY_PLACE
    if case.name in _SET_UP_NAMES or case.name == case.class_name == case.suite:
        return case.class_name
    if _SUITE_FAILURE.match(case.name):
        return case.suite
    return None


def _mark_crashed_blocks(cases: list[Case]) -> list[Case]:
    """Vitest writes a failed `beforeAll` or `afterAll` as a test with the name of its block, without the outer ones."""
    blocks = {block for case in cases for block in case.name.split(_BLOCK_SEPARATOR)[:-1]}
    all_names = "\n".join(_BLOCK_SEPARATOR + case.name for case in cases)
    marked_cases = []
    for case in cases:
        last_part = case.name.rpartition(_BLOCK_SEPARATOR)[2]
        may_be_block = case.outcome == "failed" and last_part in blocks
        if may_be_block and f"{_BLOCK_SEPARATOR}{case.name}{_BLOCK_SEPARATOR}" in all_names:
            marked_cases.append(replace(case, crashed_place=case.name_block(last_part)))
        else:
            marked_cases.append(case)
    return marked_cases


def _merge_reruns(cases: list[Case]) -> list[Case]:
    """Keep one entry for each test. gotestsum lists every try, and stops at the first pass."""
    cases_by_name: dict[str, Case] = {}
    for case in cases:
        if case.name not in cases_by_name or case.outcome == "passed":
            cases_by_name[case.name] = case
    return list(cases_by_name.values())


def _get_tag(element: Element) -> str:
    return element.tag.rpartition("}")[2]


def _get_outcome(element: Element) -> Outcome:
    children = {_get_tag(child) for child in element}
    status = element.get("status", "").lower()
    # Node.js marks a test that is known to fail, and its own run passes.
    if any(_get_tag(child) == "skipped" and child.get("type") == "todo" for child in element):
        return "skipped"
    if children & {"failure", "error"} or status in ("fail", "failed", "error"):
        return "failed"
    if "skipped" in children or status in ("notrun", "disabled", "skipped", "pending", "untested"):
        return "skipped"
    return "passed"


class TitleMatcher:
    """Finds titles in the names of tests as whole words, whatever their case and separators are."""

    def __init__(self, titles: Iterable[str]) -> None:
        self._keys = {title: "".join(_split_words(title)) for title in titles}

    def match(self, case: Case) -> list[str]:
        return self._find_titles(case.name) or self._find_titles(f"{case.class_name} {case.name}")

    def _find_titles(self, name: str) -> list[str]:
        """If one title is part of another, the longer title gets the test."""
        words = _split_words(name)
        letters = "".join(words)
        boundaries = {0, *accumulate(map(len, words))}
        keys = {}
        for title, key in self._keys.items():
            if key and key in letters:
                ends = {start + len(key) for start in boundaries if letters.startswith(key, start)}
                if ends & boundaries:
                    keys[title] = key
        titles = []
        for title, key in keys.items():
            other_keys = [keys[other] for other in keys if other != title]
            is_part_of_longer = any(key in other and key != other for other in other_keys)
            # Only their signs tell "Amount > 0" from "Amount < 0".
            is_ambiguous = key in other_keys and title not in name
            if not is_part_of_longer and not is_ambiguous:
                titles.append(title)
        return titles


def _split_words(text: str) -> list[str]:
    return _WORD.findall(_WORD_START.sub(" ", unicodedata.normalize("NFKC", text)).casefold())
