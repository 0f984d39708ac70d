"""The mark `is_outcome_unknown`, also for libraries whose responses have no place for a verdict."""

from weakref import WeakSet

from .calls import Verdict
from .transport import VERDICT

_MARKED_RESPONSES: WeakSet[object] = WeakSet()


def is_outcome_unknown(response: object) -> bool:
    """Return whether a response of httpx, `requests` or aiohttp is a duplicate that doesn't prove the work done.

    That is the case if its action is `skip_as_duplicate`, and an earlier attempt of the same call got no answer.
    """
    verdict: Verdict | None = getattr(response, "extensions", {}).get(VERDICT)
    return verdict.is_outcome_unknown if verdict else response in _MARKED_RESPONSES


def mark_response(response: object, verdict: Verdict) -> None:
    if verdict.is_outcome_unknown:
        _MARKED_RESPONSES.add(response)
