"""Sends the request of a synthetic check, in the protocol of its contract. No probe writes or consumes anything."""

import time
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from importlib import import_module

from registry.design.record.durations import format_ms
from registry.formats.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing.outgoing_http import BlockedAddressError, RequestError
from registry.outgoing.probes import token_cache
from registry.outgoing.probes.access import Access, RefusedError
from registry.outgoing.probes.folders import Listing, build_listing, require_recent
from registry.outgoing.probes.tokens import CredentialsError, Issuer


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
    probe = import_module(f"{__name__}.{request.probe}").probe
    started = time.monotonic()
    problem, listing = "", None
    try:
        if issuer:
            token, is_new = token_cache.obtain_token(issuer, request.scopes, access)
            started = time.monotonic()
            try:
                entries = probe(request, replace(access, secret="", token=token))
            except RefusedError:
                if is_new:
                    raise
                # An issuer can revoke a token before it expires.
                token, _ = token_cache.obtain_token(issuer, request.scopes, access, refused=token)
                started = time.monotonic()
                entries = probe(request, replace(access, secret="", token=token))
        else:
            entries = probe(request, access)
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
