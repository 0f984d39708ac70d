"""Reads a curl command as an operation, without its credentials."""

import re
import shlex
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from registry.design.untrusted.json_comments import blank_comments
from registry.support import exact_json

from . import PastedItem, UnreadableText
from .json_bodies import parse_json

MAX_LENGTH = 200_000
SECRET = "<secret>"  # noqa: S105 - it stands in for one
_COMMAND = re.compile(r"\s*(?:[$>%#]\s*)?curl(?:\.exe)?\s", re.IGNORECASE)
_CONTINUATION = re.compile(r"[\\^`][ \t]*\r?\n")
_QUOTED = re.compile(r"""\$'((?:[^'\\]|\\.)*)'|'[^']*'|"(?:[^"\\]|\\.)*"|\\.""", re.DOTALL)
_SECRET_NAME = re.compile(
    r"authoriz|auth(?!or)|token|secret|passw|passphrase|pwd|cookie|session|credential|signature|assertion|jwt"
    r"|(?:api|access|private|subscription|app|functions|license).?key|^(?:key|sig|pass|pin)$",
    re.IGNORECASE,
)
_PLAIN_HEADER = re.compile(r"accept.*|content-(?:type|language|encoding)|prefer|cache-control|.*version", re.IGNORECASE)
"""Headers whose values are kept. Any other may hold a credential under a name of its own."""
_BROWSER_HEADER = re.compile(r"sec-(?:fetch|ch)-.*|priority|referer|dnt|upgrade-insecure-requests", re.IGNORECASE)
_KINDS = {
    "method": "-X --request",
    "header": "-H --header",
    "body": "-d --data --data-raw --data-binary --data-ascii --data-urlencode",
    "json": "--json",
    "form": "-F --form --form-string",
    "url": "--url",
    "query": "--url-query",
    "upload": "-T --upload-file",
    "credential": "-u --user -b --cookie --oauth2-bearer -E --cert --key --pass -U --proxy-user --aws-sigv4",
    "unused": "-o --output -A --user-agent -e --referer -m --max-time --connect-timeout --retry --retry-delay -x "
    "--proxy --cacert --resolve -w --write-out -c --cookie-jar -D --dump-header -K --config -r --range --max-redirs",
}
"""The options that take an argument."""
_QUIET_FLAGS = frozenset(
    {"-s", "-S", "-v", "-i", "-L", "-f", "-g", "--silent", "--show-error", "--verbose", "--include", "--location"}
    | {"--fail", "--compressed", "--globoff", "-G", "--get", "-I", "--head"}
)


def is_curl(text: str) -> bool:
    return _COMMAND.match(text) is not None


def read_operation(command: str) -> PastedItem:
    """The operation's path is the whole URL, without its query and user. Raises UnreadableText."""
    arguments: dict[str, list[str]] = {kind: [] for kind in (*_KINDS, "flag")}
    credentials: list[str] = []
    for option, argument in _iter_options(_split(command)):
        kind = _find_kind(option)
        if kind == "credential":
            credentials.append(option)
        elif kind in ("", "unused", "upload"):
            arguments["flag"].append(option)
        else:
            arguments[kind].append(argument)
    flags = set(arguments["flag"])
    if flags & {"-G", "--get"}:
        arguments["query"] += arguments["body"]
        arguments["body"] = []
    operation = PastedItem({"method": _choose_method(arguments, flags)})
    _read_url(operation, arguments, credentials)
    _read_headers(operation, arguments["header"], credentials)
    _read_body(operation, arguments, credentials)
    if credentials:
        operation.remarks.insert(0, f"Credentials were left out: {', '.join(dict.fromkeys(credentials))}.")
    if unused_flags := sorted(flags - _QUIET_FLAGS):
        operation.remarks.append(f"These options were not used: {', '.join(unused_flags)}.")
    return operation


def uses_basic_authentication(command: str) -> bool:
    options = dict(_iter_options(_split(command)))
    return bool(options.keys() & {"-u", "--user"}) and not options.keys() & {"--digest", "--ntlm", "--aws-sigv4"}


def _split(command: str) -> list[str]:
    if len(command) > MAX_LENGTH:
        raise UnreadableText(f"The command is longer than {MAX_LENGTH:,} characters.")
    text = _CONTINUATION.sub(" ", _COMMAND.sub("", command, count=1)).replace("\N{NO-BREAK SPACE}", " ")
    if re.search(r'(?:^|\s)\^"', text):
        # The Windows command line escapes with ^.
        text = re.sub(r"\^(.)", r"\1", text, flags=re.DOTALL)
    if "'" not in text and '"' not in text:
        text = text.translate(str.maketrans("‘’“”", "''\"\""))
    try:
        return shlex.split(_QUOTED.sub(_requote, text))
    except ValueError:
        raise UnreadableText("The command has a quotation mark that isn't closed.") from None


