"""Sends the request of a synthetic check, in the protocol of its contract. No probe writes or consumes anything."""

import time
from dataclasses import dataclass
from importlib import import_module

from registry.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing_http import Failed, Refused
from registry.probes.access import Access

__all__ = ["Access", "Result", "run"]


@dataclass(frozen=True, slots=True)
class Result:
    """The result of one run. `problem` is empty if it passed."""

    duration_ms: int
    problem: str = ""


def run(request: SyntheticRequest, access: Access) -> Result:
    """Send a request once, and compare the response with the contract."""
    # Only workers that check a protocol load its library.
    probe = import_module(f"{__name__}.{request.probe}").probe
    started, problem = time.monotonic(), ""
    try:
        probe(request, access)
    except Refused as refused:
        problem = f"Not connected: {refused}. Operators can allow its network in CHECK_NETWORKS."
    except Failed as failed:
        problem = str(failed)
    except TimeoutError:
        problem = f"No response within {request.limit_ms:,} ms."
    except Exception as why:  # The libraries' errors have no common class, and one provider must not stop all checks.
        problem = f"{type(why).__name__}: {why}"
    spent_ms = round((time.monotonic() - started) * 1_000)
    if not problem and spent_ms > request.limit_ms:
        problem = f"Took {spent_ms:,} ms, expected at most {request.limit_ms:,} ms."
    return Result(spent_ms, "".join(each if each.isprintable() else " " for each in problem[:500]))
