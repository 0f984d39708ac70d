"""Which values take "none", "not known" or "the other party decides", and how people spell those."""

import re

from registry.design.record import addresses
from registry.design.record.answers import WORDS, Answer, AnswerKind
from registry.document.nodes import Node

_SPELLINGS: dict[AnswerKind, str] = {
    "none": r"none|n/a|n\.a|not applicable|does(?: not|n['’]t) apply|no (?:limit|quota)|unlimited",
    "not_known": r"not known(?: yet)?|unknown|don['’]t know|tbd|\?",
    "other_party_decides": r"(?:the )?(?:other party|vendor|provider|partner) decides|they decide",
}
_ENDLESS = re.compile(r"(?:no (?:limit|quota)|unlimited|infinite|endless|until [\w ]{1,100})\.?", re.IGNORECASE)
_QUOTED = re.compile(r"[\"“„](.+)[\"”“]")
_NO_NUMBER = re.compile(
    r"\b(?:business|working|banking|work) ?(?:day|hour)s?\b|^(?:never|forever|dynamic|varies|variable|depends)\b",
    re.IGNORECASE,
)
_ROUGH_NUMBER = re.compile(r"(?:about|around|roughly|approximately) ", re.IGNORECASE)
_OWN_WORDS = re.compile(
    r"not (?:publicly )?(?:published|documented|disclosed|specified)|undocumented|(?:\w+ ){1,3}decides", re.IGNORECASE
)
_WITHOUT_ANSWERS = re.compile(
    r"answers|notes|attachments|overview\.(type|criticality|custom_fields|links)"
    r"|.*\.policy\.(operations|environments)|.*\.(protocol|method|path|consumer|provider|role|published_by|status)$"
)
"""Fields that take no answer such as "not known".

Most are essential to a record. An environment's setting already has a meaning while it is empty: the contract's value.
"""
_CELLS_THAT_NAME_THINGS = ("team", "contact", "dead_letter", "consumer_groups", "broker", "producer", "target", "key")


def takes_answer(node: Node) -> bool:
    """Whether an answer such as "not known" may stand in place of this value."""
    if node.parent is None or node.spec.name == node.parent.spec.inner.KEY or _WITHOUT_ANSWERS.match(node.pattern):
        return False
    if node.parent.index is None or node.parent.is_block or node.spec.kind == "code":
        return True
    # In other cells, UNKNOWN or none may be the very text, such as an error code.
    return bool(node.spec.quantity) or node.spec.name in (*_CELLS_THAT_NAME_THINGS, "url")


def takes_words(node: Node) -> bool:
    """Whether free text may replace the value. Of the retry settings, only `max_retries` allows that.

    Once it is a number, the other retry settings need numbers too, or the record can't be submitted.
    """
    if node.spec.name == "max_retries":
        return takes_answer(node)
    is_limited = node.spec.quantity is not None or node.spec.name == "idempotency_header"
    return is_limited and ".retry." not in node.pattern and takes_answer(node)


def list_choices(node: Node) -> list[tuple[str, str]]:
    """Return the answers that a list of choices offers below its own."""
    if node.spec.kind not in ("choice", "yesno") or not takes_answer(node):
        return []
    return [(words, words.capitalize()) for kind, words in WORDS.items() if kind != "none"]


def parse_answer(node: Node, text: str) -> Answer | None:
    """Return None if the text is meant as a value. Raises InvalidRecord."""
    text = text.strip()
    if not takes_answer(node) or text in dict(node.spec.choices):
        return None
    if node.spec.name == "max_retries" and _ENDLESS.fullmatch(text):
        # Elsewhere this means "none", which would be the opposite here.
        return Answer(words=text)
    for kind, spellings in _SPELLINGS.items():
        if re.fullmatch(spellings, text.removesuffix("."), re.IGNORECASE):
            return Answer(kind=kind)
    quoted = _QUOTED.fullmatch(text)
    is_meant_in_words = takes_words(node) and (quoted or _is_no_value(node, text))
    if not is_meant_in_words and not _OWN_WORDS.fullmatch(text):
        return None
    answer: Answer = addresses.parse_at("answers.0", {"words": quoted[1] if quoted else text})
    return answer


def _is_no_value(node: Node, text: str) -> bool:
    """Whether the text is clearly meant as words, such as "3 business days", and not as a mistyped value."""
    if node.spec.name == "idempotency_header":
        return " " in text
    is_served = ".policy." in node.pattern or ".retry." in node.pattern
    if not is_served and _ROUGH_NUMBER.match(text):
        return True
    return _NO_NUMBER.search(text) is not None