def _requote(quoted: re.Match[str]) -> str:
    """Browsers copy some bodies as $'…', with the escapes of C."""
    if quoted[1] is None:
        return quoted[0]
    return shlex.quote(quoted[1].encode("latin-1", "backslashreplace").decode("unicode_escape"))


def _find_kind(option: str) -> str:
    return next((kind for kind, options in _KINDS.items() if option in options.split()), "")


def _iter_options(words: list[str]) -> Iterator[tuple[str, str]]:
    remaining = iter(words)
    for word in remaining:
        if word in ("|", ">", "&&", ";"):
            yield f"everything after {word}", ""
            return
        if not word.startswith("-"):
            yield "--url", word
        elif word.startswith("--"):
            option, equals, argument = word.partition("=")
            yield option, next(remaining, "") if _find_kind(option) and not equals else argument
        else:
            for position, letter in enumerate(word[1:], 2):
                if _find_kind(f"-{letter}"):
                    yield f"-{letter}", word[position:] or next(remaining, "")
                    break
                yield f"-{letter}", ""


def _choose_method(arguments: dict[str, list[str]], flags: set[str]) -> str:
    if arguments["method"]:
        return arguments["method"][-1].upper()
    if flags & {"-I", "--head"}:
        return "HEAD"
    if flags & {"-T", "--upload-file"}:
        return "PUT"
    return "POST" if arguments["body"] or arguments["json"] or arguments["form"] else "GET"


def _read_url(operation: PastedItem, arguments: dict[str, list[str]], credentials: list[str]) -> None:
    urls = [word for word in arguments["url"] if "://" in word] or [word for word in arguments["url"] if word.strip()]
    if len(urls) != 1:
        raise UnreadableText("The command has to have exactly one URL.")
    try:
        url = urlsplit(urls[0] if "://" in urls[0] else f"http://{urls[0]}")
    except ValueError:
        raise UnreadableText("The command's URL can't be read.") from None
    user, _, host = url.netloc.rpartition("@")
    if user:
        credentials.append("the user in the URL")
    operation.fields["path"] = f"{url.scheme}://{host}{url.path}"
    query = dict(parse_qsl("&".join([url.query, *arguments["query"]]), keep_blank_values=True))
    credentials += filter(_SECRET_NAME.search, query)
    operation.fields["parameters"] = [{"name": name, "location": "query"} for name in query]


def _read_headers(operation: PastedItem, lines: list[str], credentials: list[str]) -> None:
    headers, browser_headers = {}, []
    for line in lines:
        name, content = re.split(r"[:;\s]+|$", line.strip(), maxsplit=1)
        if _SECRET_NAME.search(name):
            credentials.append(name)
        elif _BROWSER_HEADER.fullmatch(name):
            browser_headers.append(name)
        elif name:
            headers[name.lower()] = {"name": name, "value": content if _PLAIN_HEADER.fullmatch(name) else ""}
    operation.fields["headers"] = list(headers.values())
    if browser_headers:
        operation.remarks.append(f"The browser's own headers were left out: {', '.join(browser_headers)}.")
    if emptied := [header["name"] for header in headers.values() if not header["value"]]:
        operation.remarks.append(f"Only the names of these headers were taken: {', '.join(emptied)}.")
    media_type = headers.get("content-type", {}).get("value", "").partition(";")[0].lower()
    if media_type not in ("", "application/json"):
        operation.fields["request_media_type"] = media_type


def _read_body(operation: PastedItem, arguments: dict[str, list[str]], credentials: list[str]) -> None:
    text = "&".join(arguments["json"] + arguments["body"]).strip()
    if arguments["form"]:
        operation.fields.setdefault("request_media_type", "multipart/form-data")
        body = dict(entry.partition("=")[::2] for entry in arguments["form"])
    elif re.match(r"\w[\w.%\[\]-]*=", text):
        operation.fields.setdefault("request_media_type", "application/x-www-form-urlencoded")
        body = dict(parse_qsl(text, keep_blank_values=True))
    elif not text:
        return
    else:
        try:
            body = parse_json(text)
        except UnreadableText:
            cause = "is in a file" if text.startswith("@") else "is neither valid JSON nor a form"
            operation.remarks.append(f"The body was not taken, because it {cause}.")
            return
        if blank_comments(text) != text:
            operation.remarks.append("The comments in the body were left out.")
    operation.fields["request_example"] = exact_json.dump(_hide_secrets(body, credentials), indent=2)


def _hide_secrets(body: Any, credentials: list[str], secret_name: str = "") -> Any:
    """Replace every text below a member whose name stands for a credential."""
    if isinstance(body, dict):
        return {
            name: _hide_secrets(member, credentials, name if _SECRET_NAME.search(name) else secret_name)
            for name, member in body.items()
        }
    if isinstance(body, list):
        return [_hide_secrets(element, credentials, secret_name) for element in body]
    if secret_name and isinstance(body, str):
        credentials.append(secret_name)
        return SECRET
    return body
