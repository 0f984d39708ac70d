"""What the labels of a series say about its calls. Queries and the code that reads their answers share these rules."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

Condition = Mapping[str, str]
"""A pattern for each of some labels. A missing label is empty."""

FAILURES = ("cut_off", "unanswered", "error")
_GRPC_ERRORS = "(?i)2|12|13|15|UNKNOWN|UNIMPLEMENTED|INTERNAL|DATA_?LOSS"
_GRPC_SUCCESS = "(?i)0|OK"
_GRPC_DECLINED = (
    "(?i)1|3|6|9|10|11|CANCELL?ED|INVALID_?ARGUMENT|ALREADY_?EXISTS|FAILED_?PRECONDITION|ABORTED|OUT_?OF_?RANGE"
)
"""As with HTTP's 4xx, it is no failure if the provider turns a wrong request down, and no success."""
_GRPC_DEADLINE = "(?i)4|DEADLINE_?EXCEEDED"
_GRPC_UNAVAILABLE = "(?i)14|UNAVAILABLE"
_GRPC_REFUSAL = "(?i)8|RESOURCE_?EXHAUSTED"
_GRPC_DENIAL = "(?i)7|16|PERMISSION_?DENIED|UNAUTHENTICATED"
_GRPC_NOT_FOUND = "(?i)5|NOT_?FOUND"
_HTTP_SUCCESS = "[1-3][0-9][0-9]"
_HTTP_DECLINED = "4[0-9][0-9]"
_TIMEOUT = "(?i).*(time.?d?.?out|deadline).*|23"
"""Node.js writes 23, the code of its TimeoutError."""


@dataclass(frozen=True, eq=False)
class Outcomes:
    """For each outcome, the labels that show it.

    The first outcome with a condition that fits counts. Without one, the outcome is unknown.
    """

    cut_off: tuple[Condition, ...] = ()
    """A timeout ended the call."""
    unanswered: tuple[Condition, ...] = ()
    error: tuple[Condition, ...] = ()
    refused: tuple[Condition, ...] = ()
    """The provider got too many calls, as with 429."""
    denied: tuple[Condition, ...] = ()
    """The provider didn't accept the credentials, as with 401 and 403."""
    not_found: tuple[Condition, ...] = ()
    declined: tuple[Condition, ...] = ()
    good: tuple[Condition, ...] = ({},)
    answered: str = ""
    """Matchers that leave out the calls without an answer. On many buckets, `unless` would be much slower."""

    @cached_property
    def labels(self) -> tuple[str, ...]:
        return tuple(sorted({label for _, condition in self._list_conditions() for label in condition}))

    @property
    def failures(self) -> tuple[Condition, ...]:
        return (*self.cut_off, *self.unanswered, *self.error)

    def classify(self, labels: Mapping[str, str]) -> tuple[str, str]:
        """Return the outcome, and the value of the label that shows it."""
        for outcome, condition in self._list_conditions():
            if all(re.fullmatch(pattern, labels.get(label, "")) for label, pattern in condition.items()):
                return outcome, labels.get(next(iter(condition), ""), "")
        return "unknown", ""

    def _list_conditions(self) -> Iterator[tuple[str, Condition]]:
        for outcome in (*FAILURES, "refused", "denied", "not_found", "declined", "good"):
            for condition in getattr(self, outcome):
                yield outcome, condition


def format_matchers(condition: Condition) -> str:
    return ", ".join(f'{label}=~"{pattern}"' for label, pattern in condition.items())


def describe_http(status: str, error: str, unanswered: Condition) -> Outcomes:
    """`status` and `error` are the names of labels."""
    return Outcomes(
        cut_off=({**unanswered, error: _TIMEOUT}, {status: "[23]..", error: _TIMEOUT}),
        unanswered=(unanswered,),
        error=({status: "5.."},),
        refused=({status: "429"},),
        denied=({status: "401|403"},),
        not_found=({status: "404"},),
        declined=({status: _HTTP_DECLINED},),
        good=({status: _HTTP_SUCCESS},),
        answered=f'{status}!~"{unanswered[status]}", {error}!~"{_TIMEOUT}"',
    )


def describe_grpc(*statuses: str) -> Outcomes:
    """`statuses` are the names that the label has had."""

    def match(pattern: str) -> tuple[Condition, ...]:
        return tuple({status: pattern} for status in statuses)

    return Outcomes(
        cut_off=match(_GRPC_DEADLINE),
        unanswered=match(_GRPC_UNAVAILABLE),
        error=match(_GRPC_ERRORS),
        refused=match(_GRPC_REFUSAL),
        denied=match(_GRPC_DENIAL),
        not_found=match(_GRPC_NOT_FOUND),
        declined=match(_GRPC_DECLINED),
        good=match(_GRPC_SUCCESS),
        answered=", ".join(f'{status}!~"{_GRPC_DEADLINE}|{_GRPC_UNAVAILABLE}"' for status in statuses),
    )


def describe_istio(protocol: str) -> Outcomes:
    grpc = describe_grpc("grpc_response_status")
    return Outcomes(
        cut_off=({"response_code": "5..|0", "response_flags": ".*(UT|DC).*"}, *grpc.cut_off),
        unanswered=({"response_code": "0"}, {"response_code": "5..", "response_flags": ".*U[HFC].*"}, *grpc.unanswered),
        error=({"response_code": "5.."}, *grpc.error),
        refused=({"response_code": "429"}, *grpc.refused),
        denied=({"response_code": "401|403"}, *grpc.denied),
        not_found=({"response_code": "404"}, *grpc.not_found),
        declined=({"response_code": _HTTP_DECLINED}, *grpc.declined),
        good=grpc.good if protocol == "grpc" else ({"response_code": _HTTP_SUCCESS},),
        answered=f'response_code!="0", response_flags!~".*(U[THFC]|DC).*", {grpc.answered}',
    )
