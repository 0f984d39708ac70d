"""Parses rates: `20/s`, `1,200 requests per minute`, `600 rpm`, `100 per 10 s`."""

import re
from fractions import Fraction

from .numbers import AMOUNT, parse_amount, strip_qualifiers
from .times import get_unit_seconds, parse_lengths

COUNT_NOUNS = (
    r"(?:api |trial |test |http )?(?:requests?|reqs?|calls?|messages?|msgs?|events?|transactions?|hits?|times?|retries|"
    r"retry|trials?|partitions?|replicas?|copies|brokers?|anfragen?|aufrufe?)"
)
_RATE = re.compile(
    rf"(?P<count>{AMOUNT})\s*(?:(?i:{COUNT_NOUNS})\b\.?)?\s*"
    r"(?:(?P<short>[rtqRTQ][pP][smhdSMHD])|(?:/|(?i:per|an?|each|every|pro)\b)\s*(?P<period>[0-9][^/]*|[A-Za-z]+)\.?)"
)


def parse_rate(text: str) -> tuple[Fraction, ...]:
    """Return the possible values of a rate per second. Empty if the text names no period."""
    match = _RATE.fullmatch(strip_qualifiers(text))
    if not match:
        return ()
    period = get_unit_seconds((match["short"] or "")[2:].lower() or match["period"])
    if period is None:
        periods = [length for length, _ in parse_lengths(match["period"] or "")]
        period = periods[0] if len(periods) == 1 else None
    return tuple(count / period for count in parse_amount(match["count"])) if period else ()
