"""Groups failures by cause: the same error, ignoring the parts that differ from case to case."""

import hashlib
import re

MAX_LENGTH = 300
MAX_COMPARED_LENGTH = 2_000
"""The number of characters of an error message that are compared. Later ones rarely distinguish errors."""
_VARIABLE_PART = re.compile(
    r"""
      (?P<kept>  # Status codes, error codes and the names of fields are what tells causes apart.
          \b(?:http(?:/\d(?:\.\d)?)?|status(?:[ _]?code)?)[ :=]{1,3}[1-5]\d\d\b(?![.,-]\d)
        | \b(?:ORA-|SQLSTATE[ :=\[]{1,3})[0-9][0-9A-Z]{4}\b
        | \b(?:field|property|column|constraint)[ ]["'][a-z_.]{1,63}["'] )
    | (?P<url>   \b[a-z][a-z0-9+.-]{1,10}://[^\s"'<>]{1,500} )
    | (?P<email> [\w.+-]{1,64}@[\w-]{1,63}(?:\.[\w-]{1,63}){1,5} )
    | (?P<uuid>  \b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b )
    | (?P<time>  \b\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?(?:Z|[+-]\d\d:?\d\d)?)? )
    | (?P<ip>    \b\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5})?\b )
    | (?P<hex>   \b(?:0x[0-9a-f]{1,64}|(?=[0-9a-f]{0,63}\d)(?=[0-9a-f]{0,63}[a-f])[0-9a-f]{8,64})\b )
    | (?P<text>  "[^"]{0,500}" | (?<!\w)'[^']{0,500}' | „[^“]{0,500}“ | “[^”]{0,500}” )
    | (?P<id>    \b[A-Za-z]{1,20}[_-](?=[A-Za-z0-9]{0,40}\d)[A-Za-z0-9]{4,40}\b )
    | (?P<key>   \b(?=[A-Za-z]{0,63}\d)(?=\d{0,63}[A-Za-z])[A-Za-z0-9]{20,64}\b )
    | (?P<n>     [+-]?\d+(?:[.,]\d+)* )
    """,
    re.VERBOSE | re.IGNORECASE,
)


def normalize(message: str) -> str:
    """Return the message with placeholders such as <uuid>, <n> and <time> for variable parts, limited in length.

    Normalizing is repeated until nothing changes, because a replacement may reveal another variable part.
    """
    previous, current = "", _replace_variable_parts(message[:MAX_COMPARED_LENGTH])
    while current != previous:
        previous, current = current, _replace_variable_parts(current)
    return previous


def compute_group_key(error_class: str, reason: str, message: str) -> str:
    """Return the same key for failures with the same cause: by the error class (or else the reason) and the normalized
    message.
    """
    content = "\0".join((error_class or normalize(reason), normalize(message)))
    return hashlib.sha256(content.encode(errors="surrogatepass")).hexdigest()[:32]


def _replace_variable_parts(message: str) -> str:
    line = " ".join(message.split())
    return _VARIABLE_PART.sub(lambda match: match["kept"] or f"<{match.lastgroup}>", line)[:MAX_LENGTH].strip()
