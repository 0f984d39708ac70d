"""Groups failures by cause: the same error, ignoring the parts that differ from case to case."""

import hashlib
import re
from collections.abc import Callable
from functools import lru_cache
from http import HTTPStatus

from .base import Failure
from .stacks import find_root_error

MAX_LENGTH = 300
MAX_COMPARED_LENGTH = 2_000
"""The number of characters of an error message that are compared. Later ones rarely distinguish errors."""
_QUOTED_NAME = r"""(?-i:["'](?![A-Z]+\d?["'])[A-Za-z_$][A-Za-z_.-]{0,62}\d?["'])"""
"""A word in quotes that can be a field's name. EUR and user4711 are values."""
_SUBJECT = r"""(?<![\w@-])(?<!\w[ .])(?-i:(?!["']?[A-Z]+\d?\b))
    (?:[a-z_][a-z_.]{0,62}\d? | '[a-z_][a-z_. ]{0,62}\d?' | "[a-z_][a-z_. ]{0,62}\d?")"""
"""A name that begins a clause. After a noun, as in User 'ann', it is a value."""
_RULE = r"(?:must|should|is[ ](?:required|missing)|(?:can't|cannot|may[ ]not)[ ]be[ ](?:blank|empty|null))\b"
"""Rules are about fields. What is said of a value is a finding, such as “cannot be parsed”."""
_VARIABLE_PART = re.compile(
    r"""
      (?P<kept>  # Status codes, error codes and the names of fields are what tells causes apart.
          \b(?:http(?:/\d(?:\.\d)?)?|status(?:[ _]?code)?)[ :=]{1,3}[1-5]\d\d\b(?![.,-]\d)
        | \b(?:ORA-|SQLSTATE[ :=\[]{1,3})[0-9][0-9A-Z]{4}\b
        | \b(?:field|property|column|constraint)[ ]["'][a-z_.]{1,63}["']
        | \b(?:field|property|column|attribute|key|KeyError|parameter|argument|member|element|reading|setting|because)
          (?:(?:[ ]is|[ ]was)?[ ](?:not[ ]found|missing|required))?:?[ ]NAME
        | SUBJECT(?=:?[ ]RULE)
        | NAME(?=:[ ]?\[\s{0,20}(?:["'][^"' ]{1,40}[ ]|\w{1,40}\(|<text>))  # The key of a list of complaints
        | "path":[ ]?\[\s{0,20}NAME
        | (?<!\w)NAME(?=[ ](?:field|property|attribute|is[ ](?:a[ ])?required|is[ ]missing|must[ ]be)\b)
        | (?m:^NAME$) )  # The whole message of Python's KeyError
    | (?P<url>   \b[a-z][a-z0-9+.-]{1,10}://[^\s"'<>]{1,500} )
    | (?P<email> [\w.+-]{1,64}@[\w-]{1,63}(?:\.[\w-]{1,63}){1,5} )
    | (?P<uuid>  \b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b )
    | (?P<time>  \b\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?(?:Z|[+-]\d\d:?\d\d)?)? )
    | (?P<ip>    \b\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5})?\b )
    | (?P<hex>   \b(?:0x[0-9a-f]{1,64}|(?=[0-9a-f]{0,63}\d)(?=[0-9a-f]{0,63}[a-f])[0-9a-f]{8,64})\b )
    | (?P<text>  "[^"]{0,500}" | (?<!\w)'[^']{0,500}' | „[^“]{0,500}“ | “[^”]{0,500}” )
    | (?P<id>    \b[A-Za-z]{1,20}[_-](?=[A-Za-z0-9]{0,40}\d)[A-Za-z0-9]{4,40}\b )
    | (?P<key>   \b(?=[A-Za-z]{0,63}\d)(?=\d{0,63}[A-Za-z])[A-Za-z0-9]{20,64}\b )
    | (?P<value> (?<=\)=\()[^()<]{1,200}(?=\)) )  # PostgreSQL's Key (ref)=(2A7LDR)
    | (?P<ref>   (?-i:\b(?: (?=[A-Z]{0,18}\d)(?=\d{0,18}[A-Z])[A-Z0-9]{5,19}
        | [A-Z]{5,12}(?=[ ](?:not[ ]found|does[ ]not[ ]exist|already[ ]exists))
        | (?!SELECT|INSERT|UPDATE|DELETE|CREATE|UNIQUE|ACTIVE|[A-Z]{4}ED)[A-Z]{6} )\b) )
    | (?P<n>     [+-]?\d+(?:[.,]\d+)* )
    """.replace("NAME", _QUOTED_NAME)
    .replace("SUBJECT", _SUBJECT)
    .replace("RULE", _RULE),
    re.VERBOSE | re.IGNORECASE,
)

