"""Reads sentences about the number of retries and the errors that are retried, such as `3 (all 5xx except 501)`."""

import re
from typing import Any

from registry.design.quantities import UnclearQuantity
from registry.design.record.policy import Retry

from .measures import require_quantity
from .parsed_values import AnnotatedValues

RETRYABLE_STATUSES = (408, 425, 429, 500, 502, 503, 504)
"""The statuses in a range such as 5xx that are worth retrying. Others, such as 501 and 505, are permanent."""
_STATUS = r"[1-5](?:[0-9]{2}|xx)(?: ?[-–] ?[1-5][0-9]{2})?"
_NETWORK = r"network errors?|connection (?:errors?|resets?|failures?)|time-?outs?"
_SEPARATOR = r"(?:,? (?:and|or) | ?[,/] ?)"
_ITEM = rf"(?:(?:all|any|http) )?(?:{_STATUS}(?: errors?)?|server errors?|{_NETWORK})"
_SENTENCE = re.compile(
    rf"(?:retry )?(?:only )?(?:(?:on|for|after) )?(?P<retried>{_ITEM}(?:{_SEPARATOR}{_ITEM})*)?(?: only)?"
    rf"(?:,? (?:except|excluding|but not) (?P<excepted>{_STATUS}(?:{_SEPARATOR}{_STATUS})*))?"
    r"(?P<no_network>(?:, |(?<=on )|^)not? network errors)?\.?"
)
_ABOUT_ERRORS = re.compile(
    rf"(?:\b(?:{_STATUS}|{_NETWORK}|errors?|retry|on|all|any|only|and|or|but|not?|never|except)\b|[\s,;/()])+"
)
"""Text that only lists errors. Even if it is not understood, it doesn't qualify the number of retries."""
_COUNT_AND_REST = re.compile(
    r"(?P<count>[^(,;]*?)\s*(?:[(,;]|(?<=[^\s])\s+[—–-]\s|\s(?=(?:only|on|for|retry|never|not|except|all|after|if|when|with)\b))"
    r"(?P<rest>.*)",
    re.IGNORECASE | re.DOTALL,
)
_TOTAL_ATTEMPTS = re.compile(r"([0-9]+)\s*(?:attempts?|tries|calls?|requests?)", re.IGNORECASE)
_COUNT = require_quantity(Retry, "max_retries")


def _expand(text: str) -> range:
    """Return the statuses of `503`, `5xx` or `500-599`."""
    low, _, high = text.replace(" ", "").replace("–", "-").partition("-")
    return range(int(low.replace("xx", "00")), int(high or low.replace("xx", "99")) + 1)


def list_retried_statuses(text: str) -> list[int]:
    """Return a status such as `503`, or the usually retried ones in `5xx` or `500-599`."""
    codes = _expand(text)
    return [code for code in codes if len(codes) == 1 or code in RETRYABLE_STATUSES]


def parse_retry_on(text: str) -> AnnotatedValues | None:
    """Read a list, such as `500, 502, network errors`, or ranges with exceptions, such as `all 5xx except 501`."""
    sentence = _SENTENCE.fullmatch(" ".join(text.lower().split()))
    if sentence is None:
        return None
    retried = re.sub("server errors?", "5xx", sentence["retried"] or "")
    status_texts = re.findall(_STATUS, retried)
    ranges = [codes for codes in map(_expand, status_texts) if len(codes) > 1]
    exceptions = {code for status in re.findall(_STATUS, sentence["excepted"] or "") for code in _expand(status)}
    if not exceptions <= {code for codes in ranges for code in codes}:
        return None
    candidates = (code for status in status_texts for code in list_retried_statuses(status))
    statuses = [code for code in candidates if code not in exceptions]
    if status_texts and not statuses:
        return None
    values = AnnotatedValues({"retry_on_statuses": statuses} if statuses else {})
    guesses = []
    if ranges:
        guesses.append(f"the statuses were taken as {', '.join(map(str, statuses))}")
    if sentence["no_network"]:
        values["retry_on_network_errors"] = False
    if re.search(_NETWORK, retried):
        if sentence["no_network"]:
            return None
        values["retry_on_network_errors"] = True
        guesses += [] if "network error" in retried else ["all network errors are retried, including timeouts"]
    if "only" in sentence[0] and "retry_on_network_errors" not in values:
        values.implied["retry_on_network_errors"] = False
    values.guessed = "; ".join(guesses)
    return values or None


def parse_max_retries(text: str) -> AnnotatedValues | None:
    """Read `3`, or the template's `3 (retry only on 500, 502, network errors)`."""
    count, rest = text, ""
    if _read_count(text) is None and (match := _COUNT_AND_REST.fullmatch(text)):
        count, rest = match["count"], match["rest"].removesuffix(")")
    value = None if count == "—" else _read_count(count)
    if value is None and count != "—":
        return None
    values = parse_retry_on(rest) if rest else AnnotatedValues()
    if values is None:
        return AnnotatedValues({"max_retries": value}, left_out=rest) if _ABOUT_ERRORS.fullmatch(rest.lower()) else None
    values["max_retries"] = value
    return values


def _read_count(text: str) -> Any:
    if text.lower().rstrip(".") in ("do not retry", "don't retry"):
        return 0
    if (calls := _TOTAL_ATTEMPTS.fullmatch(text.strip())) and int(calls[1]):
        readings = [f"{calls[1]} retries", f"{int(calls[1]) - 1} retries after the first call"]
        raise UnclearQuantity.from_readings(readings)
    return _COUNT.read(text)
