"""Stripe's usual HTTP client, following the settings in synchronous and asynchronous calls."""

import threading
from typing import Any

import stripe

from .for_requests import LiveSession
from .integration import Integration

__all__ = ["build_http_client"]


def build_http_client(integration: Integration, contract: str, **options: Any) -> stripe.HTTPClient:
    """Return the `http_client` for a `StripeClient`. `options` are `timeout`, `proxy` and `verify_ssl_certs`."""
    async_client = stripe.HTTPXClient(**options)
    integration.wrap(contract, async_client._client_async)  # it takes no client as an argument
    session: Any = _ThreadSession(integration, contract)
    return stripe.RequestsClient(session=session, async_fallback_client=async_client, **options)


class _ThreadSession(threading.local):
    """Stripe gives each thread its own session, and so its own connections and cookies."""

    def __init__(self, integration: Integration, contract: str) -> None:
        self._session = LiveSession(integration, contract)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._session, name)