_MIXED_WORD = re.compile(r"(?<![\w.@-])(?![\da-f]+\b)(?=\w{0,18}[a-z])(?=\w{0,18}[A-Z\d])[A-Za-z\d]{10,19}(?![\w@-])")
_HUMP = re.compile(r"[A-Z][a-z]{2,}|^[a-z]{3,}(?=[A-Z])")
_UNSPEAKABLE = re.compile(r"[^aeiouy]{5}|^[^aeiouy]+$|q(?!u)", re.IGNORECASE)
_PLACEHOLDER = re.compile(r"<[a-z]{1,5}>")
_HOST = re.compile(
    r"""://(?:[^\s/@]{1,200}@)?([\w.-]{1,253}) | \bhost=["']?([\w.-]{1,253})
    | (?:\bto|\bECONNREFUSED|\bENOTFOUND|refused:)[ ]([\w.-]{1,253})(?:/[\d.<>a-z]{0,15})?:\d{2,5}\b""",
    re.VERBOSE,
)
_STATUS = re.compile(
    "|".join([*(f"{status} {status.phrase}" for status in HTTPStatus if status >= 400), r"^[A-Z_]{7,30}(?=: )"]),
    re.MULTILINE,
)
"""The status of HTTP or gRPC."""


def normalize(message: str) -> str:
    """Return the message with placeholders such as <uuid>, <n> and <time> for variable parts, limited in length.

    Normalizing is repeated until nothing changes, because a replacement may reveal another variable part.
    """
    previous, current = "", _replace_variable_parts(message[:MAX_COMPARED_LENGTH])
    while current != previous:
        previous, current = current, _replace_variable_parts(current)
    return previous


def compute_group_key(
    failure: Failure, *, task: str = "", redact: Callable[[str], str] = str, redact_parts: Callable[[str], str] = str
) -> str:
    """Return the same key for failures with the same cause.

    A cause is the root exception with the application's first frames, or without those the normalized message.
    Consumers, hosts, statuses and error codes keep causes apart. `redact` removes values that the source masks.
    `redact_parts` also removes their parts. It only applies to the message, where normalizing has left such a part.
    """
    root = find_root_error(failure.stack)
    message = root.message or failure.message
    texts = redact(f"{failure.message[:MAX_COMPARED_LENGTH]}\n{root.message[:MAX_COMPARED_LENGTH]}")
    error_class = root.error_class or failure.error_class
    if root.frames and error_class:
        codes = {match["kept"] for match in _VARIABLE_PART.finditer(texts) if match["kept"]}
        details = sorted(codes | set(_STATUS.findall(texts)))
    else:
        details = [_PLACEHOLDER.sub("<>", redact(normalize(message)))]
        message = message[:MAX_COMPARED_LENGTH]
        # Errors that are masked as a whole would otherwise all be one cause.
        if redact_parts(details[0]) != details[0] and redact_parts(message) != redact(message):
            details = [_PLACEHOLDER.sub("<>", normalize(redact_parts(message)))]
    failed_in = task + redact(failure.failed_in)
    error_name = error_class or normalize(failure.reason)
    content = "\0".join((error_name, failed_in, *root.frames, *details, *_list_hosts(texts)))
    return hashlib.sha256(content.encode(errors="surrogatepass")).hexdigest()[:32]


def _list_hosts(text: str) -> list[str]:
    """Hosts that only differ in numbers, such as the instances of one service, count as one."""
    return sorted({re.sub(r"\d+", "0", "".join(groups).lower().rstrip(".")) for groups in _HOST.findall(text)})


def _is_random(word: str) -> bool:
    """Tell aB3dE5fGxhIj from names such as getUserById and Base64Decoder, which mostly consist of words."""
    readable_length = sum(len(hump) for hump in _HUMP.findall(word) if not _UNSPEAKABLE.search(hump))
    return readable_length / len(word) < (0.5 if word.isalpha() else 0.7)


@lru_cache(maxsize=256)
def _replace_variable_parts(message: str) -> str:
    line = _MIXED_WORD.sub(lambda word: "<key>" if _is_random(word[0]) else word[0], " ".join(message.split()))
    return _VARIABLE_PART.sub(lambda match: match["kept"] or f"<{match.lastgroup}>", line)[:MAX_LENGTH].strip()
