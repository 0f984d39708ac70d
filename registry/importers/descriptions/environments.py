"""Finds the environments that a text names, by whole words."""

import re

WORDS = {
    "production": ("production", "prod", "prd", "live", "produktion", "productie"),
    "staging": ("staging", "stage", "stg", "uat", "acceptance", "preproduction", "preprod", "abnahme", "acceptatie"),
    "development": ("development", "dev", "entwicklung", "ontwikkeling"),
    "sandbox": ("sandbox",),
    "test": ("test", "testing", "tests", "qa", "nonproduction", "nonprod"),
    "mock": ("mock", "mocks", "mocked", "mocking", "stub", "fake", "simulator"),
    "local": ("local", "localhost"),
}
MAX_LENGTH = 3_000
_ENVIRONMENTS = {word: name for name, words in WORDS.items() for word in words}
_JOINED = re.compile(r"\b(pre|non)[ _-]prod")
_NEGATED = re.compile(r"\b(?:not?|never)\b[^.,;:]{0,30}\b(?:production|prod|live)\b")
_WORD = re.compile(r"[^\W\d_]+")


def list_named_environments(text: str) -> list[str]:
    joined = _NEGATED.sub(" ", _JOINED.sub(r"\1prod", text[:MAX_LENGTH].lower()))
    return [_ENVIRONMENTS[word] for word in _WORD.findall(joined) if word in _ENVIRONMENTS]
