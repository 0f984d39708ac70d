"""Determines the environment of a server from whole words in its description, or else in its address."""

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
_HOST = re.compile(r"^(?:[a-z][a-z0-9+.-]*://)?(?:[^@/?#]*@)?(\[[^\]]*\]|[^:/?#]*)")
_LOOPBACK = re.compile(r"localhost|.*\.localhost|127(?:\.\d{1,3}){3}|\[::1\]|0\.0\.0\.0")
_CLUSTER = re.compile(r"(?:\.svc)?\.cluster\.local$")
_ENVIRONMENT_TLDS = ("test", "local")
"""Top-level domains that name the environment themselves."""
_PRIVATE_TLDS = ("corp", "example", "home", "internal", "intranet", "lan", "private")
"""Top-level domains that cannot be registered, so that the part before them may name the environment."""


def guess_environment(address: str, *descriptions: str) -> tuple[str, bool]:
    """Return the environment of a server, and whether it is named anywhere. The default is production.

    Descriptions take precedence over the address. In each text, the first word that names an environment counts.
    """
    lowered = address[:MAX_LENGTH].lower()
    match = _HOST.match(lowered)
    host, rest = (match[1], lowered[match.end() :]) if match else ("", lowered)
    if _LOOPBACK.fullmatch(host):
        return "local", True
    for text in (*descriptions, _strip_registered_domain(host), rest):
        if environments := list_named_environments(text):
            return environments[0], True
    return "production", False


def list_named_environments(text: str) -> list[str]:
    joined = _NEGATED.sub(" ", _JOINED.sub(r"\1prod", text[:MAX_LENGTH].lower()))
    return [_ENVIRONMENTS[word] for word in _WORD.findall(joined) if word in _ENVIRONMENTS]


def _strip_registered_domain(host: str) -> str:
    """Return a host without its registered domain, because `dev.to` and `live.example.dev` name no environment."""
    parts = _CLUSTER.sub("", host).split(".")
    if len(parts) == 1 or parts[-1] in _ENVIRONMENT_TLDS or host.endswith(".cluster.local"):
        return ".".join(parts)
    return ".".join(parts[:-1] if parts[-1] in _PRIVATE_TLDS else parts[:-2])
