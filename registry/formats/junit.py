"""Reads the tests of a JUnit XML file, and finds the scenarios that their names state."""

import re
import unicodedata
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import accumulate
from typing import Literal
from xml.etree.ElementTree import Element, ParseError

from defusedxml import DefusedXmlException, ElementTree

MAX_NAME_LENGTH = 1_000
MAX_TAGS = 200_000
_WORD_START = re.compile(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")
_WORD = re.compile(r"\d+|[^\W\d_]+")
Outcome = Literal["passed", "failed", "skipped"]


class UnreadableReport(Exception):
    """The message says what is wrong with the file."""


@dataclass(frozen=True, slots=True)
class Case:
    name: str
    class_name: str
    outcome: Outcome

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
    for element in root.iterfind(".//{*}testcase"):
        name = element.get("name", "")[:MAX_NAME_LENGTH]
        cases.append(Case(name, element.get("classname", "")[:MAX_NAME_LENGTH], _get_outcome(element)))
    return cases


def _get_tag(element: Element) -> str:
    return element.tag.rpartition("}")[2]


def _get_outcome(element: Element) -> Outcome:
    children = {_get_tag(child) for child in element}
    status = element.get("status", "").lower()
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
