"""Sends the request of a synthetic check, in the protocol of its contract. No probe writes or consumes anything."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from importlib import import_module

from registry.design.record.durations import format_ms
from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries.folders import Files, Listing, build_listing, require_recent
from registry.monitoring.probes import token_cache
from registry.monitoring.probes.access import Access
from registry.monitoring.probes.tokens import CredentialsError, Issuer
from registry.outgoing.outgoing_http import BlockedAddressError, RequestError


@dataclass(frozen=True, slots=True)
class Result:
    """The result of one run. `problem` is empty if it passed."""

    duration_ms: int
    problem: str = ""
    listing: Listing | None = None
    lacks_credentials: bool = False
    """Whether the provider was not asked, because the check's credentials don't work."""


def run(request: SyntheticRequest, access: Access, issuer: Issuer | None = None) -> Result:
    """Send a request once, and compare the response with the contract."""
    # Only workers that check a protocol load its library.
    probe: Callable[..., Files | None] = import_module(f"{__name__}.{request.probe}").probe
    started = time.monotonic()
    problem, listing = "", None

    def send(probe_access: Access) -> Files | None:
        nonlocal started
        started = time.monotonic()  # Fetching a token is not the provider's time.
        return probe(request, probe_access)

    try:
        entries = token_cache.send_with_token(send, request, issuer, access) if issuer else send(access)
        if entries is not None and (listing := build_listing(request, entries)):
            require_recent(request, listing, datetime.now(UTC))
    except CredentialsError as error:
        return Result(0, str(error), lacks_credentials=True)
    except BlockedAddressError as error:
        problem = f"Not connected: {error}. Operators can allow its network in CHECK_NETWORKS."
    except RequestError as failure:
        problem = str(failure)
    except TimeoutError:
        problem = f"No response within {format_ms(request.limit_ms)}."
    except (
        Exception
    ) as unexpected_error:  # The libraries' errors have no common class, and one provider must not stop all checks.
        problem = f"{type(unexpected_error).__name__}: {unexpected_error}"
    spent_ms = round((time.monotonic() - started) * 1_000)
    if not problem and spent_ms > request.limit_ms:
        problem = f"Took {format_ms(spent_ms)}, expected at most {format_ms(request.limit_ms)}."
    return Result(
        spent_ms, "".join(character if character.isprintable() else " " for character in problem[:500]), listing
    )
